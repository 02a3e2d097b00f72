<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-testkit</artifactId>
  <name>Coracle testkit</name>
  <description>Deterministic simulation of whole clusters with fault injection, and a linearizability checker.</description>
  <properties>
    <coracle.test.forks>${coracle.test.forks.alone}</coracle.test.forks>
    <coracle.test.jvm.long>-XX:+UseSerialGC</coracle.test.jvm.long>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-sim</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><scope>test</scope></dependency>
    <!-- If the application has it, simulated members are muted. -->
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>provided</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Tests run on the class path, and use what the module does not read. -->
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
