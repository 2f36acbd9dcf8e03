<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.pekkoraft</groupId>
    <artifactId>pekko-raft-parent</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>pekko-raft_2.13</artifactId>
  <name>Pekko Raft, all libraries</name>
  <description>One dependency for the Raft library, its cluster module and the replicated journal. It has no code of its own.</description>

  <dependencies>
    <dependency>
      <groupId>io.pekkoraft</groupId>
      <artifactId>pekko-raft-core_2.13</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.pekkoraft</groupId>
      <artifactId>pekko-raft-cluster_2.13</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- RocksDB has 101 MB, so only an application that turns on the journal adds it. -->
      <groupId>io.pekkoraft</groupId>
      <artifactId>pekko-raft-journal_2.13</artifactId>
      <version>${project.version}</version>
      <exclusions>
        <exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- A copy of the library's test kit. -->
            <id>testkit</id>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classesDirectory>${root}/library/target/classes</classesDirectory>
              <classifier>testkit</classifier>
              <archive>
                <manifestEntries><Automatic-Module-Name>io.pekkoraft.testkit</Automatic-Module-Name></manifestEntries>
              </archive>
              <includes>
                <include>io/pekkoraft/testkit/**</include>
                <include>simulation.conf</include>
                <include>META-INF/LICENSE</include>
              </includes>
            </configuration>
          </execution>
          <execution>
            <!-- Maven Central demands this jar even without classes. -->
            <id>javadoc</id>
            <goals><goal>jar</goal></goals>
            <configuration><classifier>javadoc</classifier></configuration>
          </execution>
          <execution>
            <id>fixtures</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- mvn verify -Dapi.baseline=JAR compares the public API with that jar. docs/operations/upgrades.md has the rules. -->
      <id>compatibility</id>
      <activation><property><name>api.baseline</name></property></activation>
      <!-- The comparison loads the supertypes of the public classes. -->
      <dependencies>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-cluster-sharding-typed_2.13</artifactId>
          <scope>${application.scope}</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-http_2.13</artifactId>
          <version>${pekko-http.version}</version>
          <scope>${application.scope}</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-projection-eventsourced_2.13</artifactId>
          <version>${pekko-projection.version}</version>
          <scope>${application.scope}</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>1.1.0</version>
            <configuration>
              <oldVersions>
                <configurationFile><path>${api.baseline}</path></configurationFile>
              </oldVersions>
              <newVersions>
                <configurationFile><path>${root}/library/target/pekko-raft-core_2.13-${project.version}.jar</path></configurationFile>
                <configurationFile><path>${root}/cluster/target/pekko-raft-cluster_2.13-${project.version}.jar</path></configurationFile>
                <configurationFile><path>${root}/journal/target/pekko-raft-journal_2.13-${project.version}.jar</path></configurationFile>
              </newVersions>
              <parameter>
                <onlyModified>true</onlyModified>
                <ignoreMissingOldVersion>false</ignoreMissingOldVersion>
                <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                <excludes>
                  <exclude>io.pekkoraft.internal</exclude>
                  <exclude>io.pekkoraft.admin</exclude>
                  <exclude>io.pekkoraft.protocol</exclude>
                  <exclude>io.pekkoraft.store</exclude>
                  <exclude>io.pekkoraft.tls</exclude>
                  <exclude>@org.apache.pekko.annotation.InternalApi</exclude>
                  <exclude>@org.apache.pekko.annotation.ApiMayChange</exclude>
                </excludes>
              </parameter>
            </configuration>
            <executions>
              <execution>
                <id>binary</id>
                <goals><goal>cmp</goal></goals>
              </execution>
              <execution>
                <!-- Finds new abstract methods in the types that applications implement. -->
                <id>source</id>
                <goals><goal>cmp</goal></goals>
                <configuration>
                  <parameter>
                    <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
                    <excludes combine.children="append">
                      <exclude>@org.apache.pekko.annotation.DoNotInherit</exclude>
                    </excludes>
                  </parameter>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
