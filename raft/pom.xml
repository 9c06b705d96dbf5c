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
  <artifactId>raftoral-raft</artifactId>
  <name>Raftoral :: raft</name>
  <description>The Raft consensus core, a pure state machine, and the driver that runs it. No third-party dependency.</description>
  <properties>
    <module.name>io.raftoral.raft</module.name>
    <version.pitest>1.30.2</version.pitest>
    <version.pitest-junit5>1.2.3</version.pitest-junit5>
    <reach.classes>io/raftoral/raft/**</reach.classes>
    <reach.minimum>0.75</reach.minimum>
  </properties>
  <dependencies>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <!-- Mutation testing of the core; not part of verify, and Maven itself must run on Java 25. See raft/README.md. -->
    <profile>
      <id>mutation</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>${version.pitest}</version>
            <configuration>
              <targetClasses>
                <param>io.raftoral.raft.membership.*</param>
                <param>io.raftoral.raft.log.*</param>
                <param>io.raftoral.raft.*</param>
              </targetClasses>
              <targetTests>
                <param>io.raftoral.raft.*Test</param>
                <param>io.raftoral.raft.golden.*Test</param>
                <param>io.raftoral.raft.log.*Test</param>
                <param>io.raftoral.raft.membership.*Properties</param>
              </targetTests>
              <excludedTestClasses>
                <!-- Excluded because it takes seconds per mutant. -->
                <param>io.raftoral.raft.RandomFaultsTest</param>
                <param>io.raftoral.raft.PurityTest</param>
                <param>io.raftoral.raft.ScenarioListTest</param>
                <param>io.raftoral.raft.driver.*</param>
              </excludedTestClasses>
              <parseSurefireArgLine>false</parseSurefireArgLine>
              <!-- Use one seed instead of forty, to keep each mutant fast. -->
              <jvmArgs><value>-Draftoral.hostile.seeds=1</value></jvmArgs>
              <timeoutConstant>2000</timeoutConstant>
              <threads>2</threads>
              <timestampedReports>false</timestampedReports>
              <outputFormats><param>HTML</param><param>CSV</param></outputFormats>
              <mutationThreshold>88</mutationThreshold>
            </configuration>
            <dependencies>
              <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>${version.pitest-junit5}</version></dependency>
            </dependencies>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
