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
  <artifactId>raftoral-s3</artifactId>
  <name>Raftoral :: S3</name>
  <description>Keeps large values and exported runs in an S3-compatible store.</description>
  <properties>
    <module.name>io.raftoral.s3</module.name>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId></dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <version>${version.aws-sdk}</version>
      <exclusions>
        <!-- Only the asynchronous client needs Netty. -->
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- The SDK loads this for web identity credentials, as on Amazon EKS. -->
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <version>${version.aws-sdk}</version>
      <scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-console</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
