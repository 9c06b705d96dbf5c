<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-parent</artifactId>
    <version>0.11.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raftoral-console</artifactId>
  <name>Raftoral :: console</name>
  <description>A web console and an HTTP API for inspecting and managing workflows.</description>
  <properties>
    <module.name>io.raftoral.console</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <empty-javadoc.phase>package</empty-javadoc.phase>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-internal-client</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><scope>test</scope></dependency>
    <!-- The certificate authority for tests. -->
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <!-- Validates responses against openapi.yaml. -->
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><scope>test</scope></dependency>
  </dependencies>

</project>
