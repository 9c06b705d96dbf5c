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
  <artifactId>raftoral-langchain4j</artifactId>
  <name>Raftoral :: langchain4j</name>
  <description>Durable LangChain4j agents, whose conversations survive node failures.</description>
  <properties>
    <module.name>io.raftoral.langchain4j</module.name>
    <!-- Lets the simulator schedule workflow threads directly. Without these flags it uses a slower fallback. -->
    <surefire.extra>--add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</surefire.extra>
    <version.langchain4j>1.26.0</version.langchain4j>
  </properties>
  <dependencyManagement>
    <dependencies>
      <!-- Jackson 2 and 3 share this artifact. -->
      <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version></dependency>
      <dependency><groupId>software.amazon.awssdk</groupId><artifactId>bom</artifactId><version>${version.aws-sdk}</version><type>pom</type><scope>import</scope></dependency>
      <!-- For tests: the AWS SDK brings a version that the build bans. -->
      <dependency><groupId>commons-logging</groupId><artifactId>commons-logging</artifactId><version>1.4.0</version></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-agents</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-weaver</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j</artifactId><version>${version.langchain4j}</version></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-open-ai</artifactId><version>${version.langchain4j}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-anthropic</artifactId><version>${version.langchain4j}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-ollama</artifactId><version>${version.langchain4j}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-google-ai-gemini</artifactId><version>${version.langchain4j}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-bedrock</artifactId><version>${version.langchain4j}</version><scope>test</scope></dependency>
    <!-- This beta module is from an older LangChain4j release than the others. -->
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-agentic</artifactId><version>1.19.0-beta29</version><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
