package io.pekkoraft.tool.cli;

import io.pekkoraft.tool.migration.MigrationSource;
import io.pekkoraft.tool.migration.jdbc.JdbcRowSource;
import io.pekkoraft.tool.migration.jdbc.JdbcSource;
import io.pekkoraft.tool.migration.jdbc.JdbcTables;
import java.util.HashSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code migrate from-jdbc} command, which copies the tables of pekko-persistence-jdbc into the
 * replicated journal (this library's Pekko Persistence plugin).
 */
@Command(
    name = "from-jdbc",
    description =
        "Copies the tables of pekko-persistence-jdbc into the replicated journal. A repeated run"
            + " copies only what has changed. Projections keep their offsets.")
final class FromJdbcCommand extends ImportCommand.Live {
  @Mixin private JdbcOptions jdbc;

  @Option(
      names = "--tag-separator",
      paramLabel = "TEXT",
      description =
          "The value of the JDBC plugin's setting tagSeparator. It is needed only for the legacy"
              + " schema.")
  private String tagSeparator = "";

  @Option(
      names = "--merge-id",
      paramLabel = "ID",
      description =
          "Merges all persistence ids that MySQL treats as equal to this id, such as Bob and bob,"
              + " and stores them with this spelling.")
  private Set<String> ids = new HashSet<>();

  @Option(names = "--merge-tag", paramLabel = "TAG", description = "Like --merge-id, for tags.")
  private Set<String> tags = new HashSet<>();

  @Option(
      names = "--drop-deleted",
      description =
          "Leaves out the events that an old version of the JDBC plugin has marked as deleted"
              + " without removing their rows.")
  private boolean dropsDeleted;

  @Override
  MigrationSource open() {
    var database = jdbc.database();
    try {
      var tables = new JdbcTables(database, jdbc.tableNames, dropsDeleted);
      return tables.areReadAsWhole()
          ? new JdbcRowSource(tables, tagSeparator, ids, tags)
          : new JdbcSource(tables);
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }
}
