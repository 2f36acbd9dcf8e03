package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists, reads and deletes stored entities. */
final class EntityCommands {
  private EntityCommands() {}

  private static JsonNode post(CtlCommand ctl, String action, JsonNode body, String resultField) {
    return ctl.post(CtlCommand.DEFAULT_TIMEOUT, "/raft/entities/" + action, body, resultField);
  }

  /** The result of each page, requested when the stream needs it. */
  private static Stream<JsonNode> pages(
      CtlCommand ctl, String action, ObjectNode body, String cursorField, String resultField) {
    return Stream.iterate(
            post(ctl, action, body, resultField),
            Objects::nonNull,
            page ->
                page.has("next")
                    ? post(ctl, action, body.set(cursorField, page.get("next")), resultField)
                    : null)
        .map(page -> page.get(resultField));
  }

  private static long count(CtlCommand ctl, String type) {
    var body = JsonNodeFactory.instance.objectNode().put("type", type);
    return pages(ctl, "list", body, "after", "entities").mapToLong(JsonNode::size).sum();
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
      for (var name :
          ctl.get("/raft/entities/types", response -> response.has("types")).get("types")) {
        var row = JsonNodeFactory.instance.objectNode().put("type", name.asText());
        if (counts) {
          row.put("entities", count(ctl, name.asText()));
        }
        table.row(row.valueStream().map(JsonNode::asText).toArray());
        if (ctl.isJson()) {
          ctl.out().println(row);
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

    final ObjectNode body() {
      return JsonNodeFactory.instance.objectNode().put("type", type);
    }

    final void printLine(JsonNode item, String text) {
      if (ctl.isJson()) {
        ctl.out().println(item);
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
          () -> "permanently deletes " + victim.get() + ", with all events, snapshots and states");
    }
  }

  @Command(
      name = "entities",
      description =
          "Lists the ids of the entities of a type, one on each line, in no particular order.")
  static final class Entities extends TypeSubcommand {
    @Override
    public Integer call() {
      pages(ctl, "list", body(), "after", "entities")
          .flatMap(JsonNode::valueStream)
          .forEach(id -> printLine(id, id.asText()));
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

    @Override
    public Integer call() throws InterruptedException {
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

    private void printNewEvents() {
      pages(ctl, "events", body().put("entity", entity).put("from", from), "from", "events")
          .flatMap(JsonNode::valueStream)
          .forEach(
              event -> {
                printLine(event, text(event));
                from = event.path("sequenceNr").asLong() + 1;
              });
    }

    private static String columns(String number, String time, String event) {
      return String.format(Locale.ROOT, "%-6s  %-24s  %s", number, time, event);
    }

    private static String text(JsonNode event) {
      var tags =
          event.path("tags").isEmpty()
              ? ""
              : "  tags: " + StatusCommands.commaSeparated(event.get("tags"));
      return columns(
          event.path("sequenceNr").asText(),
          event.path("timestamp").asText(),
          payload(event) + tags);
    }

    private static String payload(JsonNode event) {
      var manifest = event.path("manifest").asText();
      if (event.has("event")) {
        return manifest.replaceFirst(".*[.$]", "") + " " + event.get("event");
      }
      return event
          .path("text")
          .asText(manifest + " can't be read: " + event.path("unreadable").asText());
    }
  }

  @Command(
      name = "delete-entity",
      description = "Deletes an entity permanently. Its next command starts from the empty state.")
  static final class Delete extends Destructive {
    @Parameters(index = "1", paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Override
    public Integer call() {
      var name = "entity " + entity + " of type " + type;
      confirm(() -> name);
      return ctl.show(
          post(ctl, "delete", body().put("entity", entity), "deleted"),
          () -> ctl.println("Deleted " + name + "."));
    }
  }

  @Command(
      name = "remove-type",
      description = {
        "Deletes all entities of a type permanently. No node may still use the type.",
        "If the command is interrupted, run it again."
      })
  static final class RemoveType extends Destructive {
    private long removed;

    @Override
    public Integer call() {
      confirm(() -> "every entity of type " + type + " (now " + count(ctl, type) + ")");
      pages(ctl, "remove-type", body(), "after", "removed").forEach(this::showProgress);
      return ctl.show(body().put("removed", removed), () -> ctl.println(summary()));
    }

    private void showProgress(JsonNode count) {
      removed += count.asLong();
      if (StandardOutput.isTerminal() && !ctl.isJson()) {
        ctl.out().append(summary()).append('\r').flush();
      }
    }

    private String summary() {
      return "Removed entities of type " + type + ": " + removed;
    }
  }
}
