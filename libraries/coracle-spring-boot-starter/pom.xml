<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-spring-boot-starter</artifactId>
  <name>Coracle Spring Boot starter</name>
  <description>Auto-configuration of Coracle members, clients, stores and entities for Spring Boot 3 and 4.</description>
  <properties>
    <micrometer.version>1.15.12</micrometer.version>
    <!-- The last version that was published. -->
    <shedlock-test-support.version>6.6.1</shedlock-test-support.version>
    <spring-boot-4.version>4.2.0</spring-boot-4.version>
    <!-- The profiles `full` and `long` enable the tests with Spring Boot 4. -->
    <spring-boot-4.phase>none</spring-boot-4.phase>
    <spring-boot-4.includes>**/*Test.java</spring-boot-4.includes>
    <spring-boot-4.excluded.groups>long,boot-3</spring-boot-4.excluded.groups>
    <spring-7.version>7.1.0</spring-7.version>
    <spring-integration-7.version>7.2.0</spring-integration-7.version>
    <shedlock-7.version>7.2.1</shedlock-7.version>
    <coracle.test.groups.jdk/>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId><optional>true</optional></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId><optional>true</optional></dependency>
    <!-- Used where the application has Micrometer, in the version that it has. -->
    <dependency>
      <groupId>dev.coracle</groupId>
      <artifactId>coracle-metrics</artifactId>
      <exclusions><exclusion><groupId>io.micrometer</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- All of Spring is provided: the application has it already, in a version of its own. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-web</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><scope>provided</scope></dependency>
    <!-- Compiled against 6: a class that gives LockRegistry the type argument of 7 cannot be inspected under 6. -->
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${spring-integration.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><version>${shedlock.version}</version><scope>provided</scope></dependency>
    <!-- Where Spring Boot 4 has its health indicators. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <version>${spring-boot-4.version}</version>
      <scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-spring</artifactId><version>${shedlock.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId>
      <artifactId>shedlock-test-support</artifactId>
      <version>${shedlock-test-support.version}</version>
      <scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><version>6.1.0</version><scope>provided</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Describes the properties for editors. -->
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-configuration-processor</artifactId><version>${spring-boot.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- RocksDB and SQLite are native code. -->
          <argLine>--enable-native-access=ALL-UNNAMED ${coracle.test.jvm} ${coracle.test.jvm.options}</argLine>
          <classpathDependencyExcludes>
            <classpathDependencyExclude>org.springframework.boot:spring-boot-health</classpathDependencyExclude>
          </classpathDependencyExcludes>
        </configuration>
        <executions>
          <!-- Runs the tests again with Spring Boot 4. The tag boot-3 marks expensive tests whose subject is not Spring Boot. -->
          <execution>
            <id>spring-boot-4</id>
            <phase>${spring-boot-4.phase}</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <reportNameSuffix>spring-boot-4</reportNameSuffix>
              <argLine>--enable-native-access=ALL-UNNAMED ${coracle.test.jvm} ${coracle.test.jvm.options} -XX:+UnlockDiagnosticVMOptions -XX:+BytecodeVerificationRemote</argLine>
              <excludedGroups>${spring-boot-4.excluded.groups}</excludedGroups>
              <includes><include>${spring-boot-4.includes}</include></includes>
              <excludes><exclude>**/ShedLockSuiteLongTest.java</exclude><exclude>**/*$*</exclude></excludes>
              <classpathDependencyExcludes combine.self="override">
                <classpathDependencyExclude>org.springframework:*</classpathDependencyExclude>
                <classpathDependencyExclude>org.springframework.boot:*</classpathDependencyExclude>
                <classpathDependencyExclude>org.springframework.integration:*</classpathDependencyExclude>
                <classpathDependencyExclude>io.micrometer:*</classpathDependencyExclude>
                <classpathDependencyExclude>io.projectreactor:*</classpathDependencyExclude>
                <classpathDependencyExclude>net.javacrumbs.shedlock:shedlock-core</classpathDependencyExclude>
                <classpathDependencyExclude>net.javacrumbs.shedlock:shedlock-spring</classpathDependencyExclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator-autoconfigure</artifactId><version>${spring-boot-4.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-micrometer-metrics</artifactId><version>${spring-boot-4.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot-4.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot-4.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-webmvc</artifactId><version>${spring-boot-4.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId><version>${spring-7.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring-7.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${spring-integration-7.version}</version></additionalClasspathDependency>
                <additionalClasspathDependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-spring</artifactId><version>${shedlock-7.version}</version><exclusions><exclusion><groupId>org.springframework</groupId><artifactId>*</artifactId></exclusion><exclusion><groupId>org.slf4j</groupId><artifactId>*</artifactId></exclusion></exclusions></additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>dev.coracle.spring</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <id>full</id>
      <properties>
        <spring-boot-4.phase>test</spring-boot-4.phase>
      </properties>
    </profile>
    <profile>
      <id>long</id>
      <properties>
        <spring-boot-4.phase>test</spring-boot-4.phase>
        <spring-boot-4.includes>**/RollingRestartLongTest.java</spring-boot-4.includes>
        <spring-boot-4.excluded.groups>boot-3</spring-boot-4.excluded.groups>
      </properties>
    </profile>
  </profiles>
</project>
