<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd" child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.coracle</groupId>
  <artifactId>coracle-parent</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>Coracle</name>
  <description>Raft for Java: a pure consensus core, a durable node, and a framework for replicated state machines.</description>
  <url>${coracle.url}</url>
  <licenses>
    <license>
      <name>Apache License, Version 2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer><name>The Coracle maintainers</name></developer>
  </developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false">
    <connection>scm:git:${coracle.url}</connection>
    <url>${coracle.url}</url>
  </scm>

  <modules>
    <module>verification/coracle-test-support</module>
    <module>engine/coracle-core</module>
    <module>engine/coracle-codec</module>
    <module>engine/coracle-node</module>
    <module>testing/coracle-contracts</module>
    <module>testing/coracle-sim</module>
    <module>engine/coracle-wal</module>
    <module>engine/coracle-transport-tcp</module>
    <module>engine/coracle-transport-grpc</module>
    <module>engine/coracle-transport-http</module>
    <module>libraries/coracle-framework</module>
    <module>libraries/coracle-store</module>
    <module>libraries/coracle-etcd</module>
    <module>testing/coracle-testkit</module>
    <module>verification/coracle-scenarios</module>
    <module>libraries/coracle-rocksdb</module>
    <module>libraries/coracle-entities</module>
    <module>testing/coracle-junit</module>
    <module>libraries/coracle-jackson</module>
    <module>libraries/coracle-metrics</module>
    <module>libraries/coracle-spring-boot-starter</module>
    <module>libraries/coracle-commands</module>
    <module>libraries/coracle-bom</module>
  </modules>

  <properties>
    <!-- The version of all modules. Build a fixed one with -Drevision=0.1.0. -->
    <revision>0.1.0-SNAPSHOT</revision>
    <!-- Where the repository is read. It has no public address yet; the profile publish asks for one. -->
    <coracle.url>https://coracle.invalid</coracle.url>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>17</maven.compiler.release>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.1</archunit.version>
    <protobuf.version>4.36.2</protobuf.version>
    <!-- From 1.86 on, gRPC needs Netty 4.2, whereas Spring Boot 3 selects Netty 4.1. -->
    <grpc.version>1.85.1</grpc.version>
    <!-- No dependencyManagement holds it, so that this build resolves Netty as an application does. -->
    <netty.version>4.2.22.Final</netty.version>
    <!-- What the command line ships. The libraries have older versions, because they must also work with Spring Boot 3. -->
    <cli.grpc.version>1.86.0</cli.grpc.version>
    <cli.micrometer.version>1.16.9</cli.micrometer.version>
    <!-- The older line, which members must bear beside them. -->
    <netty41.version>4.1.141.Final</netty41.version>
    <!-- Use only what Gson 2.10 has, because an application may get that version through gRPC 1.65. -->
    <gson.version>2.14.0</gson.version>
    <asm.version>9.11.1</asm.version>
    <jctools.version>4.0.7</jctools.version>
    <pcollections.version>5.0.0</pcollections.version>
    <jetcd.version>0.8.7</jetcd.version>
    <postgresql.version>42.7.15</postgresql.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.5.38</logback.version>
    <picocli.version>4.7.7</picocli.version>
    <javalin.version>7.3.0</javalin.version>
    <jackson.version>2.23.1</jackson.version>
    <!-- A line that applications with Spring Boot 3 have, too. -->
    <micrometer.version>1.15.12</micrometer.version>
    <spring-boot.version>3.5.16</spring-boot.version>
    <spring.version>6.2.19</spring.version>
    <spring-integration.version>6.5.10</spring-integration.version>
    <shedlock.version>6.10.0</shedlock.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jmh.version>1.37</jmh.version>
    <errorprone.version>2.50.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <checkstyle.version>11.0.0</checkstyle.version>
    <palantir-java-format.version>2.103.0</palantir-java-format.version>
    <!--
      Test JVMs live for seconds, so the serial collector and the C1 compiler cost least. The sizes avoid full collections during
      class loading. Bytecode verification is off, except in the executions that test other versions of libraries.
    -->
    <coracle.test.jvm>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:MetaspaceSize=256m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</coracle.test.jvm>
    <!-- The same for the long tests. Modules whose tests compute for minutes choose the optimizing compiler. -->
    <coracle.test.jvm.long>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:MetaspaceSize=256m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</coracle.test.jvm.long>
    <!-- More options for them; empty unless a profile below sets it. -->
    <coracle.test.jvm.options/>
    <!-- How many JVMs run the test classes of a module. Three modules are built at a time, and each JVM costs seconds of warm-up. -->
    <coracle.test.forks>1</coracle.test.forks>
    <!-- The number for modules beside which little else is built. The profiles `full` and `long` raise this number and the next. -->
    <coracle.test.forks.alone>1</coracle.test.forks.alone>
    <!-- The number for modules whose tests spend much of their time waiting for timeouts, sockets and disks. -->
    <coracle.test.forks.waiting>1</coracle.test.forks.waiting>
    <!-- The number for modules whose tests also wait, and on which all the remaining modules depend. -->
    <coracle.test.forks.bottleneck>2</coracle.test.forks.bottleneck>
    <!-- The tags of the tests to run and to leave out. The profiles `full`, `long` and `background` choose others. -->
    <coracle.test.groups/>
    <coracle.test.excluded.groups>slow,long</coracle.test.excluded.groups>
    <!-- The tags for the profile `second-jdk`. A module whose tests all depend on the JDK leaves this empty. -->
    <coracle.test.groups.jdk>slow | jdk</coracle.test.groups.jdk>
    <!-- Whether tests repeat themselves with many seeds, or with a few. -->
    <coracle.full>false</coracle.full>
    <!-- Whether a test class fails if it leaves a buffer of Netty unreleased. -->
    <coracle.leaks>false</coracle.leaks>
    <!-- Whether the output and the result of each test class go only to target/surefire-reports. FailureReporter shows failures. -->
    <coracle.quiet>true</coracle.quiet>
    <!-- Where the tests find the conformance scripts and the fixtures; they are skipped, with a line that says so, without it. -->
    <coracle.shared>${maven.multiModuleProjectDirectory}/../shared</coracle.shared>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-codec</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-wal</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-contracts</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-sim</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-tcp</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-grpc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-transport-http</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-etcd</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-junit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-jackson</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-commands</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-metrics</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-rocksdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-entities</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-examples</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-benchmarks</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.coracle</groupId><artifactId>coracle-scenarios</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${grpc.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${protobuf.version}</version></dependency>
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>${gson.version}</version></dependency>
      <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId><version>${jctools.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>io.javalin</groupId><artifactId>javalin</artifactId><version>${javalin.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-toml</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <!-- Every jar carries the licence. -->
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <includes><include>LICENSE</include></includes>
        <targetPath>META-INF</targetPath>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.3.1</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.14.1</version>
          <configuration>
            <release>${maven.compiler.release}</release>
            <parameters>true</parameters>
            <compilerArgs>
              <arg>-Xlint:all,-requires-automatic,-requires-transitive-automatic,-exports,-missing-explicit-ctor,-processing</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.5.4</version>
          <configuration>
            <!--
              Each JVM runs one test class after the other: a seed that is printed can be run again as it was.
            -->
            <forkCount>${coracle.test.forks}</forkCount>
            <reuseForks>true</reuseForks>
            <!-- The same order everywhere. This one starts the slowest classes early, so that no JVM is left to finish alone. -->
            <runOrder>reversealphabetical</runOrder>
            <argLine>${coracle.test.jvm} ${coracle.test.jvm.options}</argLine>
            <groups>${coracle.test.groups}</groups>
            <excludedGroups>${coracle.test.excluded.groups}</excludedGroups>
            <useModulePath>false</useModulePath>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>${coracle.quiet}</redirectTestOutputToFile>
            <statelessTestsetInfoReporter><disable>${coracle.quiet}</disable></statelessTestsetInfoReporter>
            <systemPropertyVariables>
              <coracle.shared>${coracle.shared}</coracle.shared>
              <coracle.root>${maven.multiModuleProjectDirectory}</coracle.root>
              <coracle.full>${coracle.full}</coracle.full>
              <coracle.leaks>${coracle.leaks}</coracle.leaks>
            </systemPropertyVariables>
            <properties>
              <configurationParameters>
                coracle.quiet=${coracle.quiet}
                junit.jupiter.extensions.autodetection.enabled=true
                junit.jupiter.extensions.autodetection.include=dev.coracle.testsupport.*
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.4.2</version>
          <configuration>
            <archive>
              <manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest>
            </archive>
          </configuration>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.21.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-source-plugin</artifactId><version>3.3.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.11.2</version>
          <configuration>
            <release>${maven.compiler.release}</release>
            <!-- Links, HTML and syntax. That nothing public lacks a comment is checked by the profile strict. -->
            <doclint>all,-missing</doclint>
            <failOnWarnings>true</failOnWarnings>
            <quiet>true</quiet>
            <notimestamp>true</notimestamp>
            <!-- Each module starts a JVM for a few seconds. -->
            <additionalJOptions>
              <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
              <additionalJOption>-J-XX:+UseSerialGC</additionalJOption>
            </additionalJOptions>
            <!-- Links to other sites would make the check need the network. -->
            <detectOfflineLinks>false</detectOfflineLinks>
            <detectJavaApiLink>false</detectJavaApiLink>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <java>
              <palantirJavaFormat><version>${palantir-java-format.version}</version></palantirJavaFormat>
              <removeUnusedImports/>
              <trimTrailingWhitespace/>
              <endWithNewline/>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.5.0</version>
        <executions>
          <execution>
            <id>tools</id>
            <inherited>false</inherited>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.8,)</version></requireMavenVersion>
                <requireJavaVersion><version>[17,)</version></requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- `mvn javadoc:aggregate`: the public API as one site, in target/reports/apidocs. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <executions>
          <execution>
            <id>default-cli</id>
            <inherited>false</inherited>
            <configuration>
              <doctitle>Coracle ${project.version}</doctitle>
              <windowtitle>Coracle</windowtitle>
              <overview>${project.basedir}/docs/javadoc-overview.html</overview>
              <groups>
                <group>
                  <title>Applications</title>
                  <packages>dev.coracle*</packages>
                </group>
                <group>
                  <title>Testing</title>
                  <packages>dev.coracle.junit:dev.coracle.testkit*:dev.coracle.sim*:dev.coracle.contracts</packages>
                </group>
                <group>
                  <title>Engine</title>
                  <packages>dev.coracle.raft:dev.coracle.node:dev.coracle.wal:dev.coracle.codec*:dev.coracle.transport*</packages>
                </group>
              </groups>
              <bottom>Apache License 2.0</bottom>
              <!-- On the class path, since not all modules have a module-info. -->
              <legacyMode>true</legacyMode>
              <!-- Replaces the source path, on which javadoc would find a module-info all the same. -->
              <additionalOptions>-sourcepath target</additionalOptions>
              <skippedModules>coracle-benchmarks,coracle-cli,coracle-examples,coracle-lab,coracle-scenarios,coracle-server,coracle-test-support</skippedModules>
              <!-- What the modules do not export. -->
              <sourceFileExcludes>
                <sourceFileExclude>module-info.java</sourceFileExclude>
                <sourceFileExclude>**/internal/**</sourceFileExclude>
                <sourceFileExclude>dev/coracle/node/host/**</sourceFileExclude>
                <sourceFileExclude>dev/coracle/node/storage/**</sourceFileExclude>
                <sourceFileExclude>dev/coracle/node/text/**</sourceFileExclude>
                <sourceFileExclude>dev/coracle/node/transport/**</sourceFileExclude>
                <sourceFileExclude>dev/coracle/raft/*/*</sourceFileExclude>
                <sourceFileExclude>dev/coracle/wal/*/*</sourceFileExclude>
              </sourceFileExcludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- What is published stands by itself: no parent, no properties, no build. 1.9.0 needs Maven 3.9. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.8.0</version>
        <configuration>
          <flattenMode>ossrh</flattenMode>
          <updatePomFile>true</updatePomFile>
          <outputDirectory>${project.build.directory}</outputDirectory>
        </configuration>
        <executions>
          <execution>
            <id>flatten</id>
            <phase>process-resources</phase>
            <goals><goal>flatten</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Members run without Unsafe, which later JVMs deny by default. -->
    <profile>
      <id>no-unsafe</id>
      <activation><jdk>[24,)</jdk></activation>
      <properties>
        <coracle.test.jvm.options>--sun-misc-unsafe-memory-access=deny</coracle.test.jvm.options>
      </properties>
    </profile>

    <!-- Gives every module with tests the extensions of JUnit that run around them. -->
    <profile>
      <id>has-tests</id>
      <activation><file><exists>src/test/java</exists></file></activation>
      <dependencies>
        <dependency><groupId>dev.coracle</groupId><artifactId>coracle-test-support</artifactId><version>${project.version}</version><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <!-- The jars that an application gets with this module, for the tests of the manual. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>runtime-dependencies</id>
                <phase>package</phase>
                <goals><goal>list</goal></goals>
                <configuration>
                  <includeScope>runtime</includeScope>
                  <outputAbsoluteArtifactFilename>true</outputAbsoluteArtifactFilename>
                  <outputFile>${project.build.directory}/runtime-dependencies</outputFile>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- All tests but the long ones: `mvn -Pfull verify`. -->
    <profile>
      <id>full</id>
      <properties>
        <coracle.test.excluded.groups>long</coracle.test.excluded.groups>
        <coracle.test.forks>2</coracle.test.forks>
        <coracle.test.forks.alone>2</coracle.test.forks.alone>
        <coracle.test.forks.waiting>3</coracle.test.forks.waiting>
        <coracle.test.forks.bottleneck>3</coracle.test.forks.bottleneck>
        <coracle.full>true</coracle.full>
      </properties>
    </profile>

    <!-- With `full`: leaves out the quick tests that need not run again after `mvn verify` on another JDK. -->
    <profile>
      <id>second-jdk</id>
      <properties>
        <coracle.test.groups>${coracle.test.groups.jdk}</coracle.test.groups>
      </properties>
    </profile>

    <!-- Tests that are named by -Dtest run whatever their tags are, and print to the console. -->
    <profile>
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <coracle.test.excluded.groups/>
        <coracle.quiet>false</coracle.quiet>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
      </properties>
    </profile>

    <!-- The tests that take minutes each, and the slow tests that depend on the JDK: `mvn -Plong verify`. -->
    <profile>
      <id>long</id>
      <properties>
        <coracle.test.groups>long | (slow &amp; jdk)</coracle.test.groups>
        <coracle.test.forks.alone>2</coracle.test.forks.alone>
        <coracle.test.forks.waiting>2</coracle.test.forks.waiting>
        <coracle.test.jvm>${coracle.test.jvm.long}</coracle.test.jvm>
        <coracle.test.excluded.groups/>
      </properties>
    </profile>

    <!--
      The long tests that only compute: `mvn -Pbackground verify`. Each planted bug reloads the project's classes and runs them
      for seconds, so the optimizing compiler would double the processor time.
    -->
    <profile>
      <id>background</id>
      <properties>
        <coracle.test.groups>background</coracle.test.groups>
        <coracle.test.excluded.groups/>
      </properties>
    </profile>

    <!-- The command line, the programs that it contains, and the lab, which extends it. Built by default; only -Dlibraries leaves them out. -->
    <profile>
      <id>programs</id>
      <activation><property><name>!libraries</name></property></activation>
      <modules>
        <module>programs/coracle-server</module>
        <module>programs/coracle-examples</module>
        <module>programs/coracle-benchmarks</module>
        <module>coracle-cli</module>
        <module>verification/coracle-lab</module>
      </modules>
    </profile>

    <!-- `mvn install -Dlibraries` installs the modules that applications depend on, with their sources and without running tests. -->
    <profile>
      <id>libraries</id>
      <activation><property><name>libraries</name></property></activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution>
                <id>sources</id>
                <goals><goal>jar-no-fork</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- `./coracle race`: the same load on other implementations, whose libraries nobody else needs. -->
    <profile>
      <id>race</id>
      <modules>
        <module>verification/coracle-race</module>
        <module>verification/coracle-race-jraft</module>
        <module>verification/coracle-race-spring</module>
      </modules>
    </profile>

    <!-- What a repository asks for beside the jars: `mvn install -Prelease -DskipTests` adds sources and Javadoc. -->
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution>
                <id>sources</id>
                <goals><goal>jar-no-fork</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>licence-of-javadoc</id>
                <phase>prepare-package</phase>
                <goals><goal>copy-resources</goal></goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/reports/apidocs/META-INF</outputDirectory>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}</directory>
                      <includes><include>LICENSE</include></includes>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc-jar</id>
                <goals><goal>jar</goal></goals>
                <configuration>
                  <!-- They are no API, and JDK 17's javadoc crashes on a type in a record of a package that it omits. -->
                  <excludePackageNames>*.internal,*.internal.*</excludePackageNames>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!--
      Publishes on Maven Central with a key of gpg and the token of the server `central` in Maven's settings:
      `mvn deploy -Dlibraries -Prelease,publish -Drevision=1.2.3 -Dcoracle.url=https://...`. With -DskipUpload the bundle is only built.
    -->
    <profile>
      <id>publish</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>address</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>coracle.url</property>
                      <regex>https://(?!coracle\.invalid).+</regex>
                      <regexMessage>Maven Central wants the public address of the repository: give it by -Dcoracle.url=https://...</regexMessage>
                    </requireProperty>
                    <requireProperty>
                      <property>libraries</property>
                      <message>Only the libraries are published: add -Dlibraries.</message>
                    </requireProperty>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <id>sign</id>
                <goals><goal>sign</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <!-- Only MD5 and SHA-1, because Maven Central limits the number of files that a publisher uploads each month. -->
              <checksums>required</checksums>
              <excludeArtifacts>
                <excludeArtifact>coracle-parent</excludeArtifact>
                <excludeArtifact>coracle-test-support</excludeArtifact>
                <excludeArtifact>coracle-scenarios</excludeArtifact>
              </excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!--
      What a change must pass before it lands, under JDK 25: Error Prone, NullAway, Javadoc and format, every warning an
      error. `mvn -Pstrict spotless:apply` formats. The exports that the compiler's plugins need are in .mvn/jvm.config, and
      options by which Maven and the compiler, which live for a minute or two, take half the processor time.
      A module with an annotation processor of its own adds it to annotationProcessorPaths with combine.children="append".
    -->
    <profile>
      <id>strict</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>strict-tools</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <requireJavaVersion>
                      <version>[25,)</version>
                      <message>The profile strict needs JDK 25: the Javadoc check and Error Prone differ from one JDK to the next.</message>
                    </requireJavaVersion>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <failOnWarning>true</failOnWarning>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <!-- The first two that are off ask for annotations of Error Prone, which would be a dependency; ordinals are numbers on the wire here, names are judged by readers, private records may own arrays, and InvalidBlockTag rejects @hidden, while doclint checks the tags anyway. -->
                <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/.* -Xep:AnnotateFormatMethod:OFF -Xep:DoNotCallSuggester:OFF -Xep:EnumOrdinal:OFF -Xep:AvoidCommonTypeNames:OFF -Xep:ArrayRecordComponent:OFF -Xep:InvalidBlockTag:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:ExcludedFieldAnnotations=picocli.CommandLine.Spec,picocli.CommandLine.Mixin,picocli.CommandLine.Option,picocli.CommandLine.Parameters,picocli.CommandLine.ParentCommand</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <!-- Tests are held to what is certainly wrong: their style and their nulls show when they run. -->
                  <compilerArgs combine.self="override">
                    <arg>-Xlint:all,-requires-automatic,-requires-transitive-automatic,-exports,-missing-explicit-ctor,-processing</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <arg>-Xplugin:ErrorProne -XepDisableAllWarnings -Xep:NullAway:OFF -XepOpt:NullAway:OnlyNullMarked=true</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id>
                <phase>verify</phase>
                <goals><goal>javadoc-no-fork</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-checkstyle-plugin</artifactId>
            <version>3.6.0</version>
            <dependencies>
              <dependency><groupId>com.puppycrawl.tools</groupId><artifactId>checkstyle</artifactId><version>${checkstyle.version}</version></dependency>
            </dependencies>
            <executions>
              <execution>
                <id>comments</id>
                <phase>verify</phase>
                <goals><goal>check</goal></goals>
                <configuration>
                  <!-- Its grammar does not know annotated modules. Internal packages are no API. -->
                  <excludes>**/module-info.java,**/internal/**</excludes>
                  <violationSeverity>warning</violationSeverity>
                  <logViolationsToConsole>true</logViolationsToConsole>
                  <!-- Every public type, method and constant of the API has Javadoc; what an @Override inherits counts. -->
                  <checkstyleRules>
                    <module name="Checker">
                      <module name="TreeWalker">
                        <module name="MissingJavadocType"><property name="scope" value="protected"/></module>
                        <module name="MissingJavadocMethod"><property name="scope" value="protected"/></module>
                        <module name="JavadocVariable"><property name="accessModifiers" value="public, protected"/></module>
                        <module name="MissingJavadocPackage"/>
                      </module>
                    </module>
                  </checkstyleRules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>format</id>
                <phase>verify</phase>
                <goals><goal>check</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
