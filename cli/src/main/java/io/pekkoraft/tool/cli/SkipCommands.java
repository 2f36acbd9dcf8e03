package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.projection.admin.ProjectionApi.NoFields;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SetOffsetRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SkipRequest;
import io.pekkoraft.internal.projection.admin.ProjectionApi.SkippedEvents;
import io.pekkoraft.tool.cli.ProjectionCommands.Named;
import java.time.Instant;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that let a projection continue without processing certain events.
 * The command {@code skip} skips the event on which a projection instance fails, {@code skipped}
 * lists the skipped events, and {@code set-offset} moves an instance to another offset. An instance
 * is the part of a projection that has one {@code ProjectionId} and its own offset.
 */
final class SkipCommands {
  private SkipCommands() {}

  @Command(
      name = "skip",
      description = "Skips the event on which an instance of a projection fails.")
  static final class Skip extends Named {
    @Mixin private Confirmation confirmation;

    @Parameters(
        index = "1",
        paramLabel = "INSTANCE",
        description = "The key of the instance's ProjectionId.")
    private String instance;

    @Parameters(
        index = "2",
        paramLabel = "OFFSET",
        description = "Offset of the event, as `ctl projections NAME` shows it with the failure.")
    private String offset;

    @Override
    public Integer call() {
      confirmation.require(
          ctl, () -> "lets projection " + name + " skip the event at offset " + offset);
      return change(
          "skip",
          new SkipRequest(instance, offset),
          "Skipped the event. `ctl skipped " + name + "` lists it.");
    }
  }

  @Command(name = "skipped", description = "Lists the events that a projection has skipped.")
  static final class Skipped extends Named {
    @Override
    public Integer call() {
      var result = post("skipped", new NoFields(), SkippedEvents.class);
      return ctl.show(result, () -> print(result));
    }

    private void print(SkippedEvents result) {
      if (result.count() == 0) {
        ctl.println(name + " has skipped no event.");
        return;
      }
      var table = new TextTable("TIME", "INSTANCE", "OFFSET", "ID", "NUMBER", "REASON", "CAUSE");
      for (var event : result.events()) {
        table.row(
            event.time(),
            event.instance(),
            event.offset(),
            event.persistenceId(),
            event.sequenceNr(),
            AdminJson.word(event.reason()),
            event.cause());
      }
      table.print(ctl.out());
      var unlisted = result.count() - result.events().size();
      if (unlisted > 0) {
        ctl.println(
            "The list has reached its size limit. Skipped events that are not listed: "
                + unlisted
                + ". Look for them in the logs of the nodes.");
      }
    }
  }

  @Command(
      name = "set-offset",
      description = "Lets a paused instance of a projection continue at an offset or a time.")
  static final class SetOffset extends Named {
    @Mixin private Confirmation confirmation;

    @Parameters(
        index = "1",
        paramLabel = "INSTANCE",
        description = "The key of the instance's ProjectionId.")
    private String instance;

    @Option(
        names = "--after",
        paramLabel = "OFFSET",
        description = "Continues after this offset. 0 is the beginning.")
    private Long offset;

    @Option(
        names = "--from",
        paramLabel = "TIME",
        description = "Continues from this time, such as 2027-01-31T12:00:00Z.")
    private Instant time;

    @Option(
        names = "--force",
        description =
            "Sets the offset even if the projection fills a view. The view is then incomplete until"
                + " it is rebuilt.")
    private boolean force;

    @Override
    public Integer call() {
      if ((offset == null) == (time == null)) {
        throw new CommandException(ExitCode.USAGE, "Use either --after or --from.");
      }
      confirmation.require(
          ctl,
          () ->
              "makes instance "
                  + instance
                  + " of projection "
                  + name
                  + " miss or repeat all events between its current offset and the new offset");
      return change(
          "set-offset",
          new SetOffsetRequest(
              instance, Optional.ofNullable(offset), Optional.ofNullable(time), force),
          "The offset was set. Run `ctl resume " + name + "` to continue from the new offset.");
    }
  }
}
