package io.pekkoraft.demo;

import io.pekkoraft.internal.files.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import org.h2.tools.Server;
import org.slf4j.LoggerFactory;

/** The H2 database with the events of the {@linkplain PlainTicketOffice plain ticket office}. */
public final class TicketDatabase implements AutoCloseable {
  private static final String NAME = "tickets";
  private static final String USER = "sa";
  private static final String SCHEMA_SCRIPT = "classpath:schema/h2/h2-create-schema.sql";

  private final Connection connection;
  private final Optional<Server> server;
  private final String url;

  private TicketDatabase(Connection connection, Optional<Server> server, String url) {
    this.connection = connection;
    this.server = server;
    this.url = url;
  }

  /**
   * Opens the database for this process only, and creates it if it does not exist.
   *
   * @throws StartupException if the database can't be opened, for example because another process
   *     uses it
   */
  static TicketDatabase open(Path directory) throws StartupException {
    var url = "jdbc:h2:file:" + directory.toAbsolutePath().normalize().resolve(NAME);
    try {
      DataDirectory.create(directory);
      return new TicketDatabase(connectAndEnsureSchema(url), Optional.empty(), url);
    } catch (IOException | SQLException e) {
      throw new StartupException(
          "the database in "
              + directory
              + " can't be opened ("
              + e
              + "). If another process uses it, stop that process, or choose another directory with"
              + " --data.",
          e);
    }
  }

  /**
   * Opens the database and serves it to the processes on this machine.
   *
   * @param directory the directory of the database files; created if it does not exist
   * @param port the TCP port from 1 to 65535, or 0 for any free port
   * @throws StartupException if the database can't be opened, or the port is invalid or in use
   */
  public static TicketDatabase serve(Path directory, int port) throws StartupException {
    var database = open(directory);
    try {
      // Connections from other machines are rejected, and clients can't create databases.
      var server =
          Server.createTcpServer(
              "-tcpPort",
              Integer.toString(port),
              "-ifExists",
              "-baseDir",
              directory.toAbsolutePath().normalize().toString());
      server.start();
      var url = "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/./" + NAME;
      return new TicketDatabase(database.connection, Optional.of(server), url);
    } catch (SQLException | IllegalArgumentException e) { // The port is in use or invalid.
      database.close();
      throw new StartupException(
          "it can't listen on port "
              + port
              + " ("
              + e.getMessage()
              + "). Choose another port with --port.",
          e);
    }
  }

  private static Connection connectAndEnsureSchema(String url) throws SQLException {
    // DB_CLOSE_DELAY keeps the database open while no node is connected.
    var connection = DriverManager.getConnection(url + ";DB_CLOSE_DELAY=-1", USER, "");
    try (var tables = connection.getMetaData().getTables(null, null, "event_journal", null);
        var statement = connection.createStatement()) {
      if (!tables.next()) {
        statement.execute("RUNSCRIPT FROM '" + SCHEMA_SCRIPT + "'");
      }
    }
    return connection;
  }

  /**
   * Checks that the database at this JDBC URL accepts a connection.
   *
   * @throws StartupException if the database can't be reached
   */
  static void requireReachable(String url) throws StartupException {
    try (var connection = DriverManager.getConnection(url, USER, "")) {
      LoggerFactory.getLogger(TicketDatabase.class)
          .debug("Connected to the database: {}", connection);
    } catch (SQLException e) {
      throw new StartupException(
          "the database at --plain "
              + url
              + " can't be reached ("
              + e.getMessage()
              + "). Start one with `pekko-raft database`, which prints its URL.",
          e);
    }
  }

  /** The JDBC URL with which the nodes connect to the database. */
  public String url() {
    return url;
  }

  @Override
  public void close() {
    server.ifPresent(Server::stop);
    try (var closing = connection;
        var statement = closing.createStatement()) {
      statement.execute("SHUTDOWN");
    } catch (SQLException e) {
      LoggerFactory.getLogger(TicketDatabase.class)
          .debug("The database {} can't be shut down.", url, e);
    }
  }
}
