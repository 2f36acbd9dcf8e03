<?xml version="1.0" encoding="UTF-8"?>
<!-- The benchmarks: a build of its own, which uses the installed library. See README.md. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.pekkoraft.bench</groupId>
  <artifactId>bench</artifactId>
  <version>0.4.0</version>
  <packaging>pom</packaging>
  <name>Pekko Raft benchmarks</name>

  <modules>
    <module>harness</module>
    <!-- One module for each system, so that their dependencies do not meet. -->
    <module>plain-group</module>
    <module>sofajraft</module>
    <module>jgroups-raft</module>
    <module>microraft</module>
    <module>ratis</module>
    <module>etcd</module>
    <module>aeron</module>
    <!-- The benchmarks of the journal, and the programs that set up their own groups. -->
    <module>pekko-raft</module>
    <!-- JMH benchmarks of single rules and formats. -->
    <module>micro</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>

    <pekko-raft.version>0.4.0</pekko-raft.version>
    <pekko.version>1.7.0</pekko.version>
    <pekko-projection.version>1.0.0</pekko-projection.version>
    <pcollections.version>6.0.0</pcollections.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <sofajraft.version>1.4.1</sofajraft.version>
    <jgroups-raft.version>1.1.6.Final</jgroups-raft.version>
    <microraft.version>0.9</microraft.version>
    <ratis.version>3.3.0</ratis.version>
    <aeron.version>1.51.0</aeron.version>
    <jetcd.version>0.8.7</jetcd.version>

    <!-- The version that Pekko uses, so that all systems serialize with the same code. -->
    <jackson.version>2.21.6</jackson.version>
    <jspecify.version>1.0.1</jspecify.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jfreechart.version>1.5.6</jfreechart.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>
    <jmh.version>1.37</jmh.version>
    <junit.version>5.14.5</junit.version>
    <assertj.version>3.27.7</assertj.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>${project.groupId}</groupId>
        <artifactId>harness</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.pekkoraft</groupId>
        <artifactId>pekko-raft_2.13</artifactId>
        <version>${pekko-raft.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-simple</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>-Xlint:all,-serial,-processing</arg>
            <arg>-Werror</arg>
            <arg>-parameters</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <!-- With this file, `run` starts each system with the dependencies of its own module. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.6.1</version>
        <executions>
          <execution>
            <id>classpath</id>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/classpath.txt</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <googleJavaFormat>
              <version>2.0.0</version>
              <reflowLongStrings>true</reflowLongStrings>
            </googleJavaFormat>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
