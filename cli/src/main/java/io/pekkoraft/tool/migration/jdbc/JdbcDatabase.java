package io.pekkoraft.tool.migration.jdbc;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Queue;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.apache.pekko.Done;
import org.postgresql.PGConnection;

/**
 * Runs the SQL statements of a migration from or to the tables of pekko-persistence-jdbc, on
 * PostgreSQL, MySQL or MariaDB. Idle connections are reused, and a new connection is opened when
 * all are busy. This class is thread-safe.
 */
public final class JdbcDatabase implements AutoCloseable {
  /**
   * The logger of the PostgreSQL driver. It is switched off, because the driver logs a URL that it
   * cannot parse, including the password. This field prevents the logger from being
   * garbage-collected, which would reset its level.
   */
  private static final Logger DRIVER_LOG = Logger.getLogger("org.postgresql");

  private static final String NO_DRIVER =
      "The driver for this URL is not included, because of its licence. Get"
          + " org.mariadb.jdbc:mariadb-java-client (for jdbc:mariadb:) or"
          + " com.mysql:mysql-connector-j (for jdbc:mysql:) from Maven Central, and pass its jar to"
          + " --driver.";

  /**
   * The SQLSTATE codes with which PostgreSQL and MySQL, respectively, report a table that does not
   * exist.
   */
  private static final Set<String> MISSING_TABLE = Set.of("42P01", "42S02");

  private final String url;
  private final Driver driver;
  private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

  interface SqlFunction<A, R> {
    R apply(A argument) throws SQLException;
  }

  interface RowVisitor {
    void visit(ResultSet row) throws SQLException;
  }

  /**
   * Loads the JDBC driver for the URL, without connecting to the database yet.
   *
   * @param drivers the class loader from which to load the driver
   * @throws IllegalStateException if the class loader has no driver for the URL
   */
  public JdbcDatabase(String url, ClassLoader drivers) {
    DRIVER_LOG.setLevel(Level.OFF);
    this.url = url;
    var product = "." + url.split(":")[1] + ".";
    this.driver =
        ServiceLoader.load(Driver.class, drivers).stream()
            .filter(found -> found.type().getName().contains(product))
            .findFirst()
            .orElseThrow(() -> new IllegalStateException(NO_DRIVER))
            .get();
  }

  /** Returns true if the database is MySQL or MariaDB, and false if it is PostgreSQL. */
  public boolean isMySql() {
    return !url.startsWith("jdbc:postgresql:");
  }

  static String sql(String template, Object... parts) {
    return String.format(Locale.ROOT, template, parts);
  }

  /** Runs a query, and returns the first column of the first row as a string. */
  String value(String sql, Object... parameters) {
    return query(sql, row -> row.getString(1), parameters).get(0);
  }

