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
  <artifactId>raftoral-peers</artifactId>
  <packaging>pom</packaging>
  <name>Raftoral :: peers</name>
  <description>Runs the comparison benchmarks on other systems. Built only with the profile "peers".</description>

  <modules>
    <module>aeron</module>
    <module>sofajraft</module>
    <module>ratis</module>
    <module>microraft</module>
    <module>restate</module>
    <module>dbos</module>
    <module>temporal</module>
    <module>transactions</module>
  </modules>

  <dependencies>
    <dependency>
      <groupId>io.raftoral</groupId>
      <artifactId>raftoral-benchmarks</artifactId>
      <exclusions>
        <!-- Only the load generator: none of our libraries may be on a peer's class path. -->
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>${version.slf4j}</version><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The launcher builds the peers with -Dmaven.main.skip, which is meant for all the other modules. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration><skipMain>false</skipMain></configuration>
      </plugin>
      <plugin>
        <!-- The dependencies of these systems do not converge. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution><id>enforce</id><phase>none</phase></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/peer.classpath</outputFile>
              <pathSeparator>${path.separator}</pathSeparator>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
