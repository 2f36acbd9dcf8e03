package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Listing;
import io.pekkoraft.admin.ProjectionStatus.ViewSize;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Changed;
import io.pekkoraft.internal.projection.admin.ProjectionApi.NoFields;
import io.pekkoraft.internal.projection.admin.ProjectionApi.PauseRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RebuildRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RetireRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Row;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowPage;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowsRequest;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that show and control projections and their views. A view is a
 * read model that is stored in the event store (this library's replicated storage for Pekko
 * Persistence), and consists of the tables that the projection of the same name fills. An instance
 * is the part of a projection that has one {@code ProjectionId} and its own offset.
 *
 * <p>Some commands and messages concern deleted events. A deletion hides an event from its entity
 * at once. A projection that still needs the event <em>holds it back</em>: the store keeps the
 * event for that projection, for a limited time. If the store discards the event before the
 * projection has processed it, the projection has a <em>gap</em>. The application or an operator
 * can <em>accept</em> a gap, and so agree to do without the events. An <em>erasure</em> removes the
 * bytes of deleted data from the files of the nodes.
 */
final class ProjectionCommands {
  private static final String PATH = "/raft/projections";

  private ProjectionCommands() {}

  private static String pathOf(String action, String name) {
    return PATH + "/" + action + "?name=" + CtlCommand.urlEncoded(name);
  }

  private static ProjectionStatus statusOf(CtlCommand ctl, String name) {
    return ctl.endpoints()
        .post(pathOf("status", name), new NoFields(), ProjectionStatus.class)
        .value();
  }

