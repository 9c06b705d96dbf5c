<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>com.example</groupId>
  <artifactId>client</artifactId>
  <version>1</version>
  <description>A service that hosts no node: it starts workflows that run elsewhere, and talks to them.</description>

  <properties>
    <java.version>25</java.version>
    <version.raftoral>0.11.0</version.raftoral>
    <raftoral.root>${project.basedir}/../../..</raftoral.root>
  </properties>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId></dependency>
    <!-- Unlike the starter, this artifact depends on neither RocksDB nor the engine. -->
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot</artifactId><version>${version.raftoral}</version></dependency>
    <!-- For the nodes that the tests start. -->
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><version>${version.raftoral}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>client</finalName>
    <plugins>
      <plugin>
        <!-- Copies the client's dependencies to target/lib. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration><includeScope>runtime</includeScope><outputDirectory>${project.build.directory}/lib</outputDirectory></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration><systemPropertyVariables><raftoral.root>${raftoral.root}</raftoral.root></systemPropertyVariables></configuration>
      </plugin>
    </plugins>
  </build>
</project>
