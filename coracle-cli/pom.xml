<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>coracle-cli</artifactId>
  <name>Coracle command line</name>
  <description>The program behind ./coracle.</description>
  <properties>
    <coracle.test.forks>${coracle.test.forks.alone}</coracle.test.forks>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-sim</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-testkit</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-benchmarks</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-etcd</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-examples</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-server</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-commands</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <!-- This module sees all others, so the rules that hold for all are checked here. -->
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- Reads the files in deploy. -->
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>2.7</version><scope>test</scope></dependency>
  </dependencies>
  <build>
    <finalName>coracle-cli</finalName>
    <plugins>
      <!-- target/coracle-cli.jar and target/lib run as they stand: the manifest names exactly the jars of this build. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>dev.coracle.cli.Main</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <useUniqueVersions>false</useUniqueVersions>
            </manifest>
            <manifestEntries>
              <Automatic-Module-Name>dev.coracle.cli</Automatic-Module-Name>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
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
      <!-- target/coracle-VERSION.tar.gz: the command line without a checkout. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>src/main/assembly/archive.xml</descriptor></descriptors>
              <finalName>coracle-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <!-- Whoever depends on a module does not need it in the repository. -->
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- What the manual's examples are compiled with. A build without tests, such as that of ./coracle, needs none of it. -->
    <profile>
      <id>manual</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-jackson</artifactId><version>${project.version}</version><scope>test</scope></dependency>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-junit</artifactId><version>${project.version}</version><scope>test</scope></dependency>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
        <!-- Without what they depend on, which could change the versions that the command line ships. -->
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot</artifactId><version>${spring-boot.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator</artifactId><version>${spring-boot.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-beans</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-core</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-tx</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-web</artifactId><version>${spring.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${spring-integration.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><version>${shedlock.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-spring</artifactId><version>${shedlock.version}</version><scope>test</scope><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      </dependencies>
    </profile>

    <!-- target/coracle-image.tar: a container image of the command line, made without a container engine. -->
    <profile>
      <id>image</id>
      <properties>
        <!-- Any image with a shell and Java 17 or later will do, also as tar:///FILE. -->
        <coracle.image.base>eclipse-temurin:25-jre</coracle.image.base>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.google.cloud.tools</groupId>
            <artifactId>jib-maven-plugin</artifactId>
            <version>3.5.2</version>
            <executions>
              <execution>
                <id>image</id>
                <phase>package</phase>
                <goals><goal>buildTar</goal></goals>
              </execution>
            </executions>
            <configuration>
              <from><image>${coracle.image.base}</image></from>
              <to><image>coracle:${project.version}</image></to>
              <containerizingMode>packaged</containerizingMode>
              <outputPaths><tar>${project.build.directory}/coracle-image.tar</tar></outputPaths>
              <extraDirectories>
                <paths>
                  <path>
                    <from>${maven.multiModuleProjectDirectory}/deploy/image</from>
                    <excludes><exclude>**/.gitkeep</exclude></excludes>
                  </path>
                </paths>
                <permissions>
                  <permission><file>/usr/local/bin/coracle</file><mode>755</mode></permission>
                  <!-- A new volume gets this mode, too, so that the user below can write to it. -->
                  <permission><file>/data</file><mode>777</mode></permission>
                </permissions>
              </extraDirectories>
              <container>
                <user>65532:65532</user>
                <volumes><volume>/data</volume></volumes>
                <entrypoint>coracle</entrypoint>
                <!-- A cluster of one. Other members would need another address than localhost. -->
                <args>
                  <arg>memstore</arg>
                  <arg>--raft-addr=localhost:60061</arg>
                  <arg>--web-server=0.0.0.0:8001</arg>
                  <arg>--data-dir=/data</arg>
                </args>
              </container>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
