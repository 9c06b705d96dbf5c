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
  <artifactId>raftoral-engine</artifactId>
  <name>Raftoral :: engine</name>
  <description>The workflow engine: the replicated state machine, workflow execution and the embeddable node.</description>
  <properties>
    <module.name>io.raftoral.engine</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <empty-javadoc.phase>package</empty-javadoc.phase>
    <!-- Most tests wait for disks or other nodes. -->
    <tests.at-once>3</tests.at-once>
    <reach.classes>io/raftoral/workflow/internal/engine/**</reach.classes>
    <reach.minimum>0.65</reach.minimum>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-annotated</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-storage</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-server</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><scope>provided</scope></dependency>
    <!-- Free ports and a certificate authority for tests. -->
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <!-- javac mistakes a package named "internal" for the JDK's, and warns of each reference to a test's workflow method. -->
            <configuration><compilerArgs combine.children="append"><arg>-Xlint:-serial</arg></compilerArgs></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
