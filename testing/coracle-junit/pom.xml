<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-junit</artifactId>
  <name>Coracle JUnit</name>
  <description>JUnit 5 and 6 extensions that provide an in-memory cluster of three members, or an in-memory store.</description>
  <properties>
    <!-- Most of the time goes into the first cluster of a JVM. -->
    <coracle.test.forks>1</coracle.test.forks>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId><optional>true</optional></dependency>
    <!-- The tests of an application bring their own JUnit, of version 5 or 6. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.coracle.junit</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
