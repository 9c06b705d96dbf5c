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
  <artifactId>agent</artifactId>
  <version>1</version>
  <description>A Spring Boot service whose agent answers customers.</description>

  <properties>
    <java.version>25</java.version>
    <version.raftoral>0.11.0</version.raftoral>
    <version.spring-ai>2.1.1</version.spring-ai>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-bom</artifactId><version>${version.spring-ai}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
    <!-- OpenAI and compatible providers, such as Ollama. -->
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-starter-model-openai</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter</artifactId><version>${version.raftoral}</version></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-ai</artifactId><version>${version.raftoral}</version></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId><version>${version.raftoral}</version><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>1.9.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>agent</finalName>
    <plugins>
      <plugin>
        <!-- RocksDB loads a native library. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><archive><manifestEntries><Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access></manifestEntries></archive></configuration>
      </plugin>
      <plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin>
    </plugins>
  </build>
</project>
