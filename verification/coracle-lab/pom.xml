<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-lab</artifactId>
  <name>Coracle lab</name>
  <description>The commands that test Coracle itself, and the tests that span modules or releases. It is not published.</description>
  <properties>
    <!-- Torture tests the versions that the command line ships. -->
    <grpc.version>${cli.grpc.version}</grpc.version>
    <micrometer.version>${cli.micrometer.version}</micrometer.version>
    <coracle.test.forks>${coracle.test.forks.waiting}</coracle.test.forks>
    <!-- Nothing here is API. -->
    <checkstyle.skip>true</checkstyle.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-cli</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-scenarios</artifactId></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-server</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- Runs the tests of the core over cores with planted bugs. -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${postgresql.version}</version><scope>test</scope></dependency>
  </dependencies>
  <build>
    <finalName>coracle-lab</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Writes the loops around each benchmark, and the list of all. -->
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <!-- target/coracle-lab.jar and target/lib run as they stand. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>dev.coracle.lab.Lab</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <useUniqueVersions>false</useUniqueVersions>
            </manifest>
            <manifestEntries>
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
    </plugins>
  </build>

  <profiles>
    <!-- The remaining modules, so that ArchitectureTest sees all. A build without tests, such as that of ./coracle, needs none. -->
    <profile>
      <id>architecture</id>
      <activation><property><name>!maven.test.skip</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-jackson</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-junit</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
