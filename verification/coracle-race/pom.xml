<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-race</artifactId>
  <name>Coracle race</name>
  <description>Comparative benchmarks that run the same load on Coracle and on other Raft implementations for the JVM.</description>
  <properties>
    <aeron.version>1.51.0</aeron.version>
    <curator.version>5.9.0</curator.version>
    <microraft.version>0.9</microraft.version>
    <ratis.version>3.3.0</ratis.version>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-benchmarks</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-etcd</artifactId></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>${jetcd.version}</version></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency>
      <groupId>io.aeron</groupId>
      <artifactId>aeron-cluster</artifactId>
      <version>${aeron.version}</version>
      <exclusions>
        <!-- The annotation processors of its build, which the compiler would run here too. -->
        <exclusion><groupId>io.aeron</groupId><artifactId>aeron-annotations</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.microraft</groupId>
      <artifactId>microraft</artifactId>
      <version>${microraft.version}</version>
      <exclusions>
        <!-- A plugin of its build, which brings half of an old Maven. -->
        <exclusion><groupId>net.ju-n.maven.plugins</groupId><artifactId>checksum-maven-plugin</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.microraft</groupId>
      <artifactId>microraft-store-sqlite</artifactId>
      <version>${microraft.version}</version>
      <exclusions>
        <exclusion><groupId>net.ju-n.maven.plugins</groupId><artifactId>checksum-maven-plugin</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>${ratis.version}</version><scope>runtime</scope></dependency>
    <dependency>
      <groupId>org.apache.curator</groupId>
      <artifactId>curator-recipes</artifactId>
      <version>${curator.version}</version>
      <exclusions>
        <!-- Coracle's versions of these stay. ZooKeeper uses Netty only for TLS. -->
        <exclusion><groupId>com.google.guava</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>io.netty</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>ch.qos.logback</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- ZooKeeper's server needs these two, and leaves them to whoever runs it. -->
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.1.12.1</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.5</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${postgresql.version}</version><scope>runtime</scope></dependency>
    <!-- Nobody logs while it is measured. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>${slf4j.version}</version><scope>runtime</scope></dependency>
  </dependencies>
  <build>
    <finalName>coracle-race</finalName>
    <plugins>
      <!-- target/coracle-race.jar and target/lib run as they stand. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>dev.coracle.race.BenchmarkCommand</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <useUniqueVersions>false</useUniqueVersions>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <useBaseVersion>true</useBaseVersion>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
