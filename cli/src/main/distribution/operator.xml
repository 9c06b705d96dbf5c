<!-- The operator distribution: without the examples, the simulator, the benchmarks and their libraries. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>operator</id>
  <formats><format>tar.gz</format></formats>
  <baseDirectory>raftoral-operator-${project.version}</baseDirectory>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <!-- The jar from operator-jar.xml replaces this module's jar and RocksDB's. -->
      <useProjectArtifact>false</useProjectArtifact>
      <excludes>
        <exclude>org.rocksdb:rocksdbjni</exclude>
        <exclude>io.raftoral:raftoral-benchmarks</exclude>
        <exclude>io.raftoral:raftoral-examples</exclude>
        <exclude>io.raftoral:raftoral-simulation*</exclude>
        <exclude>org.openjdk.jmh:*</exclude>
        <exclude>net.sf.jopt-simple:*</exclude>
        <exclude>org.apache.commons:commons-math3</exclude>
        <exclude>io.micrometer:*</exclude>
        <exclude>io.prometheus:*</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
  <files>
    <file>
      <source>${project.build.directory}/raftoral-operator-${project.version}.jar</source>
      <outputDirectory>lib</outputDirectory>
    </file>
    <file>
      <source>src/main/distribution/raftoral</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file><source>src/main/distribution/Dockerfile</source></file>
    <file><source>../LICENSE</source></file>
  </files>
</assembly>
