package io.pekkoraft.process;

import io.pekkoraft.FreePorts;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.h2.api.Trigger;
import org.h2.tools.Server;

/** The database of a shop's view and of its projection's offset, which outlives the nodes. */
public final class SharedDatabase implements AutoCloseable {
  private final Connection connection = DriverManager.getConnection("jdbc:h2:mem:view");
  private final Server server = Server.createTcpServer("-tcpPort", "" + FreePorts.next()).start();

  SharedDatabase(ShopCluster cluster) throws SQLException {
    cluster.set(
        "shop.database = \"jdbc:h2:tcp://127.0.0.1:%d/mem:view\"".formatted(server.getPort()));
  }

  void execute(String statement) throws SQLException {
    try (var sql = connection.createStatement()) {
      sql.execute(statement);
    }
  }

  /** The first column of the result. */
  List<Long> numbers(String query) throws SQLException {
    var numbers = new ArrayList<Long>();
    try (var sql = connection.createStatement();
        var rows = sql.executeQuery(query)) {
      while (rows.next()) {
        numbers.add(rows.getLong(1));
      }
    }
    return numbers;
  }

  /** Call it when the projection has created its tables, and before the first event. */
  void recordOffsets() throws SQLException {
    execute("CREATE TABLE history (id BIGINT GENERATED ALWAYS AS IDENTITY, stored BIGINT)");
    execute(
        "CREATE TRIGGER recorder AFTER INSERT, UPDATE, DELETE ON \"pekko_projection_offset_store\""
            + " FOR EACH ROW CALL '%s'".formatted(Recorder.class.getName()));
  }

  /** Each committed change of the offset table, in order; -1 for a deletion. */
  List<Long> offsets() throws SQLException {
    return numbers("SELECT stored FROM history ORDER BY id");
  }

  /** Writes in the projection's transaction, so a kill rolls its row back too. */
  public static final class Recorder implements Trigger {
    private static final int OFFSET_COLUMN = 2;

    /** For H2. */
    public Recorder() {}

    @Override
    public void fire(Connection transaction, Object[] before, Object[] after) throws SQLException {
      try (var insert = transaction.prepareStatement("INSERT INTO history (stored) VALUES (?)")) {
        insert.setObject(1, after == null ? -1 : after[OFFSET_COLUMN]);
        insert.execute();
      }
    }
  }

  @Override
  public void close() throws SQLException {
    server.stop();
    connection.close();
  }
}
