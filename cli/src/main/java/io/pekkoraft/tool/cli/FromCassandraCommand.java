package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import io.pekkoraft.tool.migration.MigrationSource;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.Duplicates;
import io.pekkoraft.tool.migration.cassandra.CassandraDecisions.TagOnly;
import io.pekkoraft.tool.migration.cassandra.CassandraSource;
import io.pekkoraft.tool.migration.cassandra.CassandraTables;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code migrate from-cassandra} command, which copies the tables of
 * pekko-persistence-cassandra into the replicated journal (this library's Pekko Persistence
 * plugin).
 */
@Command(
    name = "from-cassandra",
    description = {
      "Copies the tables of pekko-persistence-cassandra into the replicated journal, and prints the"
          + " offsets at which projections continue.",
      "The connection to Cassandra is configured in the section datastax-java-driver of the"
          + " --config file."
    })
final class FromCassandraCommand extends ImportCommand.Live {
  @Option(
      names = "--keyspace",
      required = true,
      paramLabel = "NAME",
      description =
          "The keyspace of the journal, such as pekko. Snapshots and projection offsets are read"
              + " from the keyspaces NAME_snapshot and NAME_projection.")
  private String keyspace;

  @Option(
      names = "--table",
      paramLabel = "DEFAULT=[KEYSPACE.]NAME",
      description =
          "The actual name of a table that does not have its default name. DEFAULT is one of"
              + " messages, metadata, tag_views, snapshots or offset_store.")
  private Map<CassandraTables.Table, String> tableNames = new HashMap<>();

  @Option(
      names = "--consistency",
      paramLabel = "LEVEL",
      description =
          "The consistency level for reading from Cassandra: ALL (the default), QUORUM or"
              + " LOCAL_QUORUM. QUORUM and LOCAL_QUORUM may miss events and snapshots.")
  private CassandraTables.Consistency consistency = CassandraTables.Consistency.ALL;

  @Option(
      names = "--duplicates",
      paramLabel = "CHOICE",
      description =
          "Which event to copy if several events of an entity have the same sequence number: replay"
              + " (that of the newer writer, as Pekko's default replay filter would choose), first"
              + " (the earliest) or last (the latest).")
  private Duplicates duplicates = Duplicates.STOP;

  @Option(
      names = "--duplicates-of",
      paramLabel = "ID=CHOICE",
      description = "Like --duplicates, for one persistence id.")
  private Map<String, Duplicates> duplicatesById = new HashMap<>();

  @Option(
      names = "--tag-only",
      paramLabel = "CHOICE",
      description =
          "What to do with events that exist only in the table tag_views, usually because they were"
              + " deleted: drop leaves them out, and restore copies those that a snapshot covers.")
  private TagOnly tagOnly = TagOnly.STOP;

  @Option(
      names = "--drop-unprojected",
      description =
          "Lets --tag-only leave out events even if a projection has not processed them yet.")
  private boolean dropsUnprojected;

  @Option(
      names = "--allow-gaps",
      description =
          "Copies an entity even if some of the events that its recovery needs are missing.")
  private boolean allowsGaps;

  @Option(
      names = "--offset",
      paramLabel = "NAME/TAG=UUID",
      description =
          "Prints the new offset for a projection that stores its offset outside Cassandra's offset"
              + " table.")
  private Map<String, UUID> offsets = new HashMap<>();

  @Override
  MigrationSource open() {
    requireUsage(
        offsets.values().stream().allMatch(offset -> offset.version() == 1),
        "Each --offset must be a time UUID (version 1).");
    var tables = new CassandraTables(settings(), consistency, keyspace, tableNames);
    warn("The source is " + tables + ".");
    var decisions =
        new CassandraDecisions(duplicates, duplicatesById, tagOnly, dropsUnprojected, allowsGaps);
    return new CassandraSource(tables, decisions, offsets);
  }
}
