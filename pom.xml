<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
    child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.pekkoraft</groupId>
  <artifactId>pekko-raft-parent</artifactId>
  <version>0.4.0</version>
  <packaging>pom</packaging>
  <name>Pekko Raft</name>
  <description>Raft for Apache Pekko, and a replicated journal that is built on it.</description>
  <!-- A placeholder: the project has no public repository yet. The other addresses follow from this one. -->
  <url>https://repository.invalid/pekko-raft</url>
  <inceptionYear>2026</inceptionYear>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The Pekko Raft maintainers</name>
      <url>${project.url}</url>
    </developer>
  </developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false">
    <url>${project.url}</url>
    <connection>scm:git:${project.url}.git</connection>
    <developerConnection>scm:git:${project.url}.git</developerConnection>
    <tag>v${project.version}</tag>
  </scm>

  <modules>
    <module>library</module> <!-- Its sources are in src. -->
    <module>cluster</module>
    <module>journal</module>
    <module>cli</module>
    <module>all</module>
  </modules>

  <properties>
    <root>${maven.multiModuleProjectDirectory}</root>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The time of all entries in the jars, so that two builds of a commit give the same bytes. -->
    <project.build.outputTimestamp>2027-01-09T00:00:00Z</project.build.outputTimestamp>
    <!-- The scope of Pekko and of the dependencies of optional features. The application brings them, in its own versions. -->
    <application.scope>provided</application.scope>

    <pekko.version>1.7.0</pekko.version>
    <pekko-http.version>1.4.2</pekko-http.version>
    <pekko-management.version>1.2.1</pekko-management.version>
    <pekko-projection.version>1.0.0</pekko-projection.version>
    <pekko-persistence-jdbc.version>1.1.1</pekko-persistence-jdbc.version>
    <!-- The older line, so that the library does not lift an application's. It also runs on the newer one. -->
    <netty.version>4.1.142.Final</netty.version>
    <micrometer.version>1.18.1</micrometer.version>
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <postgresql.version>42.7.15</postgresql.version>

    <maven.test.skip>false</maven.test.skip>
    <tests.compile-only>false</tests.compile-only> <!-- Unlike -DskipTests, this still compiles the tests. -->
    <tests.full>false</tests.full>
    <tests.short>false</tests.short>
    <!-- The tags that no execution runs, and those that have executions of their own. -->
    <tests.excluded>full</tests.excluded>
    <tests.apart>processes,packaged,lincheck</tests.apart>
    <tests.apart.skip>true</tests.apart.skip>
    <sim.skip>true</sim.skip>
    <!-- More forks than cores, because the tests also wait for timeouts and other processes. -->
    <tests.forks>3</tests.forks>
    <!-- What the tests print goes to target/test-logs, and to the console only for a failed test. See TestOutput. -->
    <tests.quiet>true</tests.quiet>
    <!-- Most tests are so short that the optimizing compiler would take longer than it saves. -->
    <tests.compiler>-XX:TieredStopAtLevel=1</tests.compiler>
    <!-- A test fails after this time; 0 for no limit. See DefaultTimeout. -->
    <tests.timeout-minutes>10</tests.timeout-minutes>
    <!-- The option for JaCoCo's agent, which only the search sets. -->
    <tests.agent/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-bom_2.13</artifactId>
        <version>${pekko.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Pekko Management and the JDBC plugin depend on older versions, which must not mix with the others. -->
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http-spray-json_2.13</artifactId><version>${pekko-http.version}</version></dependency>
      <dependency><groupId>org.scala-lang</groupId><artifactId>scala-reflect</artifactId><version>2.13.18</version></dependency>
      <dependency>
        <!-- Cluster Sharding brings a version of ASM that cannot read the class files of Java 25. Lincheck would then find no race. -->
        <groupId>org.ow2.asm</groupId>
        <artifactId>asm-bom</artifactId>
        <version>9.11.1</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_2.13</artifactId><scope>${application.scope}</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-remote_2.13</artifactId><scope>${application.scope}</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-coordination_2.13</artifactId><scope>${application.scope}</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_2.13</artifactId><scope>${application.scope}</scope></dependency>
    <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId><version>6.0.0</version><scope>${application.scope}</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>1.87</version><scope>${application.scope}</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>1.6.10</version><scope>${application.scope}</scope></dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <version>${netty.version}</version>
      <classifier>linux-x86_64</classifier>
      <scope>${application.scope}</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>${project.build.sourceDirectory}/../resources</directory></resource>
      <resource>
        <directory>${root}</directory>
        <targetPath>META-INF</targetPath>
        <includes><include>LICENSE</include><include>THIRD-PARTY.md</include></includes>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version></plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
          <!-- A goal on the command line runs in every module. -->
          <configuration><skip>true</skip><executable>java</executable></configuration>
        </plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <excludePackageNames>io.pekkoraft.internal:io.pekkoraft.internal.*:io.pekkoraft.tool:io.pekkoraft.tool.*</excludePackageNames>
            <doclint>all,-missing</doclint>
            <!-- Uses the class path although the jar has a module name, because some Scala jars are not valid modules. -->
            <legacyMode>true</legacyMode>
            <bottom>Apache License 2.0</bottom>
            <notimestamp>true</notimestamp>
            <quiet>true</quiet>
            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- "serial" would report lambdas in packages whose name contains "internal". -->
              <arg>-Xlint:all,-serial</arg>
              <!-- A link in a comment must lead to something that exists. -->
              <arg>-Xdoclint:reference/private</arg>
              <arg>-Werror</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <workingDirectory>${root}</workingDirectory>
            <skipTests>${tests.compile-only}</skipTests>
            <!-- Pekko 2 needs the first option. Each mutant has its own copy of many classes, and adds about 2 MiB to the code cache. A full cache turns the compiler off. The other options save about 15 % of the time. -->
            <argLine>--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -Xms1g -Xmx2g -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=1800m -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote ${tests.compiler} @{tests.agent}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <!-- Surefire would print two lines for each class. TestOutput shows failures and progress. -->
            <statelessTestsetInfoReporter><disable>${tests.quiet}</disable></statelessTestsetInfoReporter>
            <systemPropertiesFile>${root}/src/test/system.properties</systemPropertiesFile>
            <systemPropertyVariables>
              <tests.full>${tests.full}</tests.full>
              <tests.short>${tests.short}</tests.short>
              <tests.quiet>${tests.quiet}</tests.quiet>
              <tests.timeout-minutes>${tests.timeout-minutes}</tests.timeout-minutes>
              <!-- Each fork has its own data directory, because tests in several forks may use the same group names. -->
              <pekko-raft.data-dir>target/data-${surefire.forkNumber}</pekko-raft.data-dir>
            </systemPropertyVariables>
            <!-- Tests selected with -Dtest=... may belong to one module or execution only. -->
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <excludedGroups>${tests.excluded}</excludedGroups>
            <forkCount>2</forkCount>
            <!-- Runs the longest tests early, so that all forks end at about the same time. -->
            <runOrder>alphabetical</runOrder>
          </configuration>
          <executions>
            <execution>
              <id>default-test</id>
              <configuration>
                <excludedGroups>${tests.apart},${tests.excluded}</excludedGroups>
                <forkCount>${tests.forks}</forkCount>
              </configuration>
            </execution>
            <execution>
              <!-- Simulations run in virtual time and use one core each. -->
              <id>simulated</id>
              <phase>test</phase>
              <goals><goal>test</goal></goals>
              <configuration>
                <groups>simulated</groups>
                <skip>${sim.skip}</skip>
              </configuration>
            </execution>
            <execution>
              <!-- Lincheck attaches an agent that rewrites classes, also those of the JDK, so no other test may share its JVM. -->
              <id>lincheck</id>
              <phase>test</phase>
              <goals><goal>test</goal></goals>
              <configuration>
                <groups>lincheck</groups>
                <skip>${tests.apart.skip}</skip>
                <forkCount>1</forkCount>
                <includes><include>**/*LincheckTest.java</include></includes>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive><manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest></archive>
          </configuration>
          <executions>
            <execution>
              <!-- For the tests of the higher modules. Maven resolves this jar even with -Dmaven.test.skip. -->
              <id>fixtures</id>
              <goals><goal>test-jar</goal></goals>
              <configuration><skip>${skipTests}</skip></configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <inherited>false</inherited>
        <configuration>
          <rules>
            <requireJavaVersion><version>[25,)</version></requireJavaVersion>
            <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
          </rules>
        </configuration>
        <executions><execution><goals><goal>enforce</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.5.0</version>
        <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <!-- mvn spotless:apply formats all modules. -->
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <java>
            <includes>
              <include>src/*/java/**/*.java</include>
              <include>cluster/src/*/java/**/*.java</include>
              <include>journal/src/*/java/**/*.java</include>
              <include>cli/src/*/java/**/*.java</include>
            </includes>
            <googleJavaFormat><version>2.0.0</version><reflowLongStrings>true</reflowLongStrings></googleJavaFormat>
            <formatAnnotations/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What only the tests need, here and in each module. -DskipTests turns the profile off, and so saves the downloads. -->
      <id>tests</id>
      <activation><property><name>skipTests</name><value>!true</value></property></activation>
      <dependencies>
        <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>5.14.5</version><scope>test</scope></dependency>
        <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><version>1.14.5</version><scope>test</scope></dependency>
        <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version><scope>test</scope></dependency>
        <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_2.13</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-testkit_2.13</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-jdbc_2.13</artifactId><version>${pekko-persistence-jdbc.version}</version><scope>test</scope></dependency>
        <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.6.260</version><scope>test</scope></dependency>
        <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-context</artifactId><version>1.69.1</version><scope>test</scope></dependency>
        <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><version>3.7</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Without their dependencies, the tests can't be compiled either. -->
      <id>no-tests</id>
      <activation><property><name>skipTests</name><value>true</value></property></activation>
      <properties><maven.test.skip>true</maven.test.skip></properties>
    </profile>
    <profile>
      <!-- mvn -Pdemo -DskipTests compiles the modules and starts the ticket office. See cli/pom.xml. -->
      <id>demo</id>
      <build><defaultGoal>compile exec:exec</defaultGoal></build>
    </profile>
    <profile>
      <!-- mvn -Pfull verify adds the slower tests: mutants, Lincheck, processes, the browser, more seeds and the test of the jars. -->
      <id>full</id>
      <properties>
        <tests.full>true</tests.full>
        <tests.excluded>nothing</tests.excluded>
        <tests.apart>simulated,processes,packaged,lincheck</tests.apart>
        <tests.apart.skip>${maven.test.skip}</tests.apart.skip>
        <sim.skip>${maven.test.skip}</sim.skip>
        <tests.forks>4</tests.forks>
      </properties>
    </profile>
    <profile>
      <!-- mvn -Pfull,short verify runs the short form of the full tier, as CI does. docs/internals/evidence.md says what it leaves out. -->
      <id>short</id>
      <properties>
        <tests.short>true</tests.short>
        <tests.excluded>long</tests.excluded>
      </properties>
    </profile>
    <profile>
      <!-- A test that -Dtest=... names runs whatever its tier, prints to the console, and has no timeout, because it may be a long run. -->
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <tests.quiet>false</tests.quiet>
        <tests.timeout-minutes>0</tests.timeout-minutes>
        <tests.excluded>nothing</tests.excluded>
        <tests.apart.skip>${maven.test.skip}</tests.apart.skip>
      </properties>
    </profile>
    <profile>
      <!-- mvn -Pdev test -Dtest=X compiles only the changed files, and not their callers. -->
      <id>dev</id>
      <properties>
        <!-- Despite its name, the plugin's default compiles all files after any change. -->
        <maven.compiler.useIncrementalCompilation>false</maven.compiler.useIncrementalCompilation>
      </properties>
    </profile>
    <profile>
      <!-- mvn -Psearch -Dsim.minutes=M runs all simulations with new seeds. See journal/pom.xml. -->
      <id>search</id>
      <properties>
        <test>SeedSearch</test>
        <tests.quiet>false</tests.quiet>
        <tests.timeout-minutes>0</tests.timeout-minutes>
        <tests.forks>1</tests.forks>
        <tests.compiler>-XX:+TieredCompilation</tests.compiler>
      </properties>
      <build><defaultGoal>test</defaultGoal></build>
    </profile>
    <profile>
      <!-- mvn -Prelease package adds the Javadoc and the bills of materials. verify signs all files. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions><execution><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <configuration>
              <outputFormat>json</outputFormat>
              <outputName>${project.build.finalName}-cyclonedx</outputName>
              <includeProvidedScope>false</includeProvidedScope>
            </configuration>
            <executions><execution><phase>package</phase><goals><goal>makeBom</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions><execution><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
