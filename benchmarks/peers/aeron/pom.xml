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
  <artifactId>raftoral-peer-aeron</artifactId>
  <name>Raftoral :: peers :: aeron</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.aeron</module.name>
  </properties>
  <dependencies>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-all</artifactId><version>1.51.0</version></dependency>
  </dependencies>
</project>
