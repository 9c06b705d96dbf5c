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
  <artifactId>raftoral-examples</artifactId>
  <name>Raftoral :: examples</name>
  <description>Example workflows, an embedded node, and direct use of the Raft core.</description>
  <properties>
    <module.name>io.raftoral.examples</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Runs the determinism lint at compile time, as applications can; see docs/annotations.md. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId><version>${project.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration><compilerArgs combine.children="append"><arg>-Araftoral.lint=error</arg></compilerArgs></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
