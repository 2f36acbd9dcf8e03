package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.tool.migration.RaftStorage;
import io.pekkoraft.tool.migration.jdbc.CopyToJdbc;
import io.pekkoraft.tool.migration.jdbc.JdbcStorage;
import io.pekkoraft.tool.migration.jdbc.ProjectionOffsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code migrate to-jdbc} command, which copies the data of the replicated journal (this
 * library's Pekko Persistence plugin) into the tables of pekko-persistence-jdbc. The command can
 * also translate the stored offsets of projections from offsets of the replicated journal into
 * offsets of the JDBC journal.
 */
@Command(
    name = "to-jdbc",
    description =
        "Copies the replicated journal of a stopped application into the tables of"
            + " pekko-persistence-jdbc, and then compares both sides.")
final class ToJdbcCommand extends MigrateCommand.Copy {
  @Mixin private JdbcOptions jdbc;

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      description = "The namespace in the replicated journal, for one of several tenants.")
  private String namespace;

  @Option(
      names = "--offset-table",
      required = true,
      paramLabel = "NAME",
      description =
          "The offset table of JdbcProjection, such as pekko_projection_offset_store, or '' for"
              + " none. The command translates the offsets in this table, because a projection that"
              + " kept an offset of the replicated journal would skip all events.")
  private String offsetTable;

  @Option(
      names = "--projection",
      paramLabel = "NAME",
      description =
          "Confirms that this projection reads the replicated journal, and that its offsets are to"
              + " be translated.")
  private Set<String> projections = new HashSet<>();

  @Option(
      names = "--skip-projection",
      paramLabel = "NAME",
      description =
          "Leaves out the view and the offsets that this projection stores in the cluster. For a"
              + " projection of another journal, leaves its rows in the offset table unchanged.")
  private Set<String> skipped = new HashSet<>();

  @Option(
      names = "--offset",
      paramLabel = "NUMBER",
      description =
          "Prints the translation of this offset, for a projection that stores its offset outside"
              + " the offset table.")
  private List<Long> otherOffsets = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    var tenant = Namespace.named(Objects.requireNonNullElse(namespace, ""));
    try (var database = jdbc.database()) {
      var tables = new JdbcStorage(database, jdbc.tableNames);
      var table = Optional.of(offsetTable).filter(name -> !name.isEmpty());
      var offsets = new ProjectionOffsets(database, table, projections, skipped, otherOffsets);
      return onNode(
          system -> new RaftStorage(system, tenant), journal -> copy(journal, tables, offsets));
    }
  }

  private String copy(RaftStorage journal, JdbcStorage tables, ProjectionOffsets offsets) {
    if (namespace == null && !journal.otherNamespaces().isEmpty()) {
      throw new CommandException(
          ExitCode.USAGE,
          "Copy each namespace into its own tables with --namespace. Use --namespace '' for the"
              + " default namespace. Other namespaces in the journal: "
              + journal.otherNamespaces()
              + ".");
    }
    var copy = CopyToJdbc.plan(journal, tables, offsets, passes());
    return isDryRun
        ? MigrateCommand.CHECKED
        : MigrateCommand.EQUAL + copy.run() + "\n" + String.join("\n", copy.translateOffsets());
  }
}
