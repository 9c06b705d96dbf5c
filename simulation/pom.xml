<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-parent</artifactId>
    <version>0.11.0</version>
  </parent>
  <artifactId>raftoral-simulation-command</artifactId>
  <name>Raftoral :: simulation command</name>
  <description>Tests Raftoral itself in the simulator: workloads, seed search, jqwik properties and planted bugs.</description>
  <properties>
    <module.name>io.raftoral.simulation.command</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <surefire.extra>--add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</surefire.extra>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles>
    <profile>
      <id>properties</id>
      <properties>
        <tests.compile.phase>test-compile</tests.compile.phase>
        <tests.run.phase>test</tests.run.phase>
      </properties>
    </profile>
  </profiles>
</project>
