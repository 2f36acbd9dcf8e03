package io.pekkoraft.tool.cli;

import static io.pekkoraft.tool.cli.CommandException.requireUsage;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.EntityApi.CleanupRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.Item;
import io.pekkoraft.internal.ops.adminapi.EntityApi.PreviewRequest;
import io.pekkoraft.internal.ops.adminapi.EntityApi.ReplaceRequest;
import io.pekkoraft.internal.ops.repair.CleanupRun;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.ops.repair.RepairReport.Change;
import io.pekkoraft.internal.ops.repair.RepairReport.Status;
import io.pekkoraft.internal.store.Payload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that replace a stored event, or delete events, snapshots or whole
 * entities. Each command first requests a preview of the changes, prints the preview, and asks for
 * confirmation.
 */
final class RepairCommands {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_LISTED = 20;
  private static final String RESET_HELP =
      "Also removes the entity's last sequence number and revision, so that both start at 1 again"
          + " if the persistence id is reused.";

  private RepairCommands() {}

  abstract static class Repair extends EntityCommands.InNamespace {
    @Option(
        names = "--force",
        description =
            "Makes the change even if an entity cannot recover afterwards, or a projection misses"
                + " events.")
    private boolean forces;

    @Mixin private Confirmation confirmation;

    final Set<RepairOption> options(Map<RepairOption, Boolean> flags) {
      var options = EnumSet.allOf(RepairOption.class);
      options.removeIf(it -> !(it == RepairOption.FORCE ? forces : flags.getOrDefault(it, false)));
      return options;
    }

    final <T> T post(String action, Object request, Class<T> result) {
      return ctl.endpoints(TIMEOUT).post("/raft/entities/" + action, request, result).value();
    }

    /**
     * Prints the preview, asks for confirmation, applies the changes, and prints the result. With
     * {@code --json}, at most one report is printed: the preview if no change is planned or the
     * user does not confirm, and otherwise the result.
     *
     * @return the exit code, which indicates a failure if any change was rejected because it needs
     *     {@code --force}, or was skipped, for example because its entity has been written since
     *     the preview
     */
    final int run(RepairReport preview, Supplier<RepairReport> apply) {
      var planned = preview.with(Status.PLANNED);
      list("To change:", planned);
      list("Refused without --force:", preview.with(Status.REFUSED));
      var result = preview;
      if (!planned.isEmpty()) {
        preview.notes().forEach(this::say);
        confirm(preview, planned.size());
        result = apply.get();
        var known = Set.copyOf(preview.with(Status.REFUSED));
        list(
            "Refused now:",
            result.with(Status.REFUSED).stream().filter(it -> !known.contains(it)).toList());
        list("Skipped:", result.with(Status.SKIPPED));
      }
      var refused = result.with(Status.REFUSED).size();
      var skipped = result.with(Status.SKIPPED).size();
      var summary =
          String.format(
              Locale.ROOT,
              "Changed: %d. Refused: %d. Skipped: %d.",
              result.with(Status.DONE).size(),
              refused,
              skipped);
      ctl.show(result, () -> say(summary));
      return refused + skipped == 0 ? ExitCode.OK : ExitCode.FAILED;
    }

    private void confirm(RepairReport preview, int ids) {
      try {
        confirmation.require(
            ctl, () -> "permanently changes " + BackupCommand.count(ids, "persistence id"));
      } catch (CommandException noConsent) {
        ctl.show(preview, () -> {});
        throw noConsent;
      }
    }

    private void list(String heading, List<Change> changes) {
      if (!changes.isEmpty()) {
        say(heading);
      }
      for (var change : changes.subList(0, Math.min(changes.size(), MAX_LISTED))) {
        say(
            "  "
                + change.id()
                + ": "
                + (change.status() == Status.SKIPPED
                    ? "the entity was written to after the preview"
                    : change.description()));
        change.risks().forEach(risk -> say("    " + risk));
      }
      if (changes.size() > MAX_LISTED) {
        say("  and " + (changes.size() - MAX_LISTED) + " more, which --json lists");
      }
    }

    private void say(String line) {
      if (!ctl.isJson()) {
        ctl.println(line);
        ctl.out().flush();
      }
    }
  }

