<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>values</artifactId>
  <version>1</version>
  <description>Lombok classes, protobuf messages and a Jackson module as workflow values.</description>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <version.lombok>1.18.48</version.lombok>
    <version.protobuf>4.37.1</version.protobuf>
    <version.raftoral>0.11.0</version.raftoral>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><version>${version.raftoral}</version></dependency>
    <dependency><groupId>org.projectlombok</groupId><artifactId>lombok</artifactId><version>${version.lombok}</version><scope>provided</scope></dependency>
    <!-- By default, @Jacksonized generates the annotations of Jackson 2. Raftoral does not need them. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>2.23.1</version></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${version.protobuf}</version></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId><version>${version.protobuf}</version></dependency>
    <dependency>
      <groupId>tools.jackson.datatype</groupId><artifactId>jackson-datatype-moneta</artifactId><version>3.1.4</version>
      <!-- Omits the modules that download exchange rates. -->
      <exclusions><exclusion><groupId>org.javamoney</groupId><artifactId>moneta</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.javamoney.moneta</groupId><artifactId>moneta-core</artifactId><version>1.4.5</version></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><version>${version.raftoral}</version><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.14.5</version><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <version>5.1.14</version>
        <configuration><protoc>${version.protobuf}</protoc></configuration>
        <executions>
          <execution><goals><goal>generate</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <annotationProcessorPaths>
            <path><groupId>org.projectlombok</groupId><artifactId>lombok</artifactId><version>${version.lombok}</version></path>
            <path><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId><version>${version.raftoral}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <argLine>--enable-native-access=ALL-UNNAMED --add-opens java.base/java.lang=ALL-UNNAMED -Djdk.trackAllThreads=false</argLine>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
