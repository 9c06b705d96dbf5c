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
  <artifactId>raftoral-peer-temporal</artifactId>
  <name>Raftoral :: peers :: temporal</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.temporal</module.name>
    <!-- Use the versions that this system was released with. -->
    <version.micrometer>1.9.9</version.micrometer>
    <version.protobuf>3.25.8</version.protobuf>
  </properties>
  <dependencies>
    <dependency><groupId>io.temporal</groupId><artifactId>temporal-testing</artifactId><version>1.38.0</version></dependency>
  </dependencies>
</project>