  @Command(
      name = "projections",
      description = "Shows the state, offset and lag of projections, and the size of their views.")
  static final class Projections extends CtlCommand.Subcommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "NAME",
        description =
            "Shows only this projection, including its error messages. This requires the admin"
                + " token.")
    private String name;

    @Override
    public Integer call() {
      if (name != null) {
        var status = statusOf(ctl, name);
        return ctl.show(status, () -> print(status));
      }
      var all = ctl.endpoints().get(PATH, Listing.class).value();
      if (!all.silentNodes().isEmpty()) {
        ctl.warn(
            "Warning: it is unknown which projection instances run on these nodes, which did not"
                + " answer: "
                + String.join(", ", all.silentNodes())
                + ".");
      }
      ctl.show(all, () -> all.projections().forEach(this::print));
      if (!all.silentGroups().isEmpty()) {
        throw new CommandException(
            ExitCode.FAILED,
            "The list may be incomplete: no answer from "
                + PrintableText.groups(all.silentGroups())
                + ". See `ctl status`.");
      } else if (all.projections().isEmpty() && !ctl.isJson()) {
        ctl.println("No projection keeps its offsets in this store.");
      }
      return ExitCode.OK;
    }

    private void printSkips(ProjectionStatus status) {
      for (var instance : status.instances()) {
        instance
            .lastFailure()
            .flatMap(ProjectionStatus.Failure::offset)
            .filter(offset -> instance.failuresInARow() > 0)
            .map(offset -> String.join(" ", status.name(), word(instance.key()), word(offset)))
            .ifPresent(it -> ctl.println("To continue without the failing event: ctl skip " + it));
      }
      if (status.skipped() > 0) {
        var count = BackupCommand.count(status.skipped(), "event");
        ctl.println(
            "The projection has skipped " + count + "; see `ctl skipped " + status.name() + "`.");
      }
    }

    /** Quotes the text if necessary, so that a shell treats it as a single argument. */
    private static String word(String text) {
      return text.matches("[\\w.:-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    private void print(ProjectionStatus status) {
      print(status.name(), status);
      status
          .rebuild()
          .ifPresent(rebuild -> {
            print("Rebuild of " + status.name(), rebuild.progress());
            rebuild.waitsFor().ifPresent(it -> ctl.println("The rebuild waits for " + it + "."));
            printSwitch(rebuild);
          });
      ctl.println("");
    }

    private void printSwitch(ProjectionStatus.Rebuild rebuild) {
      if (rebuild.frozen()) {
        ctl.println(
            "The old rows are frozen: no events are applied to them, so that the rebuild can catch"
                + " up and readers can switch to the new rows.");
      } else if (rebuild.abandonedSwitches() > 0) {
        ctl.println(
            "The switch was abandoned "
                + BackupCommand.count(rebuild.abandonedSwitches(), "time")
                + ", because the rebuild did not catch up. Readers still get the old rows, and"
                + " events are applied to those rows until the next attempt to switch to the new"
                + " rows.");
      }
    }

    private void print(String title, ProjectionStatus status) {
      var size =
          status
              .view()
              .map(it ->
                  ", "
                      + BackupCommand.count(it.rows(), "row")
                      + ", "
                      + ClusterCommands.bytes(it.bytes()));
      ctl.println(title + ": " + AdminJson.word(status.state()) + size.orElse(""));
      var table =
          new TextTable("INSTANCE", "STATE", "NODE", "OFFSET", "LAG S", "FAILURES", "LAST FAILURE");
      var advice = "(see `ctl projections " + status.name() + "`)";
      for (var instance : status.instances()) {
        table.styledRow(
            instance.state().compareTo(ProjectionStatus.State.FAILING) >= 0 ? "red" : "",
            instance.key(),
            AdminJson.word(instance.state()),
            String.join(", ", instance.nodes()),
            instance.offset(),
            instance
                .lagMillis()
                .map(millis -> ClusterCommands.decimal(Math.ceil(millis / 100.0) / 10)),
            instance.failuresInARow(),
            instance.lastFailure().map(it -> it.time() + " " + it.text().orElse(advice)));
      }
      table.print(ctl.out());
      printSkips(status);
      status
          .partitionOffsets()
          .forEach((key, at) -> ctl.println("Partition " + key + " is at offset " + at + "."));
      status.view().ifPresent(this::printIndexes);
      status.view().ifPresent(view -> printTables(status.name(), view.tables()));
      printDeletions(status);
    }

    private void printIndexes(ViewSize view) {
      for (var index : view.incompleteIndexes()) {
        ctl.println(
            view.failedIndexes().contains(index)
                ? "Index " + index + " has failed on some rows. Deploy a release that corrects it."
                : "Index " + index + " is being filled.");
      }
    }

    private void printTables(String view, List<ProjectionStatus.TableSize> tables) {
      if (tables.stream().allMatch(it -> it.name().isEmpty() && it.keyType().equals("text"))) {
        return;
      }
      var sizes = new TextTable("TABLE", "KEY", "ROWS", "SIZE");
      tables.forEach(
          it -> sizes.row(nameOf(it), it.keyType(), it.rows(), ClusterCommands.bytes(it.bytes())));
      sizes.print(ctl.out());
      for (var table : tables) {
        if (table.lacksEvents()) {
          ctl.println(
              "Table "
                  + nameOf(table)
                  + " has missed events, because they were processed by an application release that"
                  + " did not declare this table. Run `ctl rebuild "
                  + view
                  + "`.");
        }
      }
    }

    private static String nameOf(ProjectionStatus.TableSize table) {
      return table.name().isEmpty() ? "(unnamed)" : table.name();
    }

    private void printDeletions(ProjectionStatus status) {
      if (status.isIncomplete()) {
        var isMissed = status.gap() == ProjectionStatus.Gap.MISSED;
        ctl.println(
            "It is incomplete: " + (isMissed ? "it has missed events." : "a gap was accepted."));
      }
      status
          .heldBack()
          .ifPresent(it ->
              ctl.println(
                  "The projection holds back "
                      + BackupCommand.count(it.events(), "deleted event")
                      + ", because it has not caught up. The oldest deletion was at "
                      + it.since().truncatedTo(ChronoUnit.SECONDS)
                      + "."));
    }
  }

  /**
   * The base class of the subcommands that work on one projection, whose name is the first
   * argument.
   */
  abstract static class Named extends CtlCommand.Subcommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the projection or view.")
    String name;

    final <T> T post(String action, Object request, Class<T> result) {
      return ctl.endpoints().post(pathOf(action, name), request, result).value();
    }

    final int change(String action, Object request, String message) {
      return ctl.show(post(action, request, Changed.class), () -> ctl.println(message));
    }
  }

  /**
   * The base class of the subcommands that apply to all instances of a projection, or to the single
   * instance that {@code --instance} selects.
   */
  abstract static class ForInstances extends Named {
    @Option(
        names = "--instance",
        paramLabel = "KEY",
        description =
            "Selects one instance of the projection by the key of its ProjectionId. Default: all"
                + " instances.")
    private String instance;

    final int change(String action, String pastTense) {
      var key = Optional.ofNullable(instance);
      var which = key.map("instance "::concat).orElse("all instances");
      return change(action, new PauseRequest(key), pastTense + " " + which + " of " + name + ".");
    }
  }

  @Command(name = "pause", description = "Pauses a projection. It stays paused across restarts.")
  static final class Pause extends ForInstances {
    @Override
    public Integer call() {
      return change("pause", "Paused");
    }
  }

  @Command(
      name = "resume",
      description =
          "Resumes a projection that is paused, or that has stopped because it reached its restart"
              + " limit.")
  static final class Resume extends ForInstances {
    @Override
    public Integer call() {
      return change("resume", "Resumed");
    }
  }

  @Command(
      name = "rebuild",
      description =
          "Lets a projection process all events again. A view keeps serving its old rows until the"
              + " rebuild has caught up.")
  static final class Rebuild extends Named {
    @Mixin private Confirmation confirmation;

    @Option(
        names = "--force",
        description =
            "Rebuilds even if events were deleted from the projection's source, or may have been"
                + " deleted. With --finish, finishes the rebuild even if it has missed events, or"
                + " does not read all tags or entity types that the old rows were built from.")
    private boolean force;

    @Option(names = "--cancel", description = "Cancels a view's rebuild, and keeps the old rows.")
    private boolean cancel;

    @Option(
        names = "--finish",
        description =
            "Switches a view's readers to the rebuilt rows now, even if the rebuild has not caught"
                + " up.")
    private boolean finish;

    @Override
    public Integer call() {
      if (cancel && (finish || force)) {
        throw new CommandException(ExitCode.USAGE, "Use --cancel without --force and --finish.");
      } else if (cancel) {
        return change("cancel-rebuild", new NoFields(), "Cancelled the rebuild of " + name + ".");
      } else if (finish) {
        confirmation.require(ctl, this::effectOfFinish);
        return change(
            "finish-rebuild",
            new RebuildRequest(force),
            "Readers of " + name + " now get the new rows.");
      }
      confirmation.require(ctl, () -> effect() + (force ? ". Deleted events will be missing" : ""));
      return change(
          "rebuild",
          new RebuildRequest(force),
          "Began the rebuild of " + name + ". `ctl projections` shows its progress.");
    }

    private String effect() {
      var view = statusOf(ctl, name).view();
      return view.isPresent()
          ? "replaces the "
              + BackupCommand.count(view.get().rows(), "row")
              + " of view "
              + name
              + " with new rows, after a rebuild has processed all events again"
          : "makes projection "
              + name
              + " process all events again, so its handler repeats everything that it has sent or"
              + " written";
    }

    private String effectOfFinish() {
      var status = statusOf(ctl, name);
      var rebuilt = status.rebuild().flatMap(it -> it.progress().view());
      return "replaces the "
          + BackupCommand.count(status.view().map(ViewSize::rows).orElse(0L), "row")
          + " of view "
          + name
          + " by the "
          + rebuilt.map(ViewSize::rows).orElse(0L)
          + " of its rebuild, which may not have caught up";
    }
  }

  @Command(
      name = "accept-gap",
      description =
          "Accepts that a projection has missed events, so that its view can be read again with"
              + " the rows that it has.")
  static final class AcceptGap extends Named {
    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      confirmation.require(
          ctl,
          () ->
              "accepts that "
                  + name
                  + " lacks the effects of the events that it has missed so far");
      return change(
          "accept-gap", new NoFields(), "Accepted any events that " + name + " has missed.");
    }
  }

  @Command(
      name = "roll-back",
      description =
          "Allows an application release that declares a lower version of a view to overwrite rows"
              + " that a newer release has written. Use it after you have rolled back the"
              + " application.")
  static final class RollBack extends Named {
    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      confirmation.require(
          ctl,
          () ->
              "lets older releases change all rows of view "
                  + name
                  + ", which drops the fields that they do not know");
      return change("roll-back", new NoFields(), "Older releases may now write " + name + ".");
    }
  }

  @Command(
      name = "drop",
      description = "Removes a paused or stopped projection, with its offsets and its view.")
  static final class Drop extends Named {
    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      confirmation.require(ctl, this::effect);
      return change("drop", new NoFields(), "Dropped " + name + ".");
    }

    private String effect() {
      var rows =
          statusOf(ctl, name)
              .view()
              .map(view -> " and the " + BackupCommand.count(view.rows(), "row"));
      return "permanently deletes the offsets"
          + rows.orElse("")
          + " of projection "
          + name
          + ". If the application starts it again, it processes all events again";
    }
  }

  @Command(
      name = "retire",
      description =
          "Retires a projection instance that the application no longer starts, so that the event"
              + " store no longer retains deleted events for that instance.")
  static final class Retire extends Named {
    @Mixin private Confirmation confirmation;

    @Parameters(
        index = "1",
        paramLabel = "INSTANCE",
        description = "The key of the instance's ProjectionId.")
    private String instance;

    @Option(
        names = "--force",
        description = "Retires the instance although it has not processed all its events.")
    private boolean force;

    @Override
    public Integer call() {
      confirmation.require(ctl, this::effect);
      return change(
          "retire",
          new RetireRequest(instance, force),
          "Retired instance " + instance + " of " + name + ".");
    }

    private String effect() {
      var ofView =
          ". The view keeps the instance's rows until a rebuild, and becomes incomplete as soon as"
              + " the instance's source has an event that the instance has not processed. If such"
              + " an event is deleted, its erasure (`ctl erase`) is blocked until the view has been"
              + " rebuilt";
      return "stops the event store from retaining deleted events for instance "
          + instance
          + " of "
          + name
          + (statusOf(ctl, name).view().isPresent() ? ofView : "");
    }
  }

  /**
   * The base class of the subcommands that work on one table of a view, which {@code --table}
   * selects.
   */
  abstract static class OfTable extends Named {
    @Option(
        names = "--table",
        paramLabel = "TABLE",
        description = "The name of the table, if the view has named tables.")
    private String table;

    final Optional<String> table() {
      return Optional.ofNullable(table);
    }
  }

  @Command(
      name = "rows",
      description = "Prints the rows of a view in the order of their keys, one on each line.")
  static final class Rows extends OfTable {
    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "KEY",
        description =
            "Prints only the row with this key. For a compound key, pass each part as a separate"
                + " argument.")
    private List<String> key;

    @Option(
        names = "--within",
        paramLabel = "PART",
        description =
            "Prints only the rows whose compound key has this first part. Repeat the option to"
                + " match further parts.")
    private List<String> within;

    @Option(
        names = "--prefix",
        paramLabel = "TEXT",
        description =
            "Prints only the rows whose key has this prefix. With --within, the prefix applies to"
                + " the next part of the key.")
    private String prefix;

    @Override
    public Integer call() {
      if (key == null) {
        EntityCommands.pages(this::fetch, RowPage::next)
            .forEach(it -> it.rows().forEach(this::print));
      } else if (prefix == null && within == null) {
        print(post("row", new RowRequest(table(), key), Row.class));
      } else {
        throw new CommandException(ExitCode.USAGE, "Use either a key or --prefix and --within.");
      }
      return ExitCode.OK;
    }

    private RowPage fetch(Optional<String> after) {
      var request =
          new RowsRequest(
              table(),
              Optional.ofNullable(within),
              Optional.ofNullable(prefix),
              after,
              Optional.empty());
      return post("rows", request, RowPage.class);
    }

    private void print(Row row) {
      if (ctl.isJson()) {
        ctl.printJson(row);
      } else {
        var value = row.unreadable().map("can't be read: "::concat).orElse(row.value().toString());
        ctl.println(row.key() + "  " + value);
      }
    }
  }

  @Command(name = "delete-row", description = "Deletes one row of a view, with its index entries.")
  static final class DeleteRow extends OfTable {
    @Mixin private Confirmation confirmation;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "KEY",
        description =
            "The key of the row. For a compound key, pass each part as a separate argument.")
    private List<String> key;

    @Override
    public Integer call() {
      var row = String.join(" ", key) + table().map(" in table "::concat).orElse("");
      confirmation.require(ctl, () -> "permanently deletes row " + row + " of view " + name);
      return change(
          "delete-row",
          new RowRequest(table(), key),
          "Deleted the row. A later event or a rebuild may create it again.");
    }
  }
}
