<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.pekkoraft</groupId>
  <artifactId>pekko-raft_2.13</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <name>Pekko Raft</name>
  <description>Strong consistency for Apache Pekko applications without an external database.</description>
  <inceptionYear>2026</inceptionYear>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The main class for `mvn exec:java`; override it with -Dexec.mainClass=... -->
    <exec.mainClass>io.pekkoraft.cli.Main</exec.mainClass>
    <scala.binary.version>2.13</scala.binary.version>

    <pekko.version>1.7.0</pekko.version>
    <netty.version>4.2.21.Final</netty.version>
    <pekko-http.version>1.3.0</pekko-http.version>
    <pekko-persistence-jdbc.version>1.1.1</pekko-persistence-jdbc.version>
    <pekko-projection.version>1.0.0</pekko-projection.version>
    <postgresql.version>42.7.13</postgresql.version>
    <jspecify.version>1.0.1</jspecify.version>
    <logback.version>1.5.18</logback.version>
    <pcollections.version>4.0.2</pcollections.version>
    <rocksdb.version>11.8.1</rocksdb.version>
    <picocli.version>4.7.7</picocli.version>
    <micrometer.version>1.16.8</micrometer.version>
    <pekko-management.version>1.1.1</pekko-management.version>

    <sim.soak>false</sim.soak>
    <!-- Most tests are so short that the optimizing compiler would take longer than it saves. -->
    <tests.compiler>-XX:TieredStopAtLevel=1</tests.compiler>
    <junit.version>5.13.4</junit.version>
    <assertj.version>3.27.4</assertj.version>
    <archunit.version>1.4.1</archunit.version>
    <selenium.version>4.39.0</selenium.version>
    <snakeyaml.version>2.4</snakeyaml.version>
    <h2.version>2.3.232</h2.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-bom_${scala.binary.version}</artifactId>
        <version>${pekko.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <!-- The JDBC journal of the tests depends on an older version than that of Pekko's scala-library. -->
        <groupId>org.scala-lang</groupId>
        <artifactId>scala-reflect</artifactId>
        <version>2.13.18</version>
      </dependency>
      <dependency>
        <!-- Pekko Management depends on an older version, and Pekko HTTP fails to start with different versions. -->
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-http-spray-json_${scala.binary.version}</artifactId>
        <version>${pekko-http.version}</version>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Dependencies of the library. -->
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-actor-typed_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-serialization-jackson_${scala.binary.version}</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>${jspecify.version}</version>
    </dependency>

    <!-- Dependencies of optional features. Applications add them: see docs/guide/getting-started.md. -->
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-remote_${scala.binary.version}</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
      <version>${netty.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <version>${netty.version}</version>
      <classifier>linux-x86_64</classifier>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Reads the PEM files of certificates and keys. -->
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-pki_${scala.binary.version}</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-cluster-sharding-typed_${scala.binary.version}</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Stores the events of entities. -->
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <version>${rocksdb.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.pcollections</groupId>
      <artifactId>pcollections</artifactId>
      <version>${pcollections.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-http_${scala.binary.version}</artifactId>
      <version>${pekko-http.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <version>${micrometer.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <version>${micrometer.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- For the command `migrate`. -->
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <version>${postgresql.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <version>${picocli.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <version>${logback.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Entities use its handlers, effects and adapters. -->
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-typed_${scala.binary.version}</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-query_${scala.binary.version}</artifactId>
      <optional>true</optional>
    </dependency>

    <!-- Tests. -->
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-jdbc_${scala.binary.version}</artifactId>
      <version>${pekko-persistence-jdbc.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <version>${h2.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <version>${assertj.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <version>${archunit.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-actor-testkit-typed_${scala.binary.version}</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-testkit_${scala.binary.version}</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-projection-eventsourced_${scala.binary.version}</artifactId>
      <version>${pekko-projection.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-projection-jdbc_${scala.binary.version}</artifactId>
      <version>${pekko-projection.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-management_${scala.binary.version}</artifactId>
      <version>${pekko-management.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <version>${selenium.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-support</artifactId>
      <version>${selenium.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <version>${snakeyaml.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- mvn -Psoak verify -Dsim.minutes=M simulates random faults with new seeds. -->
      <id>soak</id>
      <properties>
        <test>ChaosTest#soak</test>
        <sim.soak>true</sim.soak>
        <tests.compiler>-XX:+TieredCompilation</tests.compiler>
      </properties>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.6.1</version>
        <executions>
          <execution>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[17,)</version></requireJavaVersion>
                <requireMavenVersion><version>[3.8,)</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.3.1</version>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.14.0</version>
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
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.5.3</version>
        <configuration>
          <!-- With only the C1 compiler, the code cache would have 48 MiB, which the tests fill. -->
          <argLine>-Xmx2g -XX:+UseSerialGC -XX:ReservedCodeCacheSize=240m ${tests.compiler}</argLine>
          <trimStackTrace>false</trimStackTrace>
          <systemPropertyVariables>
            <sim.soak>${sim.soak}</sim.soak>
            <!-- Timeouts for expected messages. They are long because a busy machine may be slow. -->
            <pekko.actor.testkit.typed.single-expect-default>15s</pekko.actor.testkit.typed.single-expect-default>
            <pekko.actor.testkit.typed.filter-leeway>15s</pekko.actor.testkit.typed.filter-leeway>
            <pekko.actor.testkit.typed.system-shutdown-default>60s</pekko.actor.testkit.typed.system-shutdown-default>
            <!-- Each fork has its own data directory, because tests in several forks may use the same group names. -->
            <pekko-raft.journal.dir>target/data-${surefire.forkNumber}</pekko-raft.journal.dir>
          </systemPropertyVariables>
          <!-- Tests selected with -Dtest=... may belong to one execution only. -->
          <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
          <forkCount>2</forkCount>
          <!-- Runs the longest tests early, so that all forks end at about the same time. -->
          <runOrder>alphabetical</runOrder>
        </configuration>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <excludedGroups>simulated,packaged</excludedGroups>
              <!-- More forks than cores, because these tests also wait for timeouts and other processes. -->
              <forkCount>4</forkCount>
            </configuration>
          </execution>
          <execution>
            <!-- Simulations run in virtual time and use one core each. -->
            <id>simulated</id>
            <phase>test</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <groups>simulated</groups>
            </configuration>
          </execution>
          <execution>
            <!-- Tests of target/pekko-raft.jar, which the phase package creates. -->
            <id>packaged</id>
            <phase>integration-test</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <groups>packaged</groups>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.4.2</version>
        <configuration>
          <!-- Otherwise the jar of the previous build would be used, from which the shade plugin has removed classes. -->
          <forceCreation>true</forceCreation>
        </configuration>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <excludes>
                <exclude>io/pekkoraft/testkit/**</exclude>
                <exclude>simulation.conf</exclude>
              </excludes>
            </configuration>
          </execution>
          <execution>
            <!-- The simulator, with which applications test their state machines. -->
            <id>testkit</id>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classifier>testkit</classifier>
              <includes>
                <include>io/pekkoraft/testkit/**</include>
                <include>simulation.conf</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <!-- The executable target/pekko-raft.jar. -->
            <id>application</id>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <outputFile>${project.build.directory}/pekko-raft.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>reference.conf</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>version.conf</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <projectName>Pekko Raft</projectName>
                  <addHeader>false</addHeader>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource>
                  <file>LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.pekkoraft.cli.Main</mainClass>
                  <manifestEntries>
                    <Implementation-Title>Pekko Raft</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Multi-Release>true</Multi-Release>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
          <execution>
            <!-- The library's artifact, without the demos, the command line and their settings. -->
            <id>library</id>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes><include>${project.groupId}:${project.artifactId}</include></includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>${project.groupId}:${project.artifactId}</artifact>
                  <excludes>
                    <exclude>io/pekkoraft/cli/**</exclude>
                    <exclude>io/pekkoraft/demo/**</exclude>
                    <exclude>application.conf</exclude>
                    <exclude>logback.xml</exclude>
                    <exclude>ticket-office*.conf</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.5.1</version>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>2.44.5</version>
        <configuration>
          <java>
            <googleJavaFormat>
              <version>1.28.0</version>
              <reflowLongStrings>true</reflowLongStrings>
            </googleJavaFormat>
            <formatAnnotations/>
          </java>
        </configuration>
        <executions>
          <!-- Checks the format in the last phase, so that it does not delay `mvn install -DskipTests`. `mvn spotless:apply` formats the code. -->
          <execution>
            <goals><goal>check</goal></goals>
            <phase>verify</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
