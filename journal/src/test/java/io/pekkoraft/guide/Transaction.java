package io.pekkoraft.guide;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.projection.jdbc.JdbcSession;

/** The session that Pekko Projection needs. With a database server, use a connection pool. */
public record Transaction(Connection connection) implements JdbcSession {
  public static Transaction begin(String url) {
    try {
      var connection = DriverManager.getConnection(url);
      connection.setAutoCommit(false);
      return new Transaction(connection);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public <R> R withConnection(Function<Connection, R> action) throws Exception {
    return action.apply(connection);
  }

  @Override
  public void commit() throws SQLException {
    connection.commit();
  }

  @Override
  public void rollback() throws SQLException {
    connection.rollback();
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
