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
  <artifactId>raftoral-workflow</artifactId>
  <name>Raftoral :: workflow artifact</name>
  <description>What a node depends on: the API, and the engine at runtime scope.</description>
  <properties>
    <module.name>io.raftoral.workflow</module.name>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <empty-javadoc.phase>package</empty-javadoc.phase>
    <version.protobuf>${version.protobuf-runtime}</version.protobuf>
  </properties>
  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-engine</artifactId><scope>runtime</scope></dependency>
    <!-- Nearer to the application than the version that the implementation is compiled against, so Maven selects it. -->
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><scope>runtime</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>only-the-api-at-compile-scope</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <excludes><exclude>io.raftoral:*:*:jar:compile</exclude></excludes>
                  <includes>
                    <include>io.raftoral:raftoral-api</include>
                    <include>io.raftoral:raftoral-client</include>
                    <include>io.raftoral:raftoral-raft</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
