package io.pekkoraft;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A PostgreSQL server of the test's own, without a password. */
public final class Postgres implements AutoCloseable {
  private static final File VERSIONS = new File("/usr/lib/postgresql");

  /** PostgreSQL refuses to run as root. */
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final Path programs = findPrograms();
  private final int port = FreePorts.next();
  private final Path directory = Files.createTempDirectory("postgres");
  private final Thread atExit = new Thread(this::stop);

  private final String host;

  private Postgres(String host) throws IOException {
    this.host = host;
  }

  /**
   * Starts a server with an empty database. Skips the test if PostgreSQL is missing, except in CI.
   */
  public static Postgres start() throws IOException {
    return start("127.0.0.1");
  }

  /** Starts a server that trusts the subnet of {@code host}, which must be a test's own network. */
  public static Postgres start(String host) throws IOException {
    var server = new Postgres(host);
    if (IS_ROOT) {
      Files.setOwner(
          server.directory,
          server
              .directory
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByName("postgres"));
    }
    server.run(
        "initdb",
        "--username=postgres",
        "--auth=trust",
        "--encoding=UTF8",
        "--no-locale",
        "--no-sync");
    Files.writeString(server.directory.resolve("data/pg_hba.conf"), "host all all samenet trust\n");
    server.run("pg_ctl", "start", "-o", "-h " + host + " -k '' -F -p " + server.port);
    Runtime.getRuntime().addShutdownHook(server.atExit);
    return server;
  }

  private static Path findPrograms() {
    return Stream.ofNullable(VERSIONS.listFiles())
        .flatMap(Stream::of)
        .map(version -> version.toPath().resolve("bin"))
        .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
        .findFirst()
        .orElseGet(() -> Programs.require("postgresql", "initdb").getParent());
  }

  /** The JDBC URL, which includes the user. */
  public String url() {
    return "jdbc:postgresql://" + host + ":" + port + "/postgres?user=postgres";
  }

  public Connection connect() throws SQLException {
    return DriverManager.getConnection(url());
  }

  /** Executes statements that are separated by semicolons, each in its own transaction. */
  public void execute(String script) throws SQLException {
    try (var connection = connect();
        var statement = connection.createStatement()) {
      for (var sql : script.split(";")) {
        statement.execute(sql);
      }
    }
  }

  /** The rows of a query with two columns, as text. */
  public Map<String, String> pairs(String query) throws SQLException {
    try (var connection = connect();
        var rows = connection.createStatement().executeQuery(query)) {
      var pairs = new TreeMap<String, String>();
      while (rows.next()) {
        pairs.put(rows.getString(1), rows.getString(2));
      }
      return pairs;
    }
  }

  /**
   * Creates the tables of pekko-persistence-jdbc, and returns settings that make it the default
   * plugins.
   */
  public Config jdbcPlugins() throws IOException, SQLException {
    try (var schema =
        Postgres.class.getResourceAsStream("/schema/postgres/postgres-create-schema.sql")) {
      execute(new String(schema.readAllBytes(), StandardCharsets.UTF_8));
    }
    return ConfigFactory.parseString(
        """
        pekko.persistence.journal.plugin = jdbc-journal
        pekko.persistence.snapshot-store.plugin = jdbc-snapshot-store
        pekko.persistence.state.plugin = jdbc-durable-state-store
        jdbc-journal.use-shared-db = slick
        jdbc-snapshot-store.use-shared-db = slick
        jdbc-read-journal.use-shared-db = slick
        jdbc-durable-state-store.use-shared-db = slick
        pekko-persistence-jdbc.shared-databases.slick {
          profile = "slick.jdbc.PostgresProfile$"
          db { url = "%s", numThreads = 4, maxConnections = 4, minConnections = 1 }
        }
        """
            .formatted(url()));
  }

  private void run(String program, String... arguments) throws IOException {
    var command =
        new ArrayList<String>(
            IS_ROOT
                ? List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups")
                : List.of());
    command.addAll(List.of(programs.resolve(program).toString(), "-D", "data"));
    command.addAll(List.of(arguments));
    var log = directory.resolve("log");
    var process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(command + " has failed: " + Files.readString(log));
    }
  }

  private void stop() {
    try {
      run("pg_ctl", "stop", "--mode=immediate");
      try (var files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    stop();
  }
}
