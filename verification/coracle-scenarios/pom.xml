<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-scenarios</artifactId>
  <name>Coracle scenarios</name>
  <description>The simulations with which Coracle tests itself, and the bugs that they must find. It is not published.</description>
  <properties>
    <coracle.test.forks>${coracle.test.forks.alone}</coracle.test.forks>
    <coracle.test.jvm.long>-XX:+UseSerialGC</coracle.test.jvm.long>
    <!-- Nothing here is API. -->
    <checkstyle.skip>true</checkstyle.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-testkit</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
