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
  <artifactId>raftoral-proto</artifactId>
  <name>Raftoral :: proto</name>
  <description>The wire and disk schema, and the codec between it and the records of the Raft core.</description>
  <properties>
    <module.name>io.raftoral.proto</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <empty-javadoc.phase>package</empty-javadoc.phase>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-raft</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${version.protoc}</protoc>
          <!-- Classes of removed messages remain in existing checkouts. To drop them, rename this directory and the
               ID below. -->
          <outputDirectory>${project.build.directory}/generated-sources/schema-2</outputDirectory>
        </configuration>
        <executions>
          <!-- A new ID makes existing checkouts regenerate the code after a change of protoc. -->
          <execution><id>schema-2-protoc-3</id><goals><goal>generate</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The transport's tests reuse the random record generators. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <phase>${tests.package.phase}</phase>
            <goals><goal>test-jar</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
