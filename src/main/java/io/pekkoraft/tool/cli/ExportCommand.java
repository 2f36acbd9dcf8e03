package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.tool.migration.file.ReadablePayload;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Receives an export from a node, and makes its payloads readable. */
@Command(
    name = "export",
    description = {
      "Writes the event store as JSON Lines, as of one instant, while the cluster keeps running.",
      "Without options it has everything, and `pekko-raft migrate` can read it.",
      "Machine groups are no part of the event store: only `ctl backup` has them."
    })
final class ExportCommand extends CtlCommand.Subcommand {
  /** Longer than the node waits for its groups and its cut, so that its error arrives first. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final StreamReadConstraints ANY_PAYLOAD =
      StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build();
  private static final ObjectMapper JSON =
      new ObjectMapper(
          JsonFactory.builder()
              .streamReadConstraints(ANY_PAYLOAD)
              .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
              .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
              .build());

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "A new file, which appears when it is complete. Default: standard output.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = {"-n", "--namespace"},
      paramLabel = "NAME",
      description = "Only this namespace. With --prefix or --tag, the default is the unnamed one.")
  private Optional<String> namespace = Optional.empty();

  @Option(names = "--prefix", paramLabel = "TEXT", description = "Only the ids that begin so.")
  private Optional<String> prefix = Optional.empty();

  @Option(names = "--tag", paramLabel = "TAG", description = "Only events and states with the tag.")
  private Optional<String> tag = Optional.empty();

  @Option(
      names = "--after",
      paramLabel = "OFFSET",
      description = "Only later events and states. Pass 0, or `next` of the last export's header.")
  private Optional<Long> after = Optional.empty();

  @Override
  public Integer call() {
    try {
      if (file.isPresent()) {
        save(file.get().toAbsolutePath());
      } else {
        print();
      }
      return ExitCode.OK;
    } catch (IOException e) {
      throw new CommandException(ExitCode.NO_OUTPUT, "The export can't be written: " + e + ".");
    }
  }

  private void print() throws IOException {
    try {
      copyTo(ctl.out());
    } catch (RuntimeException | OutOfMemoryError e) {
      // A pipe hides the exit code. This line is no JSON, so the next program fails as well.
      ctl.println("The export has failed, and is incomplete.");
      ctl.out().flush();
      throw e;
    }
  }

  /** Only the owner can read a temporary file, and so the export. */
  private void save(Path target) throws IOException {
    if (Files.exists(target)) {
      throw new CommandException(ExitCode.FAILED, "[" + target + "] exists. Name a new file.");
    }
    var unfinished = Files.createTempFile(target.getParent(), ".export-", ".unfinished");
    unfinished.toFile().deleteOnExit(); // For Ctrl-C.
    try {
      try (var out = Files.newBufferedWriter(unfinished);
          var channel = FileChannel.open(unfinished, StandardOpenOption.WRITE)) {
        copyTo(out);
        channel.force(true);
      }
      Files.move(unfinished, target);
      DataDirectory.sync(target.getParent());
    } finally {
      Files.deleteIfExists(unfinished);
    }
    ctl.warn(
        "The export in ["
            + target
            + "] is complete: "
            + ClusterCommands.bytes(Files.size(target))
            + ".");
  }

  private void copyTo(Writer out) throws IOException {
    try (var download = ctl.endpoints(TIMEOUT).download(path(), Exporter.MEDIA_TYPE);
        var in = JSON.createParser(new InputStreamReader(download, StandardCharsets.UTF_8))) {
      JsonNode line;
      do {
        line = receive(in);
        makeReadable(line.path("payload"));
        makeReadable(line.path("metadata"));
        JSON.writeValue(out, line);
        out.write('\n');
      } while (!line.path("type").asText().equals("end"));
      out.flush();
    }
  }

  private String path() {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    namespace.ifPresent(it -> query.add("namespace=" + CtlCommand.urlEncoded(it)));
    prefix.ifPresent(it -> query.add("prefix=" + CtlCommand.urlEncoded(it)));
    tag.ifPresent(it -> query.add("tag=" + CtlCommand.urlEncoded(it)));
    after.ifPresent(it -> query.add("after=" + it));
    return "/raft/export" + query;
  }

  private static JsonNode receive(JsonParser in) {
    try {
      JsonNode line = JSON.readTree(in);
      if (line.has(Exporter.FAILURE)) {
        throw new CommandException(
            ExitCode.FAILED, "The export has failed: " + line.get(Exporter.FAILURE).asText());
      }
      return line;
    } catch (IOException e) {
      throw new CommandException(
          ExitCode.FAILED,
          "The export has failed, because the transfer broke off ("
              + e
              + "). Check that the node is running, and that the output is read without a pause of"
              + " a minute.");
    }
  }

  private static void makeReadable(JsonNode value) {
    if (value instanceof ObjectNode payload) {
      var base64 = payload.remove("base64"); // It goes last, since people don't read it.
      var bytes = Base64.getDecoder().decode(base64.asText());
      ReadablePayload.of(
              payload.get("serializerId").asInt(), payload.get("manifest").asText(), bytes)
          .ifPresent(json -> payload.putRawValue("json", new RawValue(json)));
      payload.set("base64", base64);
    }
  }
}
