package shop;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;

/** The SQL of the view. */
final class SalesTable extends JdbcHandler<EventEnvelope<Product.Event>, Transaction> {
  private static final String CREATE =
      "CREATE TABLE IF NOT EXISTS sales (product VARCHAR PRIMARY KEY, seq_nr BIGINT, units BIGINT)";

  /** Compares sequence numbers, because two instances of a projection can overlap briefly. */
  private static final String ADD =
      """
      MERGE INTO sales
      USING (VALUES (?::VARCHAR, ?::BIGINT, ?::BIGINT)) AS sale (product, seq_nr, units)
      ON sales.product = sale.product
      WHEN NOT MATCHED THEN INSERT VALUES (sale.product, sale.seq_nr, sale.units)
      WHEN MATCHED AND sales.seq_nr < sale.seq_nr
        THEN UPDATE SET seq_nr = sale.seq_nr, units = sales.units + sale.units
      """;

  static void create(String url) throws SQLException {
    try (var connection = DriverManager.getConnection(url)) {
      connection.createStatement().execute(CREATE);
    }
  }

  static Map<String, Long> read(String url) throws SQLException {
    try (var connection = DriverManager.getConnection(url)) {
      var rows = connection.createStatement().executeQuery("SELECT product, units FROM sales");
      var sold = new TreeMap<String, Long>();
      while (rows.next()) {
        sold.put(rows.getString("product"), rows.getLong("units"));
      }
      return sold;
    }
  }

  @Override
  public void process(Transaction transaction, EventEnvelope<Product.Event> envelope)
      throws SQLException {
    if (envelope.event() instanceof Product.Sold sold) {
      try (var add = transaction.connection().prepareStatement(ADD)) {
        add.setString(1, PersistenceId.extractEntityId(envelope.persistenceId()));
        add.setLong(2, envelope.sequenceNr());
        add.setLong(3, sold.units());
        add.executeUpdate();
      }
    }
  }
}
