<?xml version="1.0" encoding="UTF-8"?>
<!-- KCL 3 and KPL 1. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>leat.e2e</groupId>
    <artifactId>kcl-parent</artifactId>
    <version>1</version>
    <relativePath>../kcl/parent.xml</relativePath>
  </parent>
  <artifactId>clients-kcl</artifactId>

  <dependencies>
    <dependency>
      <groupId>software.amazon.kinesis</groupId>
      <artifactId>amazon-kinesis-client</artifactId>
      <version>3.5.4</version>
    </dependency>
    <dependency>
      <groupId>software.amazon.kinesis</groupId>
      <artifactId>amazon-kinesis-producer</artifactId>
      <version>1.1.1</version>
    </dependency>
    <dependency>
      <!-- The client library depends on a version that is too old for the producer's generated code. -->
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>4.29.3</version>
    </dependency>
  </dependencies>
</project>
