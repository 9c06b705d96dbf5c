<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.raftoral</groupId>
  <artifactId>raftoral-parent</artifactId>
  <version>0.11.0</version>
  <packaging>pom</packaging>
  <name>Raftoral for Java</name>
  <description>Workflows that survive the machines they run on: Raft, hot shadowing, no database.</description>
  <url>https://raftoral.io</url>
  <inceptionYear>2026</inceptionYear>
  <licenses>
    <license>
      <name>MIT</name>
      <url>https://opensource.org/license/mit</url>
      <distribution>repo</distribution>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The Raftoral authors</name>
      <organization>Raftoral</organization>
      <organizationUrl>https://raftoral.io</organizationUrl>
    </developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:https://raftoral.io/raftoral-java.git</connection>
    <developerConnection>scm:git:https://raftoral.io/raftoral-java.git</developerConnection>
    <url>https://raftoral.io/raftoral-java</url>
  </scm>

  <!-- In dependency order. A module may depend only on those above it; ModuleDirectionTest enforces it. -->
  <modules>
    <module>raft</module>
    <module>proto</module>
    <module>transport</module>
    <module>storage</module>
    <module>server</module>
    <module>workflow/api</module>
    <module>workflow/client</module>
    <module>workflow/weaver</module>
    <module>workflow/lint</module>
    <module>workflow/annotated</module>
    <module>workflow/engine</module>
    <module>workflow/artifacts/client</module>
    <module>workflow/artifacts/workflow</module>
    <module>workflow/console</module>
    <module>simulation/library</module>
    <module>integrations/transactions</module>
  </modules>

  <profiles>
    <!-- The modules that applications need, but the launcher does not. -->
    <profile>
      <id>packages</id>
      <activation><property><name>!launcher</name></property></activation>
      <modules>
        <module>bom</module>
        <module>integrations/agents</module>
        <module>integrations/s3</module>
        <module>integrations/spring-boot</module>
        <module>integrations/spring-boot-starter</module>
        <module>integrations/spring-boot-starter-test</module>
        <module>integrations/spring-ai</module>
        <module>integrations/langchain4j</module>
      </modules>
    </profile>
    <!-- The modules that are not published. -->
    <profile>
      <id>tools</id>
      <activation><property><name>!libraries</name></property></activation>
      <modules>
        <module>simulation</module>
        <module>benchmarks</module>
        <module>examples</module>
        <module>cli</module>
        <module>tools</module>
        <module>examples/services</module>
      </modules>
    </profile>
    <!-- ./mvnw install -Dlibraries: only the artifacts that applications depend on. -->
    <profile>
      <id>libraries</id>
      <activation><property><name>libraries</name></property></activation>
      <properties>
        <compiler.checks>-XDchecks=none</compiler.checks>
        <tests.compile.phase>none</tests.compile.phase>
        <tests.run.phase>none</tests.run.phase>
        <tests.package.phase>none</tests.package.phase>
        <enforcer.skip>true</enforcer.skip>
      </properties>
    </profile>
    <!-- The build that ./raftoral runs. -->
    <profile>
      <id>launcher</id>
      <activation><property><name>launcher</name></property></activation>
      <properties>
        <compiler.checks>-XDchecks=none</compiler.checks>
        <tests.compile.phase>none</tests.compile.phase>
        <tests.run.phase>none</tests.run.phase>
        <tests.package.phase>none</tests.package.phase>
        <enforcer.skip>true</enforcer.skip>
        <maven.source.skip>true</maven.source.skip>
      </properties>
    </profile>
    <!-- ./mvnw verify -Dall adds mixed-version clusters, storms, the standalone example projects, the linter on
         tests, Javadoc and more seeds. -->
    <profile>
      <id>all</id>
      <activation><property><name>all</name></property></activation>
      <properties>
        <invoker.skip>false</invoker.skip>
        <maven.javadoc.skip>false</maven.javadoc.skip>
        <compiler.checks.tests>${compiler.checks}</compiler.checks.tests>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <configuration>
                <excludes combine.self="override"/>
                <systemPropertyVariables>
                  <raftoral.storage.kills>60</raftoral.storage.kills>
                  <raftoral.disasters>4</raftoral.disasters>
                  <owners.seeds>60</owners.seeds>
                </systemPropertyVariables>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- ./mvnw verify -Pintegration [-Dit.test=NAME]: only the *IT classes, one at a time. -->
    <profile>
      <id>integration</id>
      <properties>
        <tests.run.phase>none</tests.run.phase>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <version>3.7.0</version>
            <executions>
              <execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution>
            </executions>
            <configuration>
              <argLine>@{argLine} ${tests.jvm}</argLine>
              <!-- The same class path as under Surefire. -->
              <classesDirectory>${project.build.outputDirectory}</classesDirectory>
              <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
              <redirectTestOutputToFile>${surefire.to-files}</redirectTestOutputToFile>
              <forkedProcessTimeoutInSeconds>7200</forkedProcessTimeoutInSeconds>
              <systemPropertyVariables>
                <raftoral.root>${maven.multiModuleProjectDirectory}</raftoral.root>
                <io.raftoral.bootstrapWaitMs>0</io.raftoral.bootstrapWaitMs>
                <io.raftoral.internal.checkInvariants>true</io.raftoral.internal.checkInvariants>
                <junit.jupiter.extensions.autodetection.enabled>true</junit.jupiter.extensions.autodetection.enabled>
                <junit.jupiter.extensions.autodetection.include>io.raftoral.*</junit.jupiter.extensions.autodetection.include>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- For .ci/run, after -Dquick: the tests without a tag, and the tutorial. .ci/lint runs the
         linter, and `.ci/nightly all` the remaining tests. -->
    <profile>
      <id>ci</id>
      <properties>
        <compiler.checks>-XDchecks=none</compiler.checks>
        <invoker.skip>false</invoker.skip>
        <invoker.test>tutorial</invoker.test>
        <excludedGroups>quick,long</excludedGroups>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-surefire-plugin</artifactId>
              <configuration>
                <excludes combine.self="override"/>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- ./mvnw verify -Dquick: without the linter, which takes three quarters of the compiler's time, and with only the tests tagged "quick". -->
    <profile>
      <id>quick</id>
      <activation><property><name>quick</name></property></activation>
      <properties>
        <compiler.checks>-XDchecks=none</compiler.checks>
        <groups>quick</groups>
      </properties>
    </profile>
    <!-- A test that -Dtest names runs whatever its tags are. -->
    <profile>
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <groups/>
        <excludedGroups/>
      </properties>
    </profile>
    <profile>
      <!-- ./mvnw -N spotless:apply formats new and changed files. The formatter parses with the JDK that runs Maven. -->
      <id>format</id>
      <activation><jdk>[25,)</jdk></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <version>3.12.0</version>
            <inherited>false</inherited>
            <configuration>
              <ratchetFrom>802a67b7e5b68dc61b95b55ae2eb4e101c327721</ratchetFrom>
              <java>
                <includes><include>**/src/*/java*/**/*.java</include></includes>
                <excludes>
                  <exclude>**/target/**</exclude>
                  <exclude>**/node_modules/**</exclude>
                </excludes>
                <googleJavaFormat><version>2.0.0</version></googleJavaFormat>
              </java>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw -Pdistribution -pl tools -am package -->
      <id>distribution</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
    <profile>
      <!-- Signed artifacts for Maven Central: docs/maintaining.md. -->
      <id>release</id>
      <properties>
        <maven.javadoc.skip>false</maven.javadoc.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>no-snapshots</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules><requireReleaseDeps><failWhenParentIsSnapshot>true</failWhenParentIsSnapshot></requireReleaseDeps></rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Attaches a software bill of materials to each artifact. -->
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <configuration>
              <outputFormat>json</outputFormat>
              <includeProvidedScope>false</includeProvidedScope>
              <!-- The Central plugin replaces the deploy plugin, so every module looks as if it were not deployed. -->
              <skipNotDeployed>false</skipNotDeployed>
            </configuration>
            <executions>
              <execution><goals><goal>makeBom</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution><goals><goal>sign</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <publishingServerId>central</publishingServerId>
              <excludeArtifacts>
                <excludeArtifact>raftoral-benchmarks</excludeArtifact>
                <excludeArtifact>raftoral-examples</excludeArtifact>
                <excludeArtifact>raftoral-simulation-command</excludeArtifact>
                <excludeArtifact>raftoral-cli</excludeArtifact>
                <excludeArtifact>raftoral-tools</excludeArtifact>
                <excludeArtifact>raftoral-services</excludeArtifact>
              </excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Other systems, for `./raftoral bench compare`. Nothing depends on them, and no other build sees them. -->
      <id>peers</id>
      <modules>
        <module>benchmarks/peers</module>
      </modules>
    </profile>
    <profile>
      <!-- Tests against Temporal's test server, for `.ci/nightly temporal`. -->
      <id>differential</id>
      <modules>
        <module>simulation/differential</module>
      </modules>
    </profile>
    <profile>
      <!-- Builds the standalone benchmarks/target/benchmarks.jar, without running tests. -->
      <id>jmh</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
    <profile>
      <!-- ./mvnw -Pproperties -Draftoral.tries=5000: runs only the jqwik cluster properties. -->
      <id>properties</id>
      <properties>
        <!-- The simulation module enables its own tests again. -->
        <compiler.checks>-XDchecks=none</compiler.checks>
        <tests.compile.phase>none</tests.compile.phase>
        <tests.run.phase>none</tests.run.phase>
        <tests.package.phase>none</tests.package.phase>
        <enforcer.skip>true</enforcer.skip>
        <maven.source.skip>true</maven.source.skip>
        <test>ElectionProperties,PartitionProperties,FailoverProperties,SlowNodeProperties,WorkflowProperties,StateProperties</test>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
        <surefire.patience>0</surefire.patience>
        <surefire.to-files>false</surefire.to-files>
        <jqwik.only-failures>false</jqwik.only-failures>
      </properties>
      <build>
        <defaultGoal>package</defaultGoal>
      </build>
    </profile>
  </profiles>

  <properties>
    <java.release>25</java.release>
    <compiler.checks>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/generated-sources/.* -Xep:NullAway:ERROR -Xep:ArrayRecordComponent:OFF -Xep:DoNotCallSuggester:OFF -Xep:OperatorPrecedence:OFF -XepOpt:NullAway:AnnotatedPackages=io.raftoral -XepOpt:NullAway:JSpecifyMode=true -XepOpt:NullAway:TreatGeneratedAsUnannotated=true</compiler.checks>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Reproducible archives: the same sources give the same bytes. -->
    <project.build.outputTimestamp>2026-12-28T00:00:00Z</project.build.outputTimestamp>

    <version.archunit>1.5.1</version.archunit>
    <version.assertj>3.27.7</version.assertj>
    <version.awaitility>4.4.1</version.awaitility>
    <version.aws-sdk>2.61.10</version.aws-sdk>
    <version.bouncycastle>1.87</version.bouncycastle>
    <version.error-prone>2.54.0</version.error-prone>
    <version.h2>2.6.260</version.h2>
    <version.hdrhistogram>2.2.2</version.hdrhistogram>
    <version.hikaricp>7.1.0</version.hikaricp>
    <version.jackson>3.3.1</version.jackson>
    <version.jctools>4.0.7</version.jctools>
    <version.jetbrains-annotations>26.1.0</version.jetbrains-annotations>
    <version.jmh>1.37</version.jmh>
    <!-- The last release before its maintainers changed their terms (decision 0005). -->
    <version.jqwik>1.9.3</version.jqwik>
    <version.jspecify>1.0.1</version.jspecify>
    <version.json-schema-validator>3.0.9</version.json-schema-validator>
    <!-- The project's tests use the latest 5.x. Users' tests also run on 6, which Spring Boot selects. -->
    <version.junit>5.14.5</version.junit>
    <version.lincheck>3.7</version.lincheck>
    <version.mariadb>4.0.0</version.mariadb>
    <version.micrometer>1.18.1</version.micrometer>
    <version.mysql>26.10.0</version.mysql>
    <version.netty>4.2.22.Final</version.netty>
    <version.nullaway>0.14.4</version.nullaway>
    <version.picocli>4.7.7</version.picocli>
    <version.postgresql>42.7.15</version.postgresql>
    <!-- gRPC 1.86 selects 3.25, on which code that is compiled against 4.x fails verification. Code for 3.25 also runs on 4.x (decision 0075). -->
    <version.protobuf>3.25.9</version.protobuf>
    <!-- What applications and the command get. The JVM warns about 3.25, which uses sun.misc.Unsafe. -->
    <version.protobuf-runtime>4.37.1</version.protobuf-runtime>
    <!-- Generated code refuses a runtime that is older than its protoc. -->
    <version.protoc>3.25.5</version.protoc>
    <version.rocksdb>11.14.0</version.rocksdb>
    <version.slf4j>2.0.20</version.slf4j>

    <!-- The linter takes three quarters of the compiler's time, so it checks tests only with -Dall. -->
    <compiler.checks.tests>-XDchecks=none</compiler.checks.tests>

    <!-- Javadoc is built with -Dall and for releases. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- Maven Central requires a Javadoc jar, so modules without public API attach an empty one in this phase. -->
    <empty-javadoc.phase>none</empty-javadoc.phase>

    <!-- Test JVMs are short-lived, so C1 and the serial collector cost least. The sizes avoid full collections while classes load. -->
    <surefire.jvm>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m -XX:MetaspaceSize=256m -XX:+UseSerialGC</surefire.jvm>
    <surefire.extra/>
    <!-- Memory options that depend on the machine; see .ci/run. -->
    <tests.memory/>
    <tests.jvm>${surefire.jvm} ${tests.memory} ${surefire.extra} --enable-native-access=ALL-UNNAMED -Djqwik.database=target/jqwik-database -Djqwik.reporting.onlyfailures=${jqwik.only-failures}</tests.jvm>
    <!-- Builds without tests set these to "none". Unlike skipping the tests, that also avoids downloading their dependencies. -->
    <tests.compile.phase>test-compile</tests.compile.phase>
    <tests.run.phase>test</tests.run.phase>
    <tests.package.phase>package</tests.package.phase>
    <invoker.skip>true</invoker.skip>
    <surefire.patience>1200</surefire.patience>
    <!-- The number of test classes that run concurrently in one JVM. Most of them mainly wait for clusters. -->
    <tests.at-once>2</tests.at-once>
    <!-- Coverage is slow, so it is opt-in: -Djacoco.skip=false writes target/site/jacoco. -->
    <jacoco.skip>true</jacoco.skip>
    <!-- Test output goes to target/surefire-reports/*-output.txt. -->
    <surefire.to-files>true</surefire.to-files>
    <jqwik.only-failures>true</jqwik.only-failures>
    <argLine/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-raft</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-proto</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transport</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-storage</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-storage</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-internal-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-weaver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-lint</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-lint</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-annotated</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-workflow</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-simulation-command</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-transactions</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-agents</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-s3</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-boot-starter-test</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-spring-ai</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-langchain4j</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-benchmarks</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-examples</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftoral</groupId><artifactId>raftoral-cli</artifactId><version>${project.version}</version><type>test-jar</type></dependency>

      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${version.junit}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${version.netty}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bc-jdk18on-bom</artifactId><version>${version.bouncycastle}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${version.jspecify}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${version.slf4j}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>${version.slf4j}</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${version.protobuf}</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${version.rocksdb}</version></dependency>
      <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId><version>${version.jctools}</version></dependency>
      <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${version.jackson}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${version.micrometer}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-observation</artifactId><version>${version.micrometer}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${version.micrometer}</version></dependency>
      <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>${version.json-schema-validator}</version></dependency>
      <dependency><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><version>${version.jackson}</version></dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>${version.h2}</version></dependency>
      <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>${version.hikaricp}</version></dependency>
      <dependency>
        <groupId>com.mysql</groupId><artifactId>mysql-connector-j</artifactId><version>${version.mysql}</version>
        <exclusions><exclusion><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId><version>${version.mariadb}</version></dependency>
      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${version.postgresql}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${version.picocli}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${version.hdrhistogram}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${version.jmh}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${version.assertj}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${version.awaitility}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${version.archunit}</version></dependency>
      <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${version.error-prone}</version></dependency>
      <!-- Its Byte Buddy is too old for Java 25, and would replace AssertJ's. -->
      <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><version>${version.lincheck}</version><exclusions><exclusion><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${version.jqwik}</version></dependency>
      <dependency><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId><version>${version.jetbrains-annotations}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- For @ApiStatus.Internal, which IDEs warn about. Not needed at run time. -->
    <dependency><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>${project.basedir}/src/main/resources</directory></resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <targetPath>META-INF</targetPath>
        <includes><include>LICENSE</include></includes>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-invoker-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId><version>5.1.14</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifestEntries>
                <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                <Implementation-Version>${project.version}</Implementation-Version>
              </manifestEntries>
            </archive>
          </configuration>
          <executions>
            <execution>
              <id>empty-javadoc</id>
              <phase>${empty-javadoc.phase}</phase>
              <goals><goal>jar</goal></goals>
              <configuration>
                <classifier>javadoc</classifier>
                <includes><include>META-INF/LICENSE</include></includes>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <release>${java.release}</release>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- javac runs inside Maven, with the options in .mvn/jvm.config. -->
              <arg>-XDcompilePolicy=simple</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
              <arg>-Xlint:all,-processing,-requires-automatic,-requires-transitive-automatic,-classfile,-path</arg>
              <arg>-Werror</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${version.error-prone}</version></path>
              <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${version.nullaway}</version></path>
            </annotationProcessorPaths>
          </configuration>
          <executions>
            <execution>
              <id>default-compile</id>
              <configuration><compilerArgs combine.children="append"><arg>${compiler.checks}</arg></compilerArgs></configuration>
            </execution>
            <execution>
              <id>default-testCompile</id>
              <phase>${tests.compile.phase}</phase>
              <configuration><compilerArgs combine.children="append"><arg>${compiler.checks.tests}</arg></compilerArgs></configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <executions>
            <execution><id>default-test</id><phase>${tests.run.phase}</phase></execution>
          </executions>
          <configuration>
            <!-- Surefire silently skips classes that match no pattern. -->
            <includes>
              <include>**/*Test.java</include>
              <include>**/*Properties.java</include>
            </includes>
            <!-- Tests that are slow or need other programs. ./mvnw verify -Dall includes them. -->
            <excludes>
              <exclude>**/compatibility/IncidentUpgradeTest.java</exclude>
              <exclude>**/compatibility/MixedClusterTest.java</exclude>
              <exclude>**/compatibility/ReleaseFixturesTest.java</exclude>
              <exclude>**/process/KillTest.java</exclude>
              <exclude>**/storm/*CommandTest.java</exclude>
              <exclude>**/PowerCutWhereLoopMountsAreAllowedTest.java</exclude>
              <exclude>**/BenchCommandTest.java</exclude>
              <exclude>**/transactions/Postgres*Test.java</exclude>
              <exclude>**/transactions/MariaDb*Test.java</exclude>
            </excludes>
            <argLine>@{argLine} ${tests.jvm}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>${surefire.to-files}</redirectTestOutputToFile>
            <!-- A hung test fails the build instead of blocking it forever. -->
            <forkedProcessTimeoutInSeconds>${surefire.patience}</forkedProcessTimeoutInSeconds>
            <!-- Uses JUnit's parallel execution, because parallel Surefire forks would need Maven itself to run on
                 Java 25. -->
            <properties>
              <configurationParameters>
                junit.jupiter.extensions.autodetection.enabled = true
                junit.jupiter.extensions.autodetection.include = io.raftoral.*
                junit.jupiter.execution.parallel.enabled = true
                junit.jupiter.execution.parallel.mode.default = same_thread
                junit.jupiter.execution.parallel.mode.classes.default = concurrent
                junit.jupiter.execution.parallel.config.strategy = fixed
                junit.jupiter.execution.parallel.config.fixed.parallelism = ${tests.at-once}
                junit.jupiter.execution.parallel.config.fixed.max-pool-size = ${tests.at-once}
                junit.jupiter.testclass.order.default = org.junit.jupiter.api.ClassOrderer$OrderAnnotation
              </configurationParameters>
            </properties>
            <systemPropertyVariables>
              <raftoral.root>${maven.multiModuleProjectDirectory}</raftoral.root>
              <io.raftoral.bootstrapWaitMs>0</io.raftoral.bootstrapWaitMs>
              <io.raftoral.internal.checkInvariants>true</io.raftoral.internal.checkInvariants>
            </systemPropertyVariables>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>enforce</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <requirePluginVersions/>
                <dependencyConvergence/>
                <banDuplicatePomDependencyVersions/>
                <bannedDependencies>
                  <excludes>
                    <exclude>net.jqwik:*:(1.9.3,)</exclude>
                    <exclude>io.netty:netty-all</exclude>
                    <exclude>log4j:log4j</exclude>
                    <!-- Spring needs 1.3 or later, which logs through SLF4J. -->
                    <exclude>commons-logging:commons-logging:(,1.3)</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.5.0</version>
        <executions>
          <execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <executions>
          <execution><id>javadoc</id><goals><goal>jar</goal></goals></execution>
        </executions>
        <configuration>
          <additionalJOptions>
            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
            <additionalJOption>-J-XX:+UseSerialGC</additionalJOption>
          </additionalJOptions>
          <!-- Obvious parameters need no tag, and no external links are fetched. -->
          <doclint>all,-missing</doclint>
          <detectJavaApiLink>false</detectJavaApiLink>
          <detectOfflineLinks>false</detectOfflineLinks>
          <!-- The public API. Every other package is marked as internal (ApiBoundaryTest). -->
          <sourceFileIncludes>
            <include>io/raftoral/raft/**/*.java</include>
            <include>io/raftoral/server/*.java</include>
            <include>io/raftoral/workflow/*.java</include>
            <include>io/raftoral/workflow/annotation/*.java</include>
            <include>io/raftoral/workflow/lint/*.java</include>
            <include>io/raftoral/workflow/metrics/*.java</include>
            <include>io/raftoral/workflow/export/*.java</include>
            <include>io/raftoral/workflow/tracing/*.java</include>
            <include>io/raftoral/simulation/junit/*.java</include>
            <include>io/raftoral/simulation/server/*.java</include>
            <include>io/raftoral/spring/boot/*.java</include>
            <include>io/raftoral/spring/boot/test/*.java</include>
            <include>io/raftoral/transactions/*.java</include>
            <include>io/raftoral/s3/*.java</include>
            <include>io/raftoral/agents/*.java</include>
            <include>io/raftoral/agents/scripted/*.java</include>
            <include>io/raftoral/spring/ai/*.java</include>
            <include>io/raftoral/langchain4j/*.java</include>
          </sourceFileIncludes>
          <!-- The API's sources refer to internal packages of the same module. -->
          <additionalOptions>
            <additionalOption>-sourcepath '${project.build.sourceDirectory}'</additionalOption>
          </additionalOptions>
          <legacyMode>true</legacyMode>
          <notimestamp>true</notimestamp>
          <quiet>true</quiet>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.jacoco</groupId>
        <artifactId>jacoco-maven-plugin</artifactId>
        <version>0.8.16</version>
        <executions>
          <execution><id>agent</id><goals><goal>prepare-agent</goal></goals></execution>
          <execution><id>report</id><phase>verify</phase><goals><goal>report</goal></goals></execution>
          <execution>
            <!-- For .ci/simulation-reach. Each module that it checks sets these properties. -->
            <id>simulation-reach</id>
            <phase>none</phase>
            <goals><goal>check</goal></goals>
            <configuration>
              <dataFile>${jacoco.dataFile}</dataFile>
              <includes><include>${reach.classes}</include></includes>
              <rules>
                <rule>
                  <limits>
                    <limit><counter>BRANCH</counter><minimum>${reach.minimum}</minimum></limit>
                  </limits>
                </rule>
              </rules>
            </configuration>
          </execution>
        </executions>
        <configuration>
          <excludes>
            <exclude>io/raftoral/proto/v1/**</exclude>
          </excludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
