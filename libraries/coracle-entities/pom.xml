<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-entities</artifactId>
  <name>Coracle Entities</name>
  <description>Durable, replicated objects in ordinary Java, with tables, timers, messages and an event outbox.</description>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-rocksdb</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm</artifactId><version>${asm.version}</version></dependency>
    <dependency><groupId>org.ow2.asm</groupId><artifactId>asm-tree</artifactId><version>${asm.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-scenarios</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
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
              <Automatic-Module-Name>dev.coracle.entities</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The simulated application, which coracle-lab also runs on real hosts. It is not published with the libraries. -->
    <profile>
      <id>simulation</id>
      <activation><property><name>!libraries</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <!-- Never skipped, because Maven resolves this jar even without tests. -->
              <execution>
                <id>simulation</id>
                <goals><goal>test-jar</goal></goals>
                <configuration>
                  <skip>false</skip>
                  <includes>
                    <include>dev/coracle/entities/simulation/**</include>
                    <include>**/ShardAccess*.class</include>
                    <include>**/SubmittedAttempt*.class</include>
                    <include>**/TaskKeyProbe.class</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
