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
  <artifactId>raftoral-peer-dbos</artifactId>
  <name>Raftoral :: peers :: dbos</name>
  <properties>
    <module.name>io.raftoral.benchmarks.peers.dbos</module.name>
    <!-- Use the versions that this system was released with. -->
    <version.jackson>3.2.0</version.jackson>
  </properties>
  <dependencies>
    <dependency><groupId>dev.dbos</groupId><artifactId>transact</artifactId><version>1.1.0-m6</version></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
  </dependencies>
</project>
