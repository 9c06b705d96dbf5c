<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>libraries</artifactId>
  <version>1</version>
  <description>A service whose own bill of materials pins the libraries that Raftoral shares with it.</description>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <version.raftoral>0.5.0-SNAPSHOT</version.raftoral>
    <raftoral.root>${project.basedir}/../../..</raftoral.root>
  </properties>

  <!-- The versions that docs/compatibility.md names. -->
  <profiles>
    <profile>
      <id>oldest</id>
      <properties>
        <version.jackson>3.1.3</version.jackson>
        <version.jspecify>1.0.0</version.jspecify>
        <version.micrometer>1.16.4</version.micrometer>
        <version.netty>4.2.10.Final</version.netty>
        <version.protobuf>4.33.3</version.protobuf>
        <version.slf4j>2.0.17</version.slf4j>
      </properties>
    </profile>
    <profile>
      <id>newest</id>
      <activation><activeByDefault>true</activeByDefault></activation>
      <properties>
        <version.jackson>3.3.0</version.jackson>
        <version.jspecify>1.0.1</version.jspecify>
        <version.micrometer>1.18.0</version.micrometer>
        <version.netty>4.2.21.Final</version.netty>
        <version.protobuf>4.36.2</version.protobuf>
        <version.slf4j>2.0.20</version.slf4j>
      </properties>
    </profile>
  </profiles>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${version.jackson}</version></dependency>
      <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${version.jackson}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${version.jspecify}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${version.micrometer}</version></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${version.netty}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${version.protobuf}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${version.slf4j}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-bom</artifactId><version>${version.raftoral}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>${version.slf4j}</version><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.14.1</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.6</version>
        <configuration>
          <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</argLine>
          <systemPropertyVariables><raftoral.root>${raftoral.root}</raftoral.root></systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