  abstract static class Deleting extends Repair {
    @Mixin private ProgressBar progress;
    private double applied;

    final int run(CleanupScope cleanup) {
      var preview =
          CleanupRun.previewAll(after -> {
            // The node lists the persistence ids in the order of their Pekko slices (1024 hash
            // buckets), so the slice of the last id measures the progress.
            var slice = after.map(Slices::sliceOf);
            slice.ifPresent(it -> progress.show((double) it / Slices.COUNT, "Preview"));
            return post(
                "preview-cleanup",
                new PreviewRequest(namespace, cleanup, after),
                CleanupRun.Page.class);
          });
      progress.end();
      if (preview.changes().isEmpty() && !cleanup.byPrefix()) {
        throw new CommandException(
            ExitCode.FAILED,
            cleanup.id()
                + " has no such data to delete. Check the id, the namespace and any sequence"
                + " numbers that you have given.");
      }
      return run(preview, () -> apply(cleanup, preview));
    }

    private RepairReport apply(CleanupScope cleanup, RepairReport preview) {
      var total = preview.with(Status.PLANNED).size();
      try {
        return CleanupRun.applyAll(
            preview,
            versions -> {
              var report =
                  post(
                      "cleanup",
                      new CleanupRequest(namespace, cleanup, versions),
                      RepairReport.class);
              applied += versions.size();
              progress.show(applied / total, "Deleting");
              return report;
            });
      } finally {
        progress.end();
      }
    }
  }

  abstract static class DeletingOfId extends Deleting {
    @Parameters(paramLabel = "ID", description = ID_HELP)
    private String id;

    final int run(Data data, long from, Optional<Long> to, Map<RepairOption, Boolean> flags) {
      requireUsage(
          0 <= from && from <= to.orElse(from),
          "The sequence numbers must not be negative, and --from must not be greater than --to.");
      return run(new CleanupScope(data, id, false, from, to, Optional.empty(), options(flags)));
    }
  }

  @Command(
      name = "delete-entity",
      description =
          "Deletes the stored data of an entity. If the entity is a persistent actor, stop it"
              + " first.")
  static final class DeleteEntity extends DeletingOfId {
    @Option(names = "--reset", description = RESET_HELP)
    private boolean resets;

    @Override
    public Integer call() {
      return run(Data.ENTITIES, 0, Optional.empty(), Map.of(RepairOption.RESET_NUMBERS, resets));
    }
  }

  @Command(
      name = "delete-events",
      description = "Deletes those events of an entity that are covered by its snapshot.")
  static final class DeleteEvents extends DeletingOfId {
    @Option(
        names = "--to",
        paramLabel = "NUMBER",
        description =
            "The sequence number of the last event to delete. Default: the sequence number of the"
                + " newest snapshot.")
    private Optional<Long> to = Optional.empty();

    @Override
    public Integer call() {
      return run(Data.EVENTS, 0, to, Map.of());
    }
  }

  @Command(name = "drop-snapshots", description = "Deletes snapshots of an entity, by default all.")
  static final class DropSnapshots extends DeletingOfId {
    @Option(
        names = "--from",
        paramLabel = "NUMBER",
        description = "Deletes only snapshots with this or a higher sequence number.")
    private long from;

    @Option(
        names = "--to",
        paramLabel = "NUMBER",
        description = "Deletes only snapshots with this or a lower sequence number.")
    private Optional<Long> to = Optional.empty();

    @Override
    public Integer call() {
      return run(Data.SNAPSHOTS, from, to, Map.of());
    }
  }

  @Command(
      name = "cleanup",
      description = {
        "Deletes entities, their old events or their snapshots, by prefix and age.",
        "If the command is interrupted, run it again."
      })
  static final class CleanUp extends Deleting {
    @Option(
        names = "--prefix",
        required = true,
        paramLabel = "PREFIX",
        description =
            "Selects the persistence ids with this prefix, such as 'Cart|' for an entity type.")
    private String prefix;

    @Option(
        names = "--delete",
        paramLabel = "DATA",
        description =
            "What to delete: entities (the default), events (up to the newest snapshot) or"
                + " snapshots.")
    private Data data = Data.ENTITIES;

