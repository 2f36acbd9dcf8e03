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

/**
 * Connects to Cassandra, locates the tables of pekko-persistence-cassandra, and scans them on
 * behalf of {@link CassandraSource}. This class sends only {@code SELECT} statements.
 */
public final class CassandraTables implements AutoCloseable {
  private static final String DRIVER = "datastax-java-driver";
  private static final String PAGE_SIZE = "basic.request.page-size";

  /**
   * Default settings for the Cassandra driver, which the operator's configuration can override. The
   * driver's own defaults suit short queries rather than scans of whole tables.
   */
  private static final String DEFAULTS =
      """
      basic.request { timeout = 60s, page-size = 1000 }
      advanced.connection { connect-timeout = 60s, init-query-timeout = 60s }
      advanced.netty { io-group.shutdown.quiet-period = 0, admin-group.shutdown.quiet-period = 0 }
      """;

  /**
   * Driver settings that take precedence over the operator's configuration. In particular, the
   * driver must not retry its first connection: an application may wait for its database
   * indefinitely, but the migration tool must fail and report the cause.
   */
  private static final String OVERRIDES =
      """
      basic.request { consistency = %s, default-idempotence = true }
      advanced.reconnect-on-init = off
      advanced.metadata.schema.enabled = off
      advanced.timestamp-generator.class = ServerSideTimestampGenerator
      """;

  /** The consistency levels that the operator can choose for reading the tables. */
  public enum Consistency {
    QUORUM,
    LOCAL_QUORUM,
    ALL
  }

  /**
   * The tables that the migration reads. The name of each constant, in lower case, is the table's
   * default name.
   */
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
  private final boolean takesNoSnapshots;

  /**
   * Connects to Cassandra and locates the tables.
   *
   * @param settings the unresolved configuration, which contains the section {@code
   *     datastax-java-driver}
   * @param keyspace the keyspace of the journal table
   * @param renamed the names of the tables that do not have their default names, each as {@code
   *     TABLE} or {@code KEYSPACE.TABLE}. An empty name declares that the application does not use
   *     the table
   * @throws IllegalStateException if a table that the application may have used is missing
   */
  public CassandraTables(
      Config settings, Consistency consistency, String keyspace, Map<Table, String> renamed) {
    var driver = driverSettings(settings, consistency);
    pageSize = driver.getInt(PAGE_SIZE);
    takesNoSnapshots = "".equals(renamed.get(Table.SNAPSHOTS));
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

  /**
   * Returns the resolved configuration of the Cassandra driver. Only the driver's section has to be
   * resolvable, because the other sections may refer to variables that are defined only for the
   * application.
   */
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

  /**
   * Locates a table and records its qualified name. All tables except the journal table, {@link
   * Table#MESSAGES}, are optional. Each kind of table is recognized by one typical column, such as
   * {@code deleted_to} for the metadata table. A missing optional table is treated as unused only
   * if the operator has not named it and no other table has that column. Otherwise the method
   * throws, so that a wrong table name does not go unnoticed.
   */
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
              "The table %s is missing; tables with similar columns: %s. Check --keyspace, or pass"
                  + " --table %s=KEYSPACE.TABLE. If the application does not use such a table,"
                  + " leave the name after the = empty.",
              name,
              similar,
              table));
    }
  }

  /** Returns true if the operator has declared that the application takes no snapshots. */
  boolean takesNoSnapshots() {
    return takesNoSnapshots;
  }

  String identity() {
    var cluster = session.getMetadata().getClusterName().orElse("");
    return names.get(Table.MESSAGES) + " of the Cassandra cluster '" + cluster + "'";
  }

  /**
   * Returns a description that distinguishes this database from others. It consists of the journal
   * table's id and the lowest host id in the cluster. The cluster name is unsuitable, because many
   * clusters keep the default name. The table's id alone is not enough, because a table that is
   * restored into another cluster keeps its id.
   */
  String server() {
    var name = names.get(Table.MESSAGES).split("[.]");
    var query = "SELECT id FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?";
    var table = session.execute(query, name[0], name[1]).one().getUuid(0);
    var host = Collections.min(session.getMetadata().getNodes().keySet());
    return "the table " + table + " in the cluster of the host " + host;
  }

  /**
   * Passes all rows of a table to the action. The next page is fetched while the current page is
   * processed. For a table that the application does not use, the method does nothing.
   */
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
