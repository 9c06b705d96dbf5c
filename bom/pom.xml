<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- No parent, so that importing this BOM manages only Raftoral's own artifacts. -->
  <groupId>io.raftoral</groupId>
  <artifactId>raftoral-bom</artifactId>
  <version>0.11.0</version>
  <packaging>pom</packaging>
  <name>Raftoral :: bom</name>
  <description>Bill of materials that aligns the versions of Raftoral's artifacts.</description>
  <url>https://raftoral.io</url>
  <licenses>
    <license>
      <name>MIT</name>
      <url>https://opensource.org/license/mit</url>
      <distribution>repo</distribution>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The Raftoral authors</name>
      <organization>Raftoral</organization>
      <organizationUrl>https://raftoral.io</organizationUrl>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:https://raftoral.io/raftoral-java.git</connection>
    <developerConnection>scm:git:https://raftoral.io/raftoral-java.git</developerConnection>
    <url>https://raftoral.io/raftoral-java</url>
  </scm>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-raft</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-storage</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-internal-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-weaver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-lint</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-annotated</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transactions</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-agents</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-s3</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-ai</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-langchain4j</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <!-- Mirrors the root POM's profile. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution><goals><goal>sign</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration><publishingServerId>central</publishingServerId></configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
