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
  <artifactId>raftoral-spring-ai</artifactId>
  <name>Raftoral :: spring-ai</name>
  <description>Durable Spring AI agents, whose conversations survive node failures.</description>
  <properties>
    <module.name>io.raftoral.spring.ai</module.name>
    <!-- Test classes run sequentially, because Spring's logging configuration is global to the JVM. -->
    <tests.at-once>1</tests.at-once>
    <!-- Lets the simulator schedule workflow threads directly. Without these flags it uses a slower fallback. -->
    <surefire.extra>--add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</surefire.extra>
    <!-- Tests run with the versions that Boot manages, as services do. -->
    <version.spring-boot>4.2.1</version.spring-boot>
    <version.spring-ai>2.1.1</version.spring-ai>
    <version.jackson>3.1.9</version.jackson>
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${version.spring-boot}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-bom</artifactId><version>${version.spring-ai}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-agents</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-weaver</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot</artifactId></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-client-chat</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-starter-model-openai</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- A provider whose responses contain data that the next request must repeat. -->
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-anthropic</artifactId><scope>test</scope></dependency>
    <!-- Neither this module nor spring-ai-systemone, which only its decision model needs, resolves at 2.1.1. -->
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-ollama</artifactId><version>2.1.0</version><scope>test</scope><exclusions><exclusion><groupId>org.springframework.ai</groupId><artifactId>spring-ai-systemone</artifactId></exclusion></exclusions></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>bedrockruntime</artifactId><version>${version.aws-sdk}</version><scope>test</scope></dependency>
    <!-- For its HTTP client and message class. The chat model of this milestone does not link against Spring AI 2.1. -->
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-deepseek</artifactId><version>2.0.0-M2</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-google-genai</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-vector-store-advisor</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-rag</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.ai</groupId><artifactId>spring-ai-mcp</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-configuration-processor</artifactId><version>${version.spring-boot}</version></path>
            <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure-processor</artifactId><version>${version.spring-boot}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
