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
  <artifactId>pekko-raft-core_2.13</artifactId>
  <name>Pekko Raft library</name>
  <description>Raft for Apache Pekko: replicated state machines whose peers are typed actors.</description>

  <properties>
    <netty-4.2.version>4.2.22.Final</netty-4.2.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
      <version>${netty.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>1.0.1</version>
    </dependency>
  </dependencies>

  <build>
    <!-- The library's sources are at the top of the repository, whose own POM cannot build a jar because it has modules. -->
    <sourceDirectory>../src/main/java</sourceDirectory>
    <testSourceDirectory>../src/test/java</testSourceDirectory>
    <testResources>
      <testResource><directory>../src/test/resources</directory></testResource>
    </testResources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- SocketsTest also runs nodes on the Netty that an application may bring. -->
            <id>netty-4.2</id>
            <phase>process-test-resources</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <skip>${maven.test.skip}</skip>
              <outputDirectory>${root}/target/netty-4.2</outputDirectory>
              <stripVersion>true</stripVersion>
              <artifactItems>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-buffer</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-common</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-handler</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-resolver</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId><version>${netty-4.2.version}</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>${netty-4.2.version}</version><classifier>linux-x86_64</classifier></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-native-unix-common</artifactId><version>${netty-4.2.version}</version></artifactItem>
              </artifactItems>
            </configuration>
          </execution>
          <execution>
            <!-- The native transport that R2DBC 1.0 brings, which lacks functions that the current Netty calls. -->
            <id>netty-older-epoll</id>
            <phase>process-test-resources</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <skip>${maven.test.skip}</skip>
              <outputDirectory>${root}/target/netty-older-epoll</outputDirectory>
              <artifactItems>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId><version>4.1.112.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><version>4.1.112.Final</version><classifier>linux-x86_64</classifier></artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>default-jar</id>
            <configuration>
              <archive>
                <manifestEntries><Automatic-Module-Name>io.pekkoraft</Automatic-Module-Name></manifestEntries>
              </archive>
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
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
