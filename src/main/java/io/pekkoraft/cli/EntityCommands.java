package io.pekkoraft.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists and repairs entities that can't be loaded. */
final class EntityCommands {
  private static final String PATH = "/raft/entities";

  private EntityCommands() {}

  private static JsonNode fetchExport(CtlCommand ctl, String entity) {
    var body = JsonNodeFactory.instance.objectNode().put("entity", entity);
    return ctl.post(CtlCommand.DEFAULT_TIMEOUT, PATH + "/export", body, "entity");
  }

  private static int postChange(CtlCommand ctl, String action, JsonNode export) {
    var response = ctl.post(CtlCommand.DEFAULT_TIMEOUT, PATH + "/" + action, export, "done");
    var line = "Entity " + export.path("entity").asText() + ": " + response.path("done").asText();
    return ctl.show(response, () -> ctl.println(line));
  }

  @Command(
      name = "entities",
      description =
          "Lists the entities that are set aside because they can't be loaded, with the reasons.")
  static final class SetAside extends CtlCommand.Subcommand {
    @Override
    public Integer call() {
      var report = ctl.get(PATH, response -> response.has("setAside"));
      var table = new Table("ENTITY", "REASON");
      report
          .path("setAside")
          .properties()
          .forEach(entity -> table.row(entity.getKey(), entity.getValue().asText()));
      return ctl.show(report, () -> table.print(ctl.out()));
    }
  }

  @Command(
      name = "export-entity",
      description = {
        "Prints the stored state of an entity and the events after that state as JSON, with the"
            + " serialized bytes in base64.",
        "Save the output before you repair or delete the entity."
      })
  static final class Export extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Override
    public Integer call() {
      ctl.printJson(fetchExport(ctl, entity));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "replace-entity",
      description = {
        "Replaces an entity with an edited export, for example without its last event.",
        "The command fails when the edited entity can't be loaded, or when the entity has changed"
            + " since the export."
      })
  static final class Replace extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "FILE", description = "Edited output of export-entity.")
    private Path file;

    @Override
    public Integer call() {
      return postChange(ctl, "replace", readExport());
    }

    private JsonNode readExport() {
      try {
        return new ObjectMapper().readTree(file.toFile());
      } catch (IOException e) {
        throw new CommandException(
            ExitCode.FAILED,
            "["
                + file
                + "] can't be read as JSON. Specify a file with the edited output of"
                + " export-entity.\n"
                + e);
      }
    }
  }

  @Command(
      name = "delete-entity",
      description = "Deletes an entity permanently. Its next command starts from the empty state.")
  static final class Delete extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "ENTITY", description = "Id of the entity.")
    private String entity;

    @Override
    public Integer call() {
      return postChange(ctl, "delete", fetchExport(ctl, entity));
    }
  }
}
