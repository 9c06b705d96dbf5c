<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftoral</groupId>
    <artifactId>raftoral-parent</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raftoral-client</artifactId>
  <name>Raftoral :: client</name>
  <description>The workflow API, annotation support, the determinism lint and the cluster client.</description>
  <properties>
    <module.name>io.raftoral.client</module.name>
  </properties>
  <dependencies>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-observation</artifactId><optional>true</optional></dependency>
    <!-- For protobuf messages as values. -->
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId><version>${version.protobuf}</version><optional>true</optional></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <!-- Excludes classes that use the class file API or scoped values. Only nodes and compilers load those;
                 other code checks JavaRelease first. -->
            <id>clients</id>
            <phase>compile</phase>
            <configuration>
              <excludes>
                <exclude>io/raftoral/workflow/Current.java</exclude>
                <exclude>io/raftoral/workflow/base/InheritedScope.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/Annotated.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/ClassIndex.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/CodeFingerprint.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/MarkerScanner.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/ParameterNames.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/PayloadScanner.java</exclude>
                <exclude>io/raftoral/workflow/bytecode/RecordCode.java</exclude>
                <exclude>io/raftoral/workflow/lint/javac/Comp*.java</exclude>
                <exclude>io/raftoral/workflow/lint/scan/**</exclude>
                <exclude>io/raftoral/workflow/analysis/**</exclude>
                <exclude>io/raftoral/workflow/bytecode/SourceNames.java</exclude>
                <exclude>io/raftoral/workflow/annotated/PlainValues.java</exclude>
                <exclude>io/raftoral/workflow/annotated/Registration*.java</exclude>
                <exclude>io/raftoral/workflow/weave/Bridges.java</exclude>
                <exclude>io/raftoral/workflow/weave/CatchBlocks.java</exclude>
                <exclude>io/raftoral/workflow/weave/ClassWeaver.java</exclude>
                <exclude>io/raftoral/workflow/weave/WeavingGroup.java</exclude>
                <exclude>io/raftoral/workflow/weave/EffectChecks.java</exclude>
                <exclude>io/raftoral/workflow/weave/EffectSite.java</exclude>
                <exclude>io/raftoral/workflow/weave/FieldChecks.java</exclude>
                <exclude>io/raftoral/workflow/weave/FinallyInserter.java</exclude>
                <exclude>io/raftoral/workflow/weave/HandlerReader.java</exclude>
                <exclude>io/raftoral/workflow/weave/LocalsShift.java</exclude>
                <exclude>io/raftoral/workflow/weave/Nests.java</exclude>
                <exclude>io/raftoral/workflow/weave/Problems.java</exclude>
                <exclude>io/raftoral/workflow/weave/ShapeReader.java</exclude>
                <exclude>io/raftoral/workflow/weave/SpanAnnotations.java</exclude>
                <exclude>io/raftoral/workflow/weave/Twin.java</exclude>
                <exclude>io/raftoral/workflow/weave/WeaveMain.java</exclude>
                <exclude>io/raftoral/workflow/weave/ServiceCalls.java</exclude>
                <exclude>io/raftoral/workflow/weave/WriteMonitor.java</exclude>
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
