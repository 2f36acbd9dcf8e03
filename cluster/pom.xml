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
  <artifactId>pekko-raft-cluster_2.13</artifactId>
  <name>Pekko Raft on a cluster</name>
  <description>Raft groups on a Pekko Cluster: placement, downing, status, HTTP, metrics and backups.</description>

  <dependencies>
    <dependency>
      <groupId>io.pekkoraft</groupId>
      <artifactId>pekko-raft-core_2.13</artifactId>
      <version>${project.version}</version>
    </dependency>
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
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <version>${micrometer.version}</version>
      <scope>${application.scope}</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-management_2.13</artifactId>
      <version>${pekko-management.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- For BootstrapDecider. Bootstrap's Pekko Discovery is older than our Pekko, which refuses to start with mixed versions. -->
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-management-cluster-bootstrap_2.13</artifactId>
      <version>${pekko-management.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>tests</id>
      <activation><property><name>skipTests</name><value>!true</value></property></activation>
      <dependencies>
        <dependency>
          <groupId>io.pekkoraft</groupId>
          <artifactId>pekko-raft-core_2.13</artifactId>
          <version>${project.version}</version>
          <classifier>testkit</classifier>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.pekkoraft</groupId>
          <artifactId>pekko-raft-core_2.13</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
