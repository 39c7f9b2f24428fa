<?xml version="1.0" encoding="UTF-8"?>
<!-- KCL 2. build.sh copies the worker of KCL 3. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>leat.e2e</groupId>
    <artifactId>kcl-parent</artifactId>
    <version>1</version>
    <relativePath>../kcl/parent.xml</relativePath>
  </parent>
  <artifactId>clients-kcl-2</artifactId>

  <dependencies>
    <dependency>
      <groupId>software.amazon.kinesis</groupId>
      <artifactId>amazon-kinesis-client</artifactId>
      <version>2.7.2</version>
    </dependency>
  </dependencies>
</project>
