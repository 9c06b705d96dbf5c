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
  <artifactId>raftoral-simulation</artifactId>
  <name>Raftoral :: simulation</name>
  <description>Deterministic simulator: the production code on a simulated network, disk, clock and scheduler.</description>
  <properties>
    <module.name>io.raftoral.simulation</module.name>
    <!-- Lets the simulator schedule workflow threads directly. Without these flags it uses a slower fallback. -->
    <surefire.extra>--add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</surefire.extra>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-engine</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <!-- Only for SimulatedCluster, whose users already have JUnit. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>compile</scope><optional>true</optional></dependency>
    <!-- Only for the arbitrary of FaultPlan, which jqwik itself loads. -->
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>compile</scope><optional>true</optional></dependency>
    <!-- The proxy that injects network faults on real sockets. -->
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-observation</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- The differential tests use the program generator. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <phase>${tests.package.phase}</phase>
            <goals><goal>test-jar</goal></goals>
            <configuration><includes><include>io/raftoral/simulation/laws/*</include><include>META-INF/LICENSE</include></includes></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
