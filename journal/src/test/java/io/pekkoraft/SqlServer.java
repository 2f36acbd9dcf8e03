package io.pekkoraft;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * An SQL database server that a test has started for its own use, such as {@link Postgres} or
 * {@code MariaDb}.
 */
public interface SqlServer extends AutoCloseable {
  /** The JDBC URL, which includes the user. */
  String url();

  /** The name of Slick's profile. */
  String dialect();

  @Override
  void close();

  default Connection connect() throws SQLException {
    return DriverManager.getConnection(url());
  }

  /** Executes statements that are separated by semicolons, each in its own transaction. */
  default void execute(String script) throws SQLException {
    try (var connection = connect();
        var statement = connection.createStatement()) {
      for (var sql : script.strip().split(";")) {
        statement.execute(sql);
      }
    }
  }

  /** The rows of a query with two columns, as text. */
  default Map<String, String> pairs(String query) throws SQLException {
    try (var connection = connect();
        var rows = connection.createStatement().executeQuery(query)) {
      var pairs = new TreeMap<String, String>();
      while (rows.next()) {
        pairs.put(rows.getString(1), rows.getString(2));
      }
      return pairs;
    }
  }

  /** Like {@link #jdbcPlugins(boolean)}, with the current schema. */
  default Config jdbcPlugins() throws IOException, SQLException {
    return jdbcPlugins(/* isLegacy= */ false);
  }

  /**
   * Creates the tables of pekko-persistence-jdbc, and returns settings that make it the default
   * plugins.
   */
  default Config jdbcPlugins(boolean isLegacy) throws IOException, SQLException {
    var script =
        "/schema/%1$s/%1$s-create-schema%2$s.sql"
            .formatted(dialect().toLowerCase(Locale.ROOT), isLegacy ? "-legacy" : "");
    try (var schema = SqlServer.class.getResourceAsStream(script)) {
      execute(new String(schema.readAllBytes(), StandardCharsets.UTF_8));
    }
    return ConfigFactory.parseString(jdbcSettings(isLegacy));
  }

  default String jdbcSettings(boolean isLegacy) {
    var legacy =
        """
        jdbc-journal.dao = org.apache.pekko.persistence.jdbc.journal.dao.legacy.ByteArrayJournalDao
        jdbc-snapshot-store.dao = org.apache.pekko.persistence.jdbc.snapshot.dao.legacy.ByteArraySnapshotDao
        jdbc-read-journal.dao = org.apache.pekko.persistence.jdbc.query.dao.legacy.ByteArrayReadJournalDao
        """;
    var plugins =
        """
        pekko.persistence.journal.plugin = jdbc-journal
        pekko.persistence.snapshot-store.plugin = jdbc-snapshot-store
        pekko.persistence.state.plugin = jdbc-durable-state-store
        jdbc-journal.use-shared-db = slick
        jdbc-snapshot-store.use-shared-db = slick
        jdbc-read-journal.use-shared-db = slick
        jdbc-durable-state-store.use-shared-db = slick
        pekko-persistence-jdbc.shared-databases.slick {
          profile = "slick.jdbc.%sProfile$"
          db { url = "%s", numThreads = 4, maxConnections = 4, minConnections = 1 }
        }
        """;
    return plugins.formatted(dialect(), url()) + (isLegacy ? legacy : "");
  }
}
