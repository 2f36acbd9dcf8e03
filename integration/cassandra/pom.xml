<?xml version="1.0" encoding="UTF-8"?>
<!--
  Installs the Cassandra server for the tests of `migrate`: mvn -f integration/cassandra
  It builds nothing. The server's libraries must not mix with ours, so they are resolved here.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.pekkoraft</groupId>
  <artifactId>cassandra-for-tests</artifactId>
  <version>5.0.9</version>
  <packaging>pom</packaging>

  <dependencies>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>cassandra-all</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>

  <build>
    <defaultGoal>dependency:copy-dependencies</defaultGoal>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <outputDirectory>${user.home}/.cache/pekko-raft/cassandra-${project.version}</outputDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
