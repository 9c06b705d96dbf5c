<!-- The main jar of the operator distribution. ModuleDirectionTest checks that its packages need no others. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>operator-jar</id>
  <formats><format>jar</format></formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <fileSets>
    <fileSet>
      <directory>${project.build.outputDirectory}</directory>
      <outputDirectory/>
      <includes>
        <include>io/raftoral/cli/*.class</include>
        <include>io/raftoral/cli/command/*.class</include>
        <include>io/raftoral/cli/text/*.class</include>
      </includes>
    </fileSet>
  </fileSets>
  <files>
    <file><source>../examples/src/main/resources/simplelogger.properties</source></file>
  </files>
  <dependencySets>
    <!-- RocksDB's 15 native libraries are most of the full distribution. This keeps Linux and macOS on x86-64 and ARM64. -->
    <dependencySet>
      <includes><include>org.rocksdb:rocksdbjni</include></includes>
      <unpack>true</unpack>
      <unpackOptions>
        <includes>
          <include>org/**</include>
          <include>librocksdbjni-linux64*</include>
          <include>librocksdbjni-linux-aarch64*</include>
          <include>librocksdbjni-osx-*</include>
        </includes>
      </unpackOptions>
    </dependencySet>
  </dependencySets>
</assembly>
