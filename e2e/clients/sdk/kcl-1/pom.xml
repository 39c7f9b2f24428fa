<?xml version="1.0" encoding="UTF-8"?>
<!-- KCL 1. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>leat.e2e</groupId>
    <artifactId>kcl-parent</artifactId>
    <version>1</version>
    <relativePath>../kcl/parent.xml</relativePath>
  </parent>
  <artifactId>clients-kcl-1</artifactId>

  <dependencies>
    <dependency>
      <groupId>com.amazonaws</groupId>
      <artifactId>amazon-kinesis-client</artifactId>
      <version>1.15.3</version>
    </dependency>
  </dependencies>
</project>
