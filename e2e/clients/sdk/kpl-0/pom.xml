<?xml version="1.0" encoding="UTF-8"?>
<!-- KPL 0.15, which calls STS. build.sh copies the producer of KPL 1. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>leat.e2e</groupId>
    <artifactId>kcl-parent</artifactId>
    <version>1</version>
    <relativePath>../kcl/parent.xml</relativePath>
  </parent>
  <artifactId>clients-kpl-0</artifactId>

  <dependencies>
    <dependency>
      <groupId>com.amazonaws</groupId>
      <artifactId>amazon-kinesis-producer</artifactId>
      <version>0.15.12</version>
    </dependency>
  </dependencies>
</project>
