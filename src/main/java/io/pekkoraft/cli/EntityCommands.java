package io.pekkoraft.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists, reads and deletes stored entities. */
final class EntityCommands {
  private EntityCommands() {}

  /** A subcommand that concerns one entity type. */
  abstract static class TypeSubcommand extends CtlCommand.Subcommand {
    @Parameters(index = "0", paramLabel = "TYPE", description = "Name of the entity type.")
    String type;

    final ObjectNode body() {
      return JsonNodeFactory.instance.objectNode().put("type", type);
    }

    final JsonNode post(String action, JsonNode body, String resultField) {
      return ctl.post(CtlCommand.DEFAULT_TIMEOUT, "/raft/entities/" + action, body, resultField);
    }

    /** The result of each page, requested when the stream needs it. */
    final Stream<JsonNode> pages(
        String action, ObjectNode body, String cursorField, String resultField) {
      return Stream.iterate(
              post(action, body, resultField),
              Objects::nonNull,
              page ->
                  page.has("next")
                      ? post(action, body.set(cursorField, page.get("next")), resultField)
                      : null)
          .map(page -> page.get(resultField));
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
      pages("list", body(), "after", "entities")
          .flatMap(JsonNode::valueStream)
          .forEach(id -> printLine(id, id.asText()));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "events",
      description = {
        "Prints the events of an entity, one on each line: sequence number, time, tags and event.",
        "With --json, each line also has the serialized event in base64."
      })
  static final class Events extends TypeSubcommand {
    @Parameters(index = "1", paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Option(
        names = "--from",
        paramLabel = "NUMBER",
        description = "First sequence number. Default: 1.")
    private long from = 1;

    @Override
    public Integer call() {
      pages("events", body().put("entity", entity).put("from", from), "from", "events")
          .flatMap(JsonNode::valueStream)
          .forEach(event -> printLine(event, text(event)));
      return ExitCode.OK;
    }

    private static String text(JsonNode event) {
      return String.join(
          "  ",
          event.path("sequenceNr").asText(),
          event.path("timestamp").asText(),
          event.path("tags").toString(),
          event.has("event")
              ? event.path("manifest").asText().replaceFirst(".*[.$]", "")
                  + " "
                  + event.get("event")
              : event.has("text")
                  ? event.path("text").asText()
                  : event.path("manifest").asText()
                      + " can't be read: "
                      + event.path("unreadable").asText());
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
          post("delete", body().put("entity", entity), "deleted"),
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
      confirm(() -> "every entity of type " + type + " (now " + count() + ")");
      pages("remove-type", body(), "after", "removed").forEach(this::showProgress);
      return ctl.show(body().put("removed", removed), () -> ctl.println(summary()));
    }

    private long count() {
      return pages("list", body(), "after", "entities").mapToLong(JsonNode::size).sum();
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
