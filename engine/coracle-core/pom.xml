<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-core</artifactId>
  <name>Coracle core</name>
  <description>The Raft consensus algorithm as a deterministic state machine, without clocks, threads or I/O.</description>
  <properties>
    <coracle.test.forks>${coracle.test.forks.alone}</coracle.test.forks>
    <coracle.test.jvm.long>-XX:+UseSerialGC</coracle.test.jvm.long>
  </properties>
  <dependencies>
    <!-- Annotations only. Nothing is needed at run time, but a module that requires one of ours is not compiled without. -->
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
  </dependencies>
  <profiles>
    <!-- The random clusters run the same classes for minutes, which pays for the optimizing compiler. -->
    <profile>
      <id>background</id>
      <properties>
        <coracle.test.jvm>-XX:+UseSerialGC</coracle.test.jvm>
      </properties>
    </profile>
  </profiles>
</project>
