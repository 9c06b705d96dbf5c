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
  <artifactId>raftoral-services</artifactId>
  <packaging>pom</packaging>
  <name>Raftoral :: services</name>
  <description>Builds and tests the standalone example projects, and the compatibility checks, against the packaged artifacts.</description>

  <properties>
    <!-- This module has no code, and its dependencies are checked in their own modules. -->
    <enforcer.skip>true</enforcer.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- Whether the shop is also restarted under load, as in .ci/nightly. -->
    <rolling>false</rolling>
  </properties>

  <!-- The example projects' dependencies, which are installed into a separate local repository. -->
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-bom</artifactId><version>${project.version}</version><type>pom</type></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-server</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-console</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-s3</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-ai</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transactions</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-invoker-plugin</artifactId>
        <configuration>
          <projectsDirectory>${project.basedir}</projectsDirectory>
          <cloneProjectsTo>${project.build.directory}/projects</cloneProjectsTo>
          <pomIncludes><pomInclude>*/pom.xml</pomInclude><pomInclude>checks/*/pom.xml</pomInclude></pomIncludes>
          <!-- A separate repository, so that previously installed artifacts cannot replace this build's. -->
          <localRepositoryPath>${project.build.directory}/repository</localRepositoryPath>
          <properties>
            <maven.repo.local.tail>${settings.localRepository}</maven.repo.local.tail>
            <rolling>${rolling}</rolling>
            <raftoral.root>${maven.multiModuleProjectDirectory}</raftoral.root>
          </properties>
          <mavenOpts>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</mavenOpts>
          <streamLogsOnFailures>true</streamLogsOnFailures>
          <parallelThreads>2</parallelThreads>
        </configuration>
        <executions>
          <execution><goals><goal>install</goal><goal>run</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
