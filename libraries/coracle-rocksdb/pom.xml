<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-rocksdb</artifactId>
  <name>Coracle RocksDB</name>
  <description>A state machine and a log store that use RocksDB.</description>
  <properties>
    <!-- 90 MB with the native code for every platform. -->
    <rocksdb.version>11.8.1</rocksdb.version>
    <coracle.test.groups.jdk/>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-node</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-codec</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Only the state machine needs it, and its users have it anyway. -->
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId><optional>true</optional></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.lucene</groupId><artifactId>lucene-core</artifactId><version>9.12.3</version><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- RocksDB is native code. -->
          <argLine>--enable-native-access=ALL-UNNAMED ${coracle.test.jvm} ${coracle.test.jvm.options}</argLine>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.coracle.rocksdb</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
