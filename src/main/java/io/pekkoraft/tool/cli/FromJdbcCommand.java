package io.pekkoraft.tool.cli;

import io.pekkoraft.tool.migration.JdbcSource;
import io.pekkoraft.tool.migration.Source;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Copies the tables of pekko-persistence-jdbc into the replicated journal. */
@Command(
    name = "from-jdbc",
    description =
        "Copies into the replicated journal what has changed in the tables since the last run."
            + " Projections keep their offsets.")
final class FromJdbcCommand extends ImportCommand.Live {
  @Mixin private JdbcOptions jdbc;

  @Override
  Source open() {
    var database = jdbc.database();
    try {
      return new JdbcSource(database, jdbc.tableNames);
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }
}
