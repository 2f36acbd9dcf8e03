package io.pekkoraft.tool.cli;

import io.pekkoraft.tool.migration.JdbcDatabase;
import io.pekkoraft.tool.migration.JdbcStorage;
import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options that name the tables of pekko-persistence-jdbc. */
final class JdbcOptions {
  @Option(
      names = "--url",
      paramLabel = "JDBC-URL",
      description = "The database. With a password, prefer the variable PEKKO_RAFT_JDBC_URL.")
  private String url;

  @Option(
      names = "--table",
      paramLabel = "DEFAULT=NAME",
      description =
          "Another name for event_journal, event_tag, snapshot or durable_state. An empty name says"
              + " that a table of the source is unused.")
  Map<String, String> tableNames = new HashMap<>();

  JdbcDatabase database() {
    if (url == null) { // As the option's default value, each $$ in a password would become $.
      url = System.getenv("PEKKO_RAFT_JDBC_URL");
    }
    if (url == null || !url.startsWith("jdbc:postgresql:")) {
      throw new CommandException(
          ExitCode.USAGE,
          "Set --url or PEKKO_RAFT_JDBC_URL to jdbc:postgresql://HOST/DATABASE?user=USER. Other"
              + " databases are not supported.");
    }
    if (!JdbcStorage.TABLES.containsAll(tableNames.keySet())) {
      throw new CommandException(
          ExitCode.USAGE, "--table must begin with one of " + JdbcStorage.TABLES + ".");
    }
    return new JdbcDatabase(url);
  }
}
