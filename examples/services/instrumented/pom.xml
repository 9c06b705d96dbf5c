<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>instrumented</artifactId>
  <version>1</version>
  <description>A workflow under the Java agents of OpenTelemetry and JaCoCo.</description>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <maven.compiler.parameters>true</maven.compiler.parameters>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <version.raftoral>0.7.0-SNAPSHOT</version.raftoral>
    <version.opentelemetry>2.34.0</version.opentelemetry>
    <argLine/>
    <java.executable>java</java.executable>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><version>${version.raftoral}</version></dependency>
    <dependency><groupId>io.opentelemetry.instrumentation</groupId><artifactId>opentelemetry-instrumentation-annotations</artifactId><version>${version.opentelemetry}</version></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><version>${version.raftoral}</version><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.14.1</version><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- No toolchain is selected if Maven runs on JDK 25, and the java on the PATH may be older. -->
      <id>maven-jdk</id>
      <activation><jdk>[25,)</jdk></activation>
      <properties><java.executable>${java.home}/bin/java</java.executable></properties>
    </profile>
    <profile>
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <!-- JaCoCo reports only on classes that ran exactly as they are in target/classes. -->
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <version>3.6.4</version>
            <executions>
              <execution>
                <id>weave</id>
                <phase>process-classes</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.executable}</executable>
                  <arguments>
                    <argument>-cp</argument>
                    <classpath/>
                    <argument>io.raftoral.workflow.weave.WeaveMain</argument>
                    <argument>${project.build.outputDirectory}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.15</version>
            <configuration><includes><include>com/example/**</include></includes></configuration>
            <executions>
              <execution><id>agent</id><goals><goal>prepare-agent</goal></goals></execution>
              <execution>
                <id>report</id>
                <phase>test</phase>
                <goals><goal>report</goal><goal>check</goal></goals>
                <configuration>
                  <rules>
                    <rule>
                      <limits>
                        <limit><counter>INSTRUCTION</counter><minimum>100%</minimum></limit>
                        <limit><counter>BRANCH</counter><value>COVEREDCOUNT</value><minimum>2</minimum></limit>
                      </limits>
                    </rule>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <goals><goal>copy</goal></goals>
            <configuration>
              <artifact>io.opentelemetry.javaagent:opentelemetry-javaagent:${version.opentelemetry}</artifact>
              <stripVersion>true</stripVersion>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.6</version>
        <configuration>
          <argLine>@{argLine} -javaagent:target/dependency/opentelemetry-javaagent.jar -XX:TieredStopAtLevel=1 -XX:+UseSerialGC</argLine>
          <!-- Spans go to standard error, and the agent uses no network. -->
          <environmentVariables>
            <OTEL_TRACES_EXPORTER>console</OTEL_TRACES_EXPORTER>
            <OTEL_METRICS_EXPORTER>none</OTEL_METRICS_EXPORTER>
            <OTEL_LOGS_EXPORTER>none</OTEL_LOGS_EXPORTER>
            <OTEL_JAVA_ENABLED_RESOURCE_PROVIDERS>none</OTEL_JAVA_ENABLED_RESOURCE_PROVIDERS>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
