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
  <artifactId>shop</artifactId>
  <version>1</version>
  <description>A Spring Boot service that takes orders.</description>

  <properties>
    <java.version>25</java.version>
    <version.raftoral>0.11.0</version.raftoral>
    <!-- For breakpoints and coverage. Production does not need it. -->
    <raftoral.agent>${settings.localRepository}/io/raftoral/raftoral-client/${version.raftoral}/raftoral-client-${version.raftoral}.jar</raftoral.agent>
    <argLine/>
    <!-- The classifier of RocksDB's jar. Without one, it has the native libraries of all platforms. -->
    <rocksdb.platform></rocksdb.platform>
  </properties>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><scope>runtime</scope></dependency>
    <dependency>
      <groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter</artifactId><version>${version.raftoral}</version>
      <exclusions><exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>11.14.0</version><classifier>${rocksdb.platform}</classifier></dependency>
    <dependency>
      <groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId><version>${version.raftoral}</version><scope>test</scope>
      <exclusions><exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>1.9.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>shop</finalName>
    <plugins>
      <plugin>
        <!-- RocksDB loads a native library. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><archive><manifestEntries><Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access></manifestEntries></archive></configuration>
      </plugin>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
        <configuration><agents><agent>${raftoral.agent}</agent></agents></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration><argLine>@{argLine} "-javaagent:${raftoral.agent}"</argLine></configuration>
      </plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-failsafe-plugin</artifactId></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- 64-bit Linux with glibc, as in the image. On other systems, build the image's jar with -Plinux64. -->
      <id>linux64</id>
      <activation>
        <os><name>linux</name></os>
        <file><missing>/etc/alpine-release</missing></file>
      </activation>
      <properties><rocksdb.platform>linux64</rocksdb.platform></properties>
    </profile>
  </profiles>
</project>
