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
  <artifactId>raftoral-spring-boot-starter</artifactId>
  <name>Raftoral :: spring-boot-starter</name>
  <description>The one dependency that a Spring Boot service needs to run workflows.</description>
  <properties>
    <module.name>io.raftoral.spring.boot.starter</module.name>
    <!-- Tests run with the versions that Boot manages, as services do. -->
    <version.spring-boot>4.2.1</version.spring-boot>
    <version.jackson>3.1.9</version.jackson>
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${version.spring-boot}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <!-- Maven Central requires a Javadoc jar, even for a module without classes. -->
          <execution>
            <id>javadoc</id>
            <goals><goal>jar</goal></goals>
            <configuration><classifier>javadoc</classifier></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
