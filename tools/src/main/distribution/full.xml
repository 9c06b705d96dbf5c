<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>full</id>
  <formats><format>tar.gz</format></formats>
  <baseDirectory>raftoral-${project.version}</baseDirectory>
  <dependencySets>
    <dependencySet><outputDirectory>lib</outputDirectory></dependencySet>
  </dependencySets>
  <files>
    <file>
      <source>../cli/src/main/distribution/raftoral</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file><source>../cli/src/main/distribution/aot-cache.sh</source><outputDirectory>bin</outputDirectory></file>
    <file><source>../cli/src/main/distribution/Dockerfile</source></file>
    <file><source>../LICENSE</source></file>
  </files>
</assembly>