  /**
   * Runs a query like {@link #value}. In MySQL, the query runs at the isolation level {@code READ
   * UNCOMMITTED}, so the result includes the changes of open transactions.
   */
  String uncommittedValue(String sql) {
    return withConnection(connection -> {
      try (var statement = connection.createStatement()) {
        // In MySQL, this isolation level applies only to the next query.
        statement.execute("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
        var row = statement.executeQuery(sql);
        row.next();
        return row.getString(1);
      }
    });
  }

  <T> List<T> query(String sql, SqlFunction<ResultSet, T> readRow, Object... parameters) {
    return withConnection(connection -> {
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

  /**
   * Runs a query and passes each row to the visitor. The result may have any size, because at most
   * {@code fetchRows} rows are held in memory.
   */
  void stream(String sql, int fetchRows, RowVisitor visitor, Object... parameters) {
    withConnection(connection -> {
      // With auto-commit, PostgreSQL's driver would fetch all rows at once.
      connection.setAutoCommit(false);
      try (var statement = connection.prepareStatement(sql)) {
        // MySQL Connector/J streams a result only if the fetch size is Integer.MIN_VALUE.
        statement.setFetchSize(url.startsWith("jdbc:mysql:") ? Integer.MIN_VALUE : fetchRows);
        bind(statement, List.of(parameters));
        for (var rows = statement.executeQuery(); rows.next(); ) {
          visitor.visit(rows);
        }
      }
      connection.setAutoCommit(true);
      return Done.done();
    });
  }

  /**
   * Runs a query with PostgreSQL's {@code COPY TO STDOUT}, and passes the fields of each row to the
   * visitor. Unlike the cursor that {@link #stream} uses, this lets the server use parallel
   * workers. The fields are not unescaped, so they must not contain characters that {@code COPY}
   * escapes.
   */
  void copyOut(String sql, Consumer<String[]> visitor) {
    withConnection(connection -> {
      var rows =
          connection
              .unwrap(PGConnection.class)
              .getCopyAPI()
              .copyOut("COPY (" + sql + ") TO STDOUT");
      for (var line = rows.readFromCopy(); line != null; line = rows.readFromCopy()) {
        visitor.accept(new String(line, StandardCharsets.UTF_8).stripTrailing().split("\t"));
      }
      return Done.done();
    });
  }

  /**
   * Returns the qualified names of the tables, in all schemas, that have a column with the given
   * name.
   */
  Set<String> tablesWith(String column) {
    return withConnection(connection -> {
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

  /**
   * Returns the hosts and ports in the connection's URL, or the empty string if they cannot be
   * found.
   */
  String server() {
    var hosts =
        Pattern.compile("//([\\w.:,\\[\\]-]+)/")
            .matcher(withConnection(connection -> connection.getMetaData().getURL()));
    return hosts.find() ? hosts.group(1) : "";
  }

  /**
   * Returns the width of each column of a table, keyed by the column's name in lower case. The
   * width of a text column is in characters. The map is empty if the table does not exist.
   */
  Map<String, Integer> columns(String table) {
    return withConnection(connection -> {
      try (var statement = connection.createStatement()) {
        var metadata = statement.executeQuery("SELECT * FROM " + table + " LIMIT 0").getMetaData();
        var widths = new HashMap<String, Integer>();
        for (var i = 1; i <= metadata.getColumnCount(); i++) {
          widths.put(metadata.getColumnName(i).toLowerCase(Locale.ROOT), metadata.getPrecision(i));
        }
        return widths;
      } catch (SQLException e) {
        if (MISSING_TABLE.contains(String.valueOf(e.getSQLState()))) {
          return Map.of();
        }
        throw e;
      }
    });
  }

  /** Returns the columns of an existing table that cannot be null, in lower case. */
  Set<String> mandatoryColumns(String table) {
    return withConnection(connection -> {
      try (var statement = connection.createStatement()) {
        var metadata = statement.executeQuery("SELECT * FROM " + table + " LIMIT 0").getMetaData();
        var names = new TreeSet<String>();
        for (var i = 1; i <= metadata.getColumnCount(); i++) {
          if (metadata.isNullable(i) == ResultSetMetaData.columnNoNulls) {
            names.add(metadata.getColumnName(i).toLowerCase(Locale.ROOT));
          }
        }
        return names;
      }
    });
  }

  /**
   * Executes batches of updates in a single transaction.
   *
   * @param batches a map from each SQL statement to its parameter lists. The statement is executed
   *     once for each list
   */
  void update(Map<String, List<List<?>>> batches) {
    withConnection(connection -> {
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
        connection.close(); // Closing the connection also rolls back an open transaction.
        throw e;
      }
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /**
   * Opens and configures a connection. In PostgreSQL, JIT compilation is disabled, because
   * compiling a statement would take longer than running it. In MySQL, the length limit of {@code
   * group_concat} is raised, because the default would truncate an event's list of tags after 1
   * KiB.
   */
  private Connection connect() throws SQLException {
    var connection = driver.connect(url, new Properties());
    if (connection == null) {
      throw new SQLException("Unable to parse the URL.");
    }
    try (var statement = connection.createStatement()) {
      statement.execute(isMySql() ? "SET group_concat_max_len = 1 << 30" : "SET jit = off");
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Wraps a database error in an exception for the operator. The message omits the URL, which may
   * contain a password. For a failed batch, it quotes the underlying error if there is one, because
   * the batch's own message may list all parameter values.
   */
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
