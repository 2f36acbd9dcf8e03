package io.pekkoraft;

import static io.pekkoraft.Futures.awaitValue;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Starts a Cassandra server for a test, with the default superuser. With {@code -Dcassandra.port},
 * the test instead uses a server that is already running on that port of this host, which saves the
 * startup time.
 */
public record Cassandra(int port, Optional<Process> process) implements AutoCloseable {
  private static final Path CACHE =
      Path.of(System.getProperty("user.home"), ".cache", "pekko-raft");
  private static final Path JARS = CACHE.resolve("cassandra-5.0.9");

  /** The Java runtime of the server, because Cassandra 5.0 supports only Java 11 and 17. */
  private static final Path JAVA = CACHE.resolve("java-17/bin/java");

  private static final String INSTALL_JAVA =
      "micromamba create -p " + CACHE.resolve("java-17") + " -c conda-forge openjdk=17";

  private static final String OPENED_PACKAGES =
      "java.io java.nio java.lang java.lang.reflect java.util java.util.concurrent"
          + " java.util.concurrent.atomic sun.nio.ch jdk.internal.misc jdk.internal.ref";

  /** The timeouts are long because a busy machine may be slow. */
  private static final String SETTINGS =
      """
      partitioner: org.apache.cassandra.dht.Murmur3Partitioner
      endpoint_snitch: SimpleSnitch
      commitlog_sync: periodic
      commitlog_sync_period: 10s
      authenticator: PasswordAuthenticator
      authorizer: CassandraAuthorizer
      num_tokens: 1
      auto_snapshot: false
      listen_address: 127.0.0.1
      rpc_address: 127.0.0.1
      native_transport_port: %s
      storage_port: %2$s
      seed_provider:
        - class_name: org.apache.cassandra.locator.SimpleSeedProvider
          parameters: [{seeds: "127.0.0.1:%2$s"}]
      batch_size_warn_threshold: 10MiB
      batch_size_fail_threshold: 10MiB
      request_timeout: 120s
      read_request_timeout: 120s
      range_request_timeout: 120s
      write_request_timeout: 120s
      native_transport_timeout: 120s
      """;

  /** Skips the test if Cassandra is not installed, except in CI. */
  public static Cassandra start(Path directory, String... jvmOptions) throws Exception {
    if (Integer.getInteger("cassandra.port") != null) {
      return new Cassandra(Integer.getInteger("cassandra.port"), Optional.empty());
    }
    var agent =
        Programs.requireFile(JARS.resolve("jamm-0.4.0.jar"), "mvn -f integration/cassandra");
    var port = FreePorts.next();
    var settings = directory.resolve("cassandra.yaml");
    Files.writeString(settings, SETTINGS.formatted(port, FreePorts.next()));
    var command =
        ChildJvm.command(
            "-Xms1g",
            "-Xmx1g",
            "-javaagent:" + agent,
            "-Djava.io.tmpdir=" + directory,
            "-Dlogback.configurationFile=" + writeLogSettings(directory),
            "-Dcassandra.config=" + settings.toUri(),
            "-Dcassandra.storagedir=" + directory,
            "-Dcassandra-foreground=yes",
            "-Dcassandra.skip_wait_for_gossip_to_settle=0",
            "-Dcassandra.ring_delay_ms=0",
            "-Dcassandra.superuser_setup_delay_ms=100",
            "-Dcassandra.auth_bcrypt_gensalt_log2_rounds=4",
            "-Dcassandra.unsafesystem=true",
            "-Dcassandra.test.flush_local_schema_changes=false",
            "-Dorg.apache.cassandra.disable_mbean_registration=true");
    command.set(0, Programs.requireFile(JAVA, INSTALL_JAVA).toString());
    for (var name : OPENED_PACKAGES.split(" ")) {
      command.add("--add-opens=java.base/" + name + "=ALL-UNNAMED");
    }
    command.addAll(List.of(jvmOptions));
    command.addAll(List.of("-cp", JARS + "/*", "org.apache.cassandra.service.CassandraDaemon"));
    var log = directory.resolve("log");
    var process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    var output =
        awaitValue(
            Duration.ofMinutes(10),
            () -> Files.readString(log),
            text ->
                text.contains("Startup complete") && text.contains("Created default superuser")
                    || !process.isAlive());
    if (!process.isAlive()) {
      throw new IllegalStateException("Cassandra has not started: " + output);
    }
    return new Cassandra(port, Optional.of(process));
  }

  private static Path writeLogSettings(Path directory) throws Exception {
    return Files.writeString(
        directory.resolve("logback.xml"),
        """
        <configuration>
          <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%msg%n</pattern></encoder>
          </appender>
          <logger name="org.apache.cassandra.service.CassandraDaemon" level="INFO"/>
          <logger name="org.apache.cassandra.auth" level="INFO"/>
          <root level="WARN"><appender-ref ref="out"/></root>
        </configuration>
        """);
  }

  /** The section {@code datastax-java-driver}, in HOCON. */
  public String driverSettings() {
    return """
    datastax-java-driver {
      basic.contact-points = ["127.0.0.1:%s"]
      basic.load-balancing-policy.local-datacenter = datacenter1
      basic.request.timeout = 120s
      advanced.connection { connect-timeout = 120s, init-query-timeout = 120s }
      advanced.auth-provider { class = PlainTextAuthProvider, username = cassandra, password = cassandra }
      advanced.heartbeat.timeout = 120s
      advanced.control-connection.timeout = 120s
      advanced.metadata.schema.enabled = off
      advanced.netty { io-group.shutdown.quiet-period = 0, admin-group.shutdown.quiet-period = 0 }
    }
    """
        .formatted(port);
  }

  public CqlSession connect() {
    return CqlSession.builder()
        .withConfigLoader(DriverConfigLoader.fromString(driverSettings()))
        .build();
  }

  @Override
  public void close() {
    process.ifPresent(server -> server.destroyForcibly().onExit().join());
  }
}
