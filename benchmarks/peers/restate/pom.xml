<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-peers</artifactId>
    <version>0.11.0</version>
  </parent>
  <artifactId>raftoral-peer-restate</artifactId>
  <name>Raftoral :: peers :: restate</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.restate</module.name>
    <!-- Use the versions that this system was released with. -->
    <version.netty>4.1.124.Final</version.netty>
    <version.protobuf>4.29.3</version.protobuf>
  </properties>
  <dependencies>
    <dependency><groupId>dev.restate</groupId><artifactId>sdk-java-http</artifactId><version>2.4.0</version></dependency>
    <!-- The SDK's version, which is needed at compile time to choose the listen address. -->
    <dependency>
      <groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>4.5.18</version>
      <exclusions><exclusion><groupId>com.fasterxml.jackson.core</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
