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
 * pekko-persistence-cassandra into the replicated journal.
 */
@Command(
    name = "from-cassandra",
    description = {
      "Copies the tables of pekko-persistence-cassandra, and prints where projections continue.",
      "It connects as the section datastax-java-driver of --config says."
    })
final class FromCassandraCommand extends ImportCommand.Live {
  @Option(
      names = "--keyspace",
      required = true,
      paramLabel = "NAME",
      description =
          "Of the journal, such as pekko. The others are NAME_snapshot and NAME_projection.")
  private String keyspace;

  @Option(
      names = "--table",
      paramLabel = "DEFAULT=[KEYSPACE.]NAME",
      description = "Another name for messages, metadata, tag_views, snapshots or offset_store.")
  private Map<CassandraTables.Table, String> tableNames = new HashMap<>();

  @Option(
      names = "--consistency",
      paramLabel = "LEVEL",
      description =
          "Of the reads: ALL (the default), or QUORUM or LOCAL_QUORUM, which may miss snapshots.")
  private CassandraTables.Consistency consistency = CassandraTables.Consistency.ALL;

  @Option(
      names = "--duplicates",
      paramLabel = "CHOICE",
      description = "Which of two events with one number stays: replay, first or last.")
  private Duplicates duplicates = Duplicates.STOP;

  @Option(
      names = "--duplicates-of",
      paramLabel = "ID=CHOICE",
      description = "Like --duplicates, for one persistence id.")
  private Map<String, Duplicates> duplicatesById = new HashMap<>();

  @Option(
      names = "--tag-only",
      paramLabel = "CHOICE",
      description = "For events that only the tag view has: drop, or restore behind snapshots.")
  private TagOnly tagOnly = TagOnly.STOP;

  @Option(
      names = "--drop-unprojected",
      description = "Leaves out such events even if a projection has not reached them.")
  private boolean dropsUnprojected;

  @Option(names = "--allow-gaps", description = "Copies entities that lack events for a recovery.")
  private boolean allowsGaps;

  @Option(
      names = "--offset",
      paramLabel = "NAME/TAG=UUID",
      description = "Translates the offset of a projection that stores it elsewhere.")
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
