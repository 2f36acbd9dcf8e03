package io.pekkoraft.tool.migration;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.pekko.Done;

/** Runs statements, on as many connections as there are concurrent callers. Thread-safe. */
public final class JdbcDatabase implements AutoCloseable {
  /** The driver logs a URL that it can't parse, with its password. The field keeps the level. */
  private static final Logger DRIVER_LOG = Logger.getLogger("org.postgresql");

  private final String url;
  private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

  interface SqlFunction<A, R> {
    R apply(A argument) throws SQLException;
  }

  interface RowVisitor {
    void visit(ResultSet row) throws SQLException;
  }

  public JdbcDatabase(String url) {
    this.url = url;
    DRIVER_LOG.setLevel(Level.OFF);
  }

  <T> List<T> query(String sql, SqlFunction<ResultSet, T> readRow, Object... parameters) {
    return withConnection(
        connection -> {
          try (var statement = connection.prepareStatement(sql)) {
            bind(statement, List.of(parameters));
            var values = new ArrayList<T>();
            for (var rows = statement.executeQuery(); rows.next(); ) {
              values.add(readRow.apply(rows));
            }
            return values;
          }
        });
  }

  /** Reads a result of any size, and holds only {@code fetchRows} of it in memory. */
  void stream(String sql, int fetchRows, RowVisitor visitor, Object... parameters) {
    withConnection(
        connection -> {
          connection.setAutoCommit(false); // Otherwise PostgreSQL's driver fetches all rows.
          try (var statement = connection.prepareStatement(sql)) {
            statement.setFetchSize(fetchRows);
            bind(statement, List.of(parameters));
            for (var rows = statement.executeQuery(); rows.next(); ) {
              visitor.visit(rows);
            }
          }
          connection.setAutoCommit(true);
          return Done.done();
        });
  }

  /** The qualified names of the tables in all schemas that have a column. */
  Set<String> tablesWith(String column) {
    return withConnection(
        connection -> {
          var tables = new TreeSet<String>();
          try (var rows = connection.getMetaData().getColumns(null, null, "%", column)) {
            while (rows.next()) {
              var schema =
                  Objects.requireNonNullElse(
                      rows.getString("TABLE_SCHEM"), rows.getString("TABLE_CAT"));
              tables.add(schema + "." + rows.getString("TABLE_NAME"));
            }
          }
          return tables;
        });
  }

  /** The width of each of the columns, which for text is in characters. */
  Map<String, Integer> widths(String table, List<String> columns) {
    return withConnection(
        connection -> {
          try (var statement = connection.createStatement()) {
            var metadata =
                statement
                    .executeQuery(
                        "SELECT " + String.join(", ", columns) + " FROM " + table + " LIMIT 0")
                    .getMetaData();
            var widths = new HashMap<String, Integer>();
            for (var i = 0; i < columns.size(); i++) {
              widths.put(columns.get(i), metadata.getPrecision(i + 1));
            }
            return widths;
          } catch (SQLException e) {
            throw new SQLException(
                e.getMessage()
                    + "\nThe table "
                    + table
                    + " must have the schema of pekko-persistence-jdbc 1.1, even if the application"
                    + " does not use it. Create it, or give its name: see --help.",
                e);
          }
        });
  }

  /** Executes each statement with each of its lists of parameters, all in one transaction. */
  void update(Map<String, List<List<?>>> batches) {
    withConnection(
        connection -> {
          connection.setAutoCommit(false);
          for (var batch : batches.entrySet()) {
            try (var statement = connection.prepareStatement(batch.getKey())) {
              for (var parameters : batch.getValue()) {
                bind(statement, parameters);
                statement.addBatch();
              }
              statement.executeBatch();
            }
          }
          connection.commit();
          connection.setAutoCommit(true);
          return Done.done();
        });
  }

  private static void bind(PreparedStatement statement, List<?> parameters) throws SQLException {
    for (var i = 0; i < parameters.size(); i++) {
      statement.setObject(i + 1, parameters.get(i));
    }
  }

  private <R> R withConnection(SqlFunction<Connection, R> work) {
    try {
      var reused = idle.poll();
      var connection = reused == null ? connect() : reused;
      try {
        var result = work.apply(connection);
        idle.add(connection);
        return result;
      } catch (SQLException | RuntimeException e) {
        connection.close(); // Also rolls back.
        throw e;
      }
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /** Compiling a statement would take PostgreSQL longer than running it. */
  private Connection connect() throws SQLException {
    var connection = DriverManager.getConnection(url);
    try (var statement = connection.createStatement()) {
      statement.execute("SET jit = off");
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** The message leaves out the URL, which may have a password, and the values of a batch. */
  private IllegalStateException failure(SQLException e) {
    var message = Objects.requireNonNullElse(e.getNextException(), e).getMessage();
    return new IllegalStateException(
        "A request to the database has failed: " + String.valueOf(message).replace(url, "the URL"),
        e);
  }

  @Override
  public void close() {
    try {
      for (var connection : idle) {
        connection.close();
      }
    } catch (SQLException e) {
      throw failure(e);
    }
  }
}
