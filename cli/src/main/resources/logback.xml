<?xml version="1.0" encoding="UTF-8"?>
<!-- Logging of the demos and the command line. Logs go to the standard error, results to the standard output. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <!-- Replaces control characters, because messages and exceptions may contain data from other nodes and clients. -->
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} - %replace(%msg){'[\p{Cntrl}\u0080-\u009f]+', ' '}%n%replace(%ex){'[\p{Cntrl}\u0080-\u009f&amp;&amp;[^\n\t]]', ' '}%nopex</pattern>
    </encoder>
  </appender>

  <!-- INFO includes each change of a role and each malformed request. -->
  <logger name="io.pekkoraft" level="${PEKKO_RAFT_LOG:-WARN}"/>
  <logger name="io.pekkoraft.audit" level="INFO"/>

  <!-- The command line prints why it cannot listen on a port. -->
  <logger name="org.apache.pekko.io.TcpListener" level="OFF"/>

  <!-- Warns of each table that `migrate` looks for and does not find. -->
  <logger name="org.mariadb.jdbc" level="OFF"/>

  <!-- These warn about each failed connection to an unreachable node. -->
  <logger name="org.apache.pekko.stream.Materializer" level="ERROR"/>
  <logger name="org.apache.pekko.remote.RemoteActorRefProvider" level="ERROR"/>

  <!-- Repeats a warning several times a second while the coordinator of the ticket office's shows is unreachable. -->
  <logger name="org.apache.pekko.cluster.sharding.ShardRegion" level="ERROR"/>

  <!-- These warn of a failed node, and name it by its address or its peers. The ticket office demo
       turns that off: its user has killed the node, and its page shows the failover. -->
  <logger name="io.pekkoraft.internal.core.raft.peer.RaftEventLog" level="${FAILOVER_LOG:-INHERITED}"/>
  <logger name="io.pekkoraft.internal.cluster.downing.DowningExtension" level="${FAILOVER_LOG:-INHERITED}"/>
  <logger name="org.apache.pekko.cluster.Cluster" level="${FAILOVER_LOG:-INHERITED}"/>
  <logger name="org.apache.pekko.remote.artery.Association" level="${FAILOVER_LOG:-INHERITED}"/>

  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
