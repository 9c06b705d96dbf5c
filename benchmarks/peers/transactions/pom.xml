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
  <artifactId>raftoral-peer-transactions</artifactId>
  <name>Raftoral :: peers :: transactions</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.transactions</module.name>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transactions</artifactId></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
  </dependencies>
</project>
