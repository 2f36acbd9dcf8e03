package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.internal.admin.api.ArchiveApi;
import io.pekkoraft.internal.admin.api.EntityApi.DeleteRequest;
import io.pekkoraft.internal.admin.api.EntityApi.DeletedEntity;
import io.pekkoraft.internal.admin.api.EntityApi.EventView;
import io.pekkoraft.internal.admin.api.EntityApi.EventsPage;
import io.pekkoraft.internal.admin.api.EntityApi.EventsRequest;
import io.pekkoraft.internal.admin.api.EntityApi.IdsPage;
import io.pekkoraft.internal.admin.api.EntityApi.IdsRequest;
import io.pekkoraft.internal.admin.api.EntityApi.RemovalPage;
import io.pekkoraft.internal.admin.api.EntityApi.RemovalRequest;
import io.pekkoraft.internal.admin.api.EntityApi.TypeNames;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists, reads and deletes stored entities. */
final class EntityCommands {
  private EntityCommands() {}

  private static <T> T post(CtlCommand ctl, String action, Object request, Class<T> result) {
    return ctl.endpoints().post("/raft/entities/" + action, request, result).value();
  }

  /** Fetches each page when the stream needs it, with the cursor of the page before. */
  static <P, C> Stream<P> pages(Function<Optional<C>, P> fetch, Function<P, Optional<C>> next) {
    return Stream.iterate(
        fetch.apply(Optional.empty()),
        Objects::nonNull,
        page -> next.apply(page).isPresent() ? fetch.apply(next.apply(page)) : null);
  }

  private static Stream<String> ids(CtlCommand ctl, String type) {
    Function<Optional<String>, IdsPage> fetch =
        after -> post(ctl, "list", new IdsRequest(type, after, Optional.empty()), IdsPage.class);
    return pages(fetch, IdsPage::next).flatMap(page -> page.entities().stream());
  }

  @Command(name = "types", description = "Lists the types that have stored entities.")
  static final class Types extends CtlCommand.Subcommand {
    @Option(
        names = "--count",
        description = "Counts the entities of each type, by listing all their ids.")
    private boolean counts;

    @Override
    public Integer call() {
      var table = counts ? new Table("TYPE", "ENTITIES") : new Table("TYPE");
      @JsonInclude(JsonInclude.Include.NON_ABSENT)
      record Row(String type, Optional<Long> entities) {}
      for (var type :
          ctl.endpoints().get("/raft/entities/types", TypeNames.class).value().types()) {
        var row = new Row(type, counts ? Optional.of(ids(ctl, type).count()) : Optional.empty());
        table.row(Stream.concat(Stream.of(type), row.entities().stream()).toArray());
        if (ctl.isJson()) {
          ctl.printJson(row);
        }
      }
      if (!ctl.isJson()) {
        table.print(ctl.out());
      }
      return ExitCode.OK;
    }
  }

  /** A subcommand that concerns one entity type. */
  abstract static class TypeSubcommand extends CtlCommand.Subcommand {
    @Parameters(index = "0", paramLabel = "TYPE", description = "Name of the entity type.")
    String type;

    final void printLine(Object item, String text) {
      if (ctl.isJson()) {
        ctl.printJson(item);
      } else {
        ctl.println(text);
      }
    }
  }

  /** A subcommand that destroys data. */
  abstract static class Destructive extends TypeSubcommand {
    @Mixin private Confirmation confirmation;

    final void confirm(Supplier<String> victim) {
      confirmation.require(
          ctl,
          () ->
              "permanently deletes "
                  + victim.get()
                  + ", with all events, snapshots and states. Rows of views stay");
    }
  }

  @Command(
      name = "entities",
      description =
          "Lists the ids of the entities of a type, one on each line, in no particular order.")
  static final class Entities extends TypeSubcommand {
    @Override
    public Integer call() {
      ids(ctl, type).forEach(id -> printLine(id, id));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "events",
      description = {
        "Prints the events of an entity, one on each line: sequence number, time, event and tags.",
        "With --json, each line also has the serialized event in base64."
      })
  static final class Events extends TypeSubcommand {
    private static final long FOLLOW_INTERVAL_MILLIS = 250;

