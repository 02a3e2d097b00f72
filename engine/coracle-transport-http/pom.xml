<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.coracle</groupId>
    <artifactId>coracle-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>coracle-transport-http</artifactId>
  <name>Coracle transport over HTTP</name>
  <description>etcd's rafthttp protocol on Netty, for clusters that include Go nodes.</description>
  <properties>
    <coracle.test.forks>${coracle.test.forks.waiting}</coracle.test.forks>
    <coracle.leaks>true</coracle.leaks>
    <coracle.test.groups.jdk/>
  </properties>
  <dependencies>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-node</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-codec</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>${netty.version}</version></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId><version>${netty.version}</version></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId><version>${netty.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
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
  <profiles>
    <profile>
      <id>full</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <!-- Beside an application that brings Netty 4.1, as those with Spring Boot 3 or Vert.x 4 do. -->
              <execution>
                <id>netty-4.1</id>
                <goals><goal>test</goal></goals>
                <configuration>
                  <reportNameSuffix>netty-4.1</reportNameSuffix>
                  <argLine>${coracle.test.jvm} ${coracle.test.jvm.options} -XX:+UnlockDiagnosticVMOptions -XX:+BytecodeVerificationRemote</argLine>
                  <test>HttpTransportTest#threeNodesReachEachOther+aSnapshotIsStoredBeforeItsMessageArrives</test>
                  <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
                  <!-- That version cannot count its buffers. -->
                  <systemPropertyVariables><coracle.leaks>false</coracle.leaks></systemPropertyVariables>
                  <classpathDependencyExcludes>
                    <classpathDependencyExclude>io.netty:*</classpathDependencyExclude>
                  </classpathDependencyExcludes>
                  <additionalClasspathDependencies>
                    <additionalClasspathDependency>
                      <groupId>io.netty</groupId>
                      <artifactId>netty-codec-http</artifactId>
                      <version>${netty41.version}</version>
                    </additionalClasspathDependency>
                  </additionalClasspathDependencies>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
