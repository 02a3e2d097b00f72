<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-bom</artifactId>
  <packaging>pom</packaging>
  <name>Coracle BOM</name>
  <description>The bill of materials: matching versions of all Coracle modules, for applications to import.</description>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-codec</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-wal</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-tcp</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-grpc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-http</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-jackson</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-commands</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-metrics</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-rocksdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-junit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-sim</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-etcd</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>
  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <!-- Who imports it gets these versions and not those that this build uses besides. -->
          <pomElements><dependencyManagement>interpolate</dependencyManagement></pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