    @Parameters(index = "1", paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Option(
        names = "--from",
        paramLabel = "NUMBER",
        description = "First sequence number. Default: 1.")
    private long from = 1;

    @Option(
        names = {"-f", "--follow"},
        description =
            "Waits for further events, also while no node answers, until you press Ctrl-C.")
    private boolean follows;

    @Option(
        names = "--time",
        paramLabel = "TIME",
        converter = ArchiveCommands.Time.class,
        description =
            "Reads the entity from the archive, as it was at a time such as 2027-01-31T14:05:00Z.")
    private Instant time;

    @Mixin private ProgressBar progress;

    @Override
    public Integer call() throws InterruptedException {
      if (follows && time != null) {
        throw new CommandException(ExitCode.USAGE, "Use either --follow or --time.");
      }
      if (StandardOutput.isTerminal() && !ctl.isJson()) {
        ctl.println(columns("NUMBER", "TIME", "EVENT"));
      }
      printNewEvents();
      var isFailing = false;
      while (follows) {
        ctl.out().flush();
        TimeUnit.MILLISECONDS.sleep(FOLLOW_INTERVAL_MILLIS);
        try {
          printNewEvents();
          isFailing = false;
        } catch (CommandException failure) {
          if (failure.exitCode() == ExitCode.NO_OUTPUT) {
            throw failure;
          }
          if (!isFailing) {
            ctl.warn("The events can't be read now; trying again. " + failure.getMessage());
          }
          isFailing = true;
        }
      }
      return ExitCode.OK;
    }

    private EventsPage fetch(Optional<Long> next) {
      if (time != null) {
        var past = new ArchiveApi.EntityRequest(type, entity, time, Optional.of(next.orElse(from)));
        return ArchiveCommands.ask(ctl, progress, "events", past).page().orElseThrow();
      }
      var request =
          new EventsRequest(type, entity, Optional.of(next.orElse(from)), Optional.empty());
      return post(ctl, "events", request, EventsPage.class);
    }

    private void printNewEvents() {
      pages(this::fetch, EventsPage::next)
          .flatMap(page -> page.events().stream())
          .forEach(
              event -> {
                printLine(event, text(event));
                from = event.sequenceNr() + 1;
              });
    }

    private static String columns(Object number, Object time, String event) {
      return String.format(Locale.ROOT, "%-6s  %-24s  %s", number, time, event);
    }

    private static String text(EventView event) {
      var tags = event.tags().isEmpty() ? "" : "  tags: " + String.join(", ", event.tags());
      return columns(event.sequenceNr(), event.timestamp(), payload(event) + tags);
    }

    private static String payload(EventView event) {
      return event
          .event()
          .map(json -> event.manifest().replaceFirst(".*[.$]", "") + " " + json)
          .or(event::text)
          .orElse(event.manifest() + " can't be read: " + event.unreadable().orElse(""));
    }
  }

  @Command(
      name = "delete-entity",
      description = "Deletes the stored data of an entity. Stop a persistent actor first.")
  static final class Delete extends Destructive {
    @Parameters(index = "1", paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Override
    public Integer call() {
      var name = "entity " + entity + " of type " + type;
      confirm(() -> name);
      return ctl.show(
          post(ctl, "delete", new DeleteRequest(type, entity), DeletedEntity.class),
          () ->
              ctl.println(
                  "Deleted "
                      + name
                      + ". A persistent actor that still runs keeps its state in memory."
                      + " Rows of views stay; `ctl delete-row` deletes them."));
    }
  }

  @Command(
      name = "remove-type",
      description = {
        "Deletes all entities of a type permanently.",
        "Refused while Cluster Sharding runs the type, or if it was written lately.",
        "If the command is interrupted, run it again."
      })
  static final class RemoveType extends Destructive {
    @Option(
        names = "--min-idle",
        paramLabel = "SECONDS",
        description = "Time for which the type must not have been written. Default: 3600.")
    private Long minIdleSeconds;

    private long removed;

    @Override
    public Integer call() {
      if (minIdleSeconds != null && minIdleSeconds < 0) {
        throw new CommandException(ExitCode.USAGE, "--min-idle must not be negative.");
      }
      confirm(() -> "every entity of type " + type + " (now " + ids(ctl, type).count() + ")");
      pages(this::removeSome, RemovalPage::next).forEach(this::showProgress);
      record Result(String type, long removed) {}
      return ctl.show(new Result(type, removed), () -> ctl.println(summary()));
    }

    private RemovalPage removeSome(Optional<String> after) {
      var request = new RemovalRequest(type, after, Optional.ofNullable(minIdleSeconds));
      return post(ctl, "remove-type", request, RemovalPage.class);
    }

    private void showProgress(RemovalPage page) {
      removed += page.removed();
      if (StandardOutput.isTerminal() && !ctl.isJson()) {
        ctl.out().append(summary()).append('\r').flush();
      }
    }

    private String summary() {
      return "Removed entities of type " + type + ": " + removed;
    }
  }
}
