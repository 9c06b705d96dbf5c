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
  <artifactId>raftoral-tools</artifactId>
  <name>Raftoral :: tools</name>
  <description>The development commands, such as the demo, storms and the sample node, and the repository-wide tests.</description>
  <properties>
    <module.name>io.raftoral.tools</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.build.timestamp.format>yyyyMMddHHmm.ss</maven.build.timestamp.format>
    <!-- The compatibility tests run older releases, which need this version, on this class path. -->
    <version.protobuf>${version.protobuf-runtime}</version.protobuf>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-cli</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-examples</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation-command</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-benchmarks</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The launcher runs from target/classes and this list of jars, without packaging. The file name holds the
             build's start time, so that the launcher can detect newer sources. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>launcher-class-path</id>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/launcher/${maven.build.timestamp}.classpath</outputFile>
              <pathSeparator>${path.separator}</pathSeparator>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Builds target/raftoral-VERSION.tar.gz, with all commands, for machines without a checkout. -->
      <id>distribution</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>3.8.0</version>
            <configuration>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
            <executions>
              <execution>
                <id>full</id>
                <phase>package</phase>
                <goals><goal>single</goal></goals>
                <configuration>
                  <descriptors><descriptor>src/main/distribution/full.xml</descriptor></descriptors>
                  <finalName>raftoral-${project.version}</finalName>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The launcher builds no tests, so it could not resolve these test jars. -->
      <id>tests</id>
      <activation><property><name>!launcher</name></property></activation>
      <dependencies>
        <!-- Runs commands in the test's process. -->
        <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-cli</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <!-- Simulated power failures. -->
        <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-storage</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <!-- The default deadline of tests. -->
        <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <!-- The database of the compatibility tests' program. -->
        <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
        <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><scope>test</scope></dependency>
        <!-- Included so that the module dependency test covers it. -->
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-agents</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-spring-boot</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-spring-boot-starter-test</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-spring-ai</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-s3</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>io.raftoral</groupId>
          <artifactId>raftoral-langchain4j</artifactId>
          <scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
