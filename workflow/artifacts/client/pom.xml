<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-parent</artifactId>
    <version>0.11.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>raftoral-client</artifactId>
  <name>Raftoral :: client artifact</name>
  <description>What a client or worker depends on: the API, and its implementation at runtime scope. Also the debugging agent.</description>
  <properties>
    <module.name>io.raftoral.launch</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <empty-javadoc.phase>package</empty-javadoc.phase>
    <version.protobuf>${version.protobuf-runtime}</version.protobuf>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-api</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-annotated</artifactId><scope>runtime</scope></dependency>
    <!-- Nearer to the application than the version that the implementation is compiled against, so Maven selects it. -->
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-weaver</artifactId><scope>provided</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Premain-Class>io.raftoral.workflow.internal.launch.AgentMain</Premain-Class>
              <Can-Retransform-Classes>true</Can-Retransform-Classes>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
