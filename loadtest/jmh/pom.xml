<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tidemark</groupId>
  <artifactId>tidemark-jmh</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Tidemark with its benchmarks</name>
  <description>Compiles the server and its benchmarks in one go, so that what is measured is always the source as it stands.</description>

  <modules>
    <module>../..</module>
    <module>benchmarks</module>
  </modules>
</project>
