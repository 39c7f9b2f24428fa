<?xml version="1.0" encoding="UTF-8"?>
<!-- A producer that takes all its settings from the environment. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>leat.e2e</groupId>
    <artifactId>kcl-parent</artifactId>
    <version>1</version>
    <relativePath>../kcl/parent.xml</relativePath>
  </parent>
  <artifactId>clients-web-identity</artifactId>

  <dependencies>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>kinesis</artifactId>
      <version>2.61.10</version>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <version>2.61.10</version>
    </dependency>
  </dependencies>
</project>
