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
 * replicated journal.
 */
@Command(
    name = "from-jdbc",
    description =
        "Copies into the replicated journal what has changed in the tables since the last run."
            + " Projections keep their offsets.")
final class FromJdbcCommand extends ImportCommand.Live {
  @Mixin private JdbcOptions jdbc;

  @Option(
      names = "--tag-separator",
      paramLabel = "TEXT",
      description = "The plugin's setting tagSeparator, for the legacy schema.")
  private String tagSeparator = "";

  @Option(
      names = "--merge-id",
      paramLabel = "ID",
      description = "The spelling for all persistence ids that MySQL takes as equal to this one.")
  private Set<String> ids = new HashSet<>();

  @Option(names = "--merge-tag", paramLabel = "TAG", description = "Like --merge-id, for tags.")
  private Set<String> tags = new HashSet<>();

  @Option(
      names = "--drop-deleted",
      description = "Leaves out the events that an old plugin has only marked as deleted.")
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
