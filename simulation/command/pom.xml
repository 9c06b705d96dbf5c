<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-parent</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raftoral-simulation-command</artifactId>
  <name>Raftoral :: simulation command</name>
  <description>Searches seeds and plans, and shows that the simulator finds bugs that are planted in production code.</description>
  <properties>
    <module.name>io.raftoral.simulation.command</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <surefire.extra>--add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</surefire.extra>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
  </dependencies>
</project>
