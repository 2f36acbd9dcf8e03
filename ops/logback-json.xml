<?xml version="1.0" encoding="UTF-8"?>
<!--
  Writes each log event as one line of JSON to standard output, for Loki, Elasticsearch and others:

    java -Dlogback.configurationFile=ops/logback-json.xml ...

  Events of a peer have group, peer, role and term in "mdc".
-->
<configuration>
  <import class="ch.qos.logback.classic.encoder.JsonEncoder"/>
  <import class="ch.qos.logback.classic.AsyncAppender"/>
  <import class="ch.qos.logback.core.ConsoleAppender"/>

  <appender name="json" class="ConsoleAppender">
    <encoder class="JsonEncoder">
      <withFormattedMessage>true</withFormattedMessage>
      <withMessage>false</withMessage>
      <withArguments>false</withArguments>
      <withContext>false</withContext>
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
    </encoder>
  </appender>

  <!-- If the output is blocked, lines are dropped, so that logging never blocks a peer. -->
  <appender name="async" class="AsyncAppender">
    <neverBlock>true</neverBlock>
    <queueSize>4096</queueSize>
    <discardingThreshold>0</discardingThreshold>
    <appender-ref ref="json"/>
  </appender>

  <!-- INFO includes each change of a role and each snapshot. -->
  <logger name="io.pekkoraft" level="${PEKKO_RAFT_LOG:-INFO}"/>

  <logger name="io.pekkoraft.audit" level="INFO"/>
  <root level="WARN">
    <appender-ref ref="async"/>
  </root>
</configuration>
