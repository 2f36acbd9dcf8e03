package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupWriter;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import io.pekkoraft.internal.recovery.export.ExportLine;
import io.pekkoraft.internal.recovery.export.ExportOffset;
import io.pekkoraft.internal.recovery.export.Exporter;
import io.pekkoraft.internal.recovery.export.LineJson;
import io.pekkoraft.tool.migration.file.ReadablePayload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ctl export} command, which writes the content of the event store (this library's
 * replicated storage for Pekko Persistence) as JSON Lines. The command downloads a backup of the
 * event store into a temporary directory, opens the databases there, and writes their content. The
 * nodes send the files as they do for any backup.
 */
@Command(
    name = "export",
    description = {
      "Writes the event store as JSON Lines, as of one instant, while the cluster keeps running.",
      "Without options, the export contains the whole event store, and `pekko-raft migrate` can"
          + " read it.",
      "The command needs temporary disk space for a full backup of the event store, even if options"
          + " restrict the export.",
      "Machine groups (started with ClusterRaft) are not part of the event store and are not"
          + " exported. Use `ctl backup` to save them."
    })
final class ExportCommand extends CtlCommand.Subcommand {
  /**
   * How long the command waits by default for each response of the node, and for each further piece
   * of the backup that it downloads. This timeout does not limit the duration of the whole export.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final ObjectMapper JSON =
      LineJson.builder()
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET, StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
          .addModule(new SimpleModule().addSerializer(ExportLine.Value.class, new ReadableValue()))
          .build();

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description =
          "The file to write. It must not exist yet, and appears only when the export is complete."
              + " Default: standard output.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = {"-n", "--namespace"},
      paramLabel = "NAME",
      description =
          "Exports only this namespace. Default: all namespaces, or only the default namespace if"
              + " --prefix or --tag is given.")
  private Optional<String> namespace = Optional.empty();

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "Exports only the persistence ids with this prefix.")
  private Optional<String> prefix = Optional.empty();

  @Option(
      names = "--tag",
      paramLabel = "TAG",
      description = "Exports only the events and durable states with this tag.")
  private Optional<String> tag = Optional.empty();

  @Option(
      names = "--after",
      paramLabel = "OFFSET",
      description =
          "Exports only the events and durable states after this offset, for an incremental export."
              + " Pass 0 for the first export, and then the field `next` from the header line of"
              + " the previous export. If the previous export was made without --after, some events"
              + " may be exported again.")
  private Optional<Long> after = Optional.empty();

  @Option(
      names = "--rate",
      paramLabel = "MIB",
      description = "Limits the bandwidth, in MiB per second. Default: ${DEFAULT-VALUE}.")
  private int rate = 128;

  @Mixin private ScratchDirectory scratch;
  @Mixin private ProgressBar progress;

  @Override
  public Integer call() {
    CommandException.requireUsage(rate >= 1, "--rate must be at least 1, but was " + rate + ".");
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
      // Append a line that is not JSON, so that the next program in a pipeline fails as well. A
      // pipeline hides this command's exit code, and the export could otherwise appear complete.
      ctl.println("The export has failed, and is incomplete.");
      ctl.out().flush();
      throw e;
    }
  }

  /**
   * Writes the export to a temporary file, and renames that file to {@code target} when it is
   * complete. A temporary file is readable only by its owner, and the export keeps these
   * permissions.
   */
  private void save(Path target) throws IOException {
    if (Files.exists(target)) {
      throw new CommandException(ExitCode.FAILED, "[" + target + "] exists. Name a new file.");
    }
    var unfinished = Files.createTempFile(target.getParent(), ".export-", ".unfinished");
    unfinished.toFile().deleteOnExit(); // Delete the file after Ctrl-C as well.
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
    var selection =
        new ExportLine.Selection(
            namespace.map(it -> Namespace.named(it).name()), prefix, tag, after);
    var request = new ExportOffset.Request(after);
    var next =
        ctl.endpoints(TIMEOUT)
            .post("/raft/export/offset", request, ExportOffset.class)
            .value()
            .next();
    try {
      scratch.use(space -> progress.of(listener -> export(selection, next, space, listener, out)));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    out.flush();
  }

  private BackupInfo export(
      ExportLine.Selection selection,
      long next,
      ScratchArea space,
      Consumer<BackupProgress> listener,
      Writer out) {
    var backup = receive(space, listener);
    var info = backup.info();
    progress.end();
    // Show the progress of writing the lines only if they go to a file. On a terminal, the progress
    // bar would be mixed with the exported lines.
    DoubleConsumer written =
        share -> file.ifPresent(it -> listener.accept(new BackupProgressValue(0, share)));
    try (var staged = space.groups(0, info.eventGroups() - 1)) {
      IntStream.range(0, info.eventGroups()).forEach(group -> staged.moveFrom(backup, group));
      return staged.readAll(groups -> {
        Exporter.write(selection, info.time(), next, groups, line -> write(line, out), written);
        return info;
      });
    }
  }

  private BackupDirectory receive(ScratchArea space, Consumer<BackupProgress> listener) {
    var directory = space.directory().resolve("backup");
    Consumer<BackupProgress> requireRoomForRest =
        done -> space.requireRoom().accept((long) (done.bytes() / done.fraction()) - done.bytes());
    new BackupWriter(
            directory,
            (long) rate << 20,
            requireRoomForRest.andThen(listener),
            progress::isCancelled)
        .write(() -> ctl.endpoints(TIMEOUT).download("/raft/export/files", BackupNode.MEDIA_TYPE));
    return BackupDirectory.open(directory);
  }

  private static void write(ExportLine line, Writer out) {
    try {
      JSON.writeValue(out, line);
      out.write('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Serializes a payload, and adds a readable JSON form if the payload can be decoded. The base64
   * bytes are written last, so that a person sees the readable fields first.
   */
  private static final class ReadableValue extends JsonSerializer<ExportLine.Value> {
    @Override
    public void serialize(ExportLine.Value value, JsonGenerator out, SerializerProvider serializers)
        throws IOException {
      var bytes = value.base64().orElseThrow();
      out.writeStartObject();
      out.writeNumberField("serializerId", value.serializerId());
      out.writeStringField("manifest", value.manifest());
      var json = ReadablePayload.of(value.serializerId(), value.manifest(), bytes);
      if (json.isPresent()) {
        out.writeFieldName("json");
        out.writeRawValue(json.get());
      }
      out.writeBinaryField("base64", bytes);
      out.writeEndObject();
    }
  }
}
