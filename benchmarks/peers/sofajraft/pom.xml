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
  <artifactId>raftoral-peer-sofajraft</artifactId>
  <name>Raftoral :: peers :: sofajraft</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.sofajraft</module.name>
    <!-- Use the versions that this system was released with. -->
    <version.netty>4.1.42.Final</version.netty>
    <version.protobuf>3.25.5</version.protobuf>
    <version.rocksdb>8.8.1</version.rocksdb>
  </properties>
  <dependencies>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId><version>1.4.1</version></dependency>
  </dependencies>
</project>