    @Option(
        names = "--older-than",
        paramLabel = "AGE",
        description =
            "Selects only the entities whose newest data is older than this, such as 90d or 12h.")
    private Optional<String> age = Optional.empty();

    @Option(
        names = "--only-empty",
        description =
            "Selects only the persistence ids that have no events, snapshots or durable state"
                + " left.")
    private boolean onlyEmpty;

    @Option(
        names = "--in-use",
        description =
            "Deletes even if the entities appear to be in use, because Cluster Sharding runs their"
                + " type or one of them was written in the last hour.")
    private boolean inUse;

    @Option(names = "--reset", description = RESET_HELP)
    private boolean resets;

    @Override
    public Integer call() {
      var options =
          options(
              Map.of(
                  RepairOption.ONLY_EMPTY,
                  onlyEmpty,
                  RepairOption.IN_USE,
                  inUse,
                  RepairOption.RESET_NUMBERS,
                  resets));
      return run(
          new CleanupScope(
              data, prefix, true, 0, Optional.empty(), age.map(CleanUp::parse), options));
    }

    /**
     * Parses an age in days or hours, such as {@code 90d} or {@code 12h}. The unit "m" is
     * deliberately not supported, because it could be read as either minutes or months.
     */
    private static Duration parse(String age) {
      requireUsage(
          age.matches("[0-9]{1,5}[dh]"), "--older-than takes days or hours, as in 90d or 12h.");
      return Duration.parse((age.endsWith("d") ? "P" : "PT") + age);
    }
  }

  @Command(
      name = "replace-event",
      description = {
        "Replaces the payload of an event, and deletes the snapshots that include it.",
        "The event keeps its sequence number, offset, timestamp and tags."
      })
  static final class ReplaceEvent extends Repair {
    private static final int STRING_SERIALIZER = 20;

    @Parameters(
        paramLabel = "FILE",
        description =
            "A file with one event as `ctl events --json` prints it, in which you have edited the"
                + " field payload.json or payload.text.")
    private Path file;

    @Option(
        names = "--bytes",
        paramLabel = "FILE",
        description =
            "A file with the new payload in serialized form, for binary formats such as Protobuf.")
    private Path bytes;

    @Option(names = "--keep-snapshots", description = "Keeps the snapshots that include the event.")
    private boolean keepsSnapshots;

    @Override
    public Integer call() throws IOException {
      var event = readEvent();
      var shown = event.payload();
      requireUsage(
          event.offset().isPresent()
              && event.sequenceNr().isPresent()
              && shown.base64().isPresent(),
          file
              + " must contain an event as `ctl events --json` prints it, with its offset, its"
              + " sequence number and the field payload.base64, which identifies the old payload.");
      var old =
          new Payload(shown.serializerId(), shown.manifest(), Bytes.wrap(shown.base64().get()));
      var edited =
          shown
              .json()
              .filter(json -> !json.isNull())
              .map(Object::toString)
              .or(() -> shown.text().filter(text -> shown.serializerId() == STRING_SERIALIZER));
      requireUsage(
          bytes != null || edited.isPresent(),
          "The event is neither JSON nor a string. Give its new payload with --bytes.");
      var request =
          new ReplaceRequest(
              namespace,
              event.id(),
              event.sequenceNr().get(),
              event.offset().get(),
              old.sha256(),
              shown.serializerId(),
              shown.manifest(),
              bytes == null
                  ? edited.get().getBytes(StandardCharsets.UTF_8)
                  : Files.readAllBytes(bytes),
              bytes == null && shown.json().isPresent(),
              options(Map.of(RepairOption.KEEP_SNAPSHOTS, keepsSnapshots)));
      var preview = post("preview-replacement", request, RepairReport.class);
      if (preview.changes().isEmpty()) {
        ctl.warn("The event has this payload already.");
      }
      return run(preview, () -> post("replacement", request, RepairReport.class));
    }

    private Item readEvent() {
      var strict = AdminJson.builder().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
      try {
        return strict.build().readValue(file.toFile(), Item.class);
      } catch (IOException e) {
        throw new CommandException(
            ExitCode.USAGE,
            file
                + " must contain exactly one event as `ctl events --json` prints it: "
                + e.getMessage());
      }
    }
  }
}
