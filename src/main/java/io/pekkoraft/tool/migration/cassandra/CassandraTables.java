package io.pekkoraft.tool.migration.cassandra;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.internal.core.config.typesafe.DefaultDriverConfigLoader;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Finds the tables of pekko-persistence-cassandra, and scans them. It sends only SELECTs. */
public final class CassandraTables implements AutoCloseable {
  private static final String DRIVER = "datastax-java-driver";
  private static final String PAGE_SIZE = "basic.request.page-size";

  /** The driver's defaults suit short queries, not scans. */
  private static final String DEFAULTS =
      """
      basic.request { timeout = 60s, page-size = 1000 }
      advanced.connection { connect-timeout = 60s, init-query-timeout = 60s }
      advanced.netty { io-group.shutdown.quiet-period = 0, admin-group.shutdown.quiet-period = 0 }
      """;

  /** An application may wait for its database forever, but the command must report the cause. */
  private static final String OVERRIDES =
      """
      basic.request { consistency = %s, default-idempotence = true }
      advanced.reconnect-on-init = off
      advanced.metadata.schema.enabled = off
      advanced.timestamp-generator.class = ServerSideTimestampGenerator
      """;

  /** The levels at which a read sees all that was written with a quorum. */
  public enum Consistency {
    QUORUM,
    LOCAL_QUORUM,
    ALL
  }

  /** The tables by their default names. */
  public enum Table {
    MESSAGES("", "partition_nr"),
    METADATA("", "deleted_to"),
    TAG_VIEWS("", "tag_name"),
    SNAPSHOTS("_snapshot", "snapshot_data"),
    OFFSET_STORE("_projection", "manifest");

    private final String keyspaceSuffix;
    private final String typicalColumn;

    Table(String keyspaceSuffix, String typicalColumn) {
      this.keyspaceSuffix = keyspaceSuffix;
      this.typicalColumn = typicalColumn;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final CqlSession session;
  private final int pageSize;
  private final Map<Table, String> names = new EnumMap<>(Table.class);

  /**
   * @param settings unresolved, with the driver's section
   * @param keyspace of the journal
   * @param renamed each as TABLE or KEYSPACE.TABLE, or empty for a table that is unused
   * @throws IllegalStateException if a table is missing that the application may have used
   */
  public CassandraTables(
      Config settings, Consistency consistency, String keyspace, Map<Table, String> renamed) {
    var driver = driverSettings(settings, consistency);
    pageSize = driver.getInt(PAGE_SIZE);
    session =
        CqlSession.builder()
            .withConfigLoader(new DefaultDriverConfigLoader(() -> driver, false))
            .build();
    try {
      for (var table : Table.values()) {
        if (table == Table.MESSAGES || !"".equals(renamed.get(table))) {
          find(table, keyspace, renamed);
        }
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** The other sections may name variables that only the application has. */
  static Config driverSettings(Config settings, Consistency consistency) {
    return ConfigFactory.parseString(String.format(Locale.ROOT, OVERRIDES, consistency))
        .atKey(DRIVER)
        .withFallback(settings)
        .withFallback(ConfigFactory.parseString(DEFAULTS).atKey(DRIVER))
        .withFallback(ConfigFactory.defaultReferenceUnresolved())
        .resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true))
        .getConfig(DRIVER)
        .withoutPath("profiles")
        .resolve();
  }

  /** A missing table counts as unused only if no other looks like it, so a wrong name shows. */
  private void find(Table table, String keyspace, Map<Table, String> renamed) {
    var given = renamed.getOrDefault(table, table.toString());
    var name = given.contains(".") ? given : keyspace + table.keyspaceSuffix + "." + given;
    var similar = new TreeSet<String>();
    for (var column : session.execute("SELECT * FROM system_schema.columns")) {
      if (table.typicalColumn.equals(column.getString("column_name"))) {
        similar.add(column.getString("keyspace_name") + "." + column.getString("table_name"));
      }
    }
    var stored = similar.contains(name) ? name : name.toLowerCase(Locale.ROOT);
    if (similar.contains(stored)) {
      names.put(table, stored);
    } else if (table == Table.MESSAGES || renamed.containsKey(table) || !similar.isEmpty()) {
      throw new IllegalStateException(
          String.format(
              Locale.ROOT,
              "The table %s is missing; tables of its kind are %s. Check --keyspace, or pass"
                  + " --table %s=KEYSPACE.TABLE. An empty name confirms that the application has"
                  + " none.",
              name,
              similar,
              table));
    }
  }

  String identity() {
    var cluster = session.getMetadata().getClusterName().orElse("");
    return names.get(Table.MESSAGES) + " of the Cassandra cluster '" + cluster + "'";
  }

  /** Many clusters keep the default name, and a restored table keeps its id. */
  String server() {
    var name = names.get(Table.MESSAGES).split("[.]");
    var query = "SELECT id FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?";
    var table = session.execute(query, name[0], name[1]).one().getUuid(0);
    var host = Collections.min(session.getMetadata().getNodes().keySet());
    return "the table " + table + " in the cluster of the host " + host;
  }

  /** Passes on all rows, while the next page loads. An unused table has none. */
  void scan(Table table, Consumer<Row> action) {
    if (!names.containsKey(table)) {
      return;
    }
    var query =
        SimpleStatement.newInstance(
                "SELECT * FROM \"" + names.get(table).replace(".", "\".\"") + "\"")
            .setPageSize(table == Table.SNAPSHOTS ? Math.max(1, pageSize / 10) : pageSize);
    for (var next = session.executeAsync(query); next != null; ) {
      var page = next.toCompletableFuture().join();
      next = page.hasMorePages() ? page.fetchNextPage() : null;
      page.currentPage().forEach(action);
    }
  }

  @Override
  public String toString() {
    return String.join(", ", names.values());
  }

  @Override
  public void close() {
    session.close();
  }
}
