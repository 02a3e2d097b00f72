<!-- The command line for a machine that has a Java and nothing else: the launcher, its jar, and the jars that it names. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <files>
    <file><source>${project.basedir}/../coracle</source><fileMode>0755</fileMode></file>
    <file><source>${project.basedir}/../coracle.cmd</source><fileMode>0644</fileMode></file>
    <file><source>${project.basedir}/../LICENSE</source><fileMode>0644</fileMode></file>
    <file><source>${project.build.directory}/${project.build.finalName}.jar</source><fileMode>0644</fileMode></file>
  </files>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <!-- As the manifest of the jar has them. -->
      <outputFileNameMapping>${artifact.artifactId}-${artifact.baseVersion}${dashClassifier?}.${artifact.extension}</outputFileNameMapping>
      <useProjectArtifact>false</useProjectArtifact>
      <scope>runtime</scope>
      <!-- It is three times as large as all the rest. Main tells those who need it where to get it. -->
      <excludes><exclude>org.rocksdb:rocksdbjni</exclude></excludes>
      <fileMode>0644</fileMode>
    </dependencySet>
  </dependencySets>
</assembly>
