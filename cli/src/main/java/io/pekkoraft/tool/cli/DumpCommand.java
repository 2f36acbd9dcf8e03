package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.store.replica.ReplicaSerializer;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code journal dump} command, which prints the terms, votes and log entries that each Raft
 * peer has written to the journal of a stopped node. The journal is the write-ahead log on the
 * node's disk, and is shared by the peers that run on that node.
 */
@Command(
    name = "dump",
    description = {
      "Prints the events that each Raft peer has written to the node's journal (its write-ahead"
          + " log), in the order in which they were written.",
      "The events include terms, votes and entries, even those that were replaced later. With"
          + " --from or --to, only entries are printed."
    })
final class DumpCommand extends CliCommand implements Callable<Integer> {
  private static final ObjectMapper CBOR = new ObjectMapper(new CBORFactory());
  private static final ObjectMapper JSON =
      AdminJson.builder()
          .addModule(
              new SimpleModule()
                  .addSerializer(Incarnation.class, ToStringSerializer.instance)
                  .addSerializer(Configuration.class, ToStringSerializer.instance)
                  .addSerializer(SnapshotMeta.class, ToStringSerializer.instance))
          .build();

  private record Line(String group, String peer, String event, Object details) {}

  private record Entry(LogIndex index, Term term, LogEntry.Kind kind, int bytes, String content) {}

  @Parameters(
      paramLabel = "DIR",
      description = "The data directory of the node (pekko-raft.data-dir).")
  private Path directory;

  @Option(names = "--group", paramLabel = "GROUP", description = "Prints only this group.")
  private String group;

  @Option(names = "--peer", paramLabel = "PEER", description = "Prints only this peer.")
  private String peer;

  @Option(
      names = "--from",
      paramLabel = "INDEX",
      defaultValue = "0",
      description = "First log index to print.")
  private long from;

  @Option(
      names = "--to",
      paramLabel = "INDEX",
      defaultValue = "9223372036854775807",
      description = "Last log index to print.")
  private long to;

  @Option(
      names = "--commands",
      description =
          "Also prints the content of CBOR commands as JSON. Commands may hold confidential data.")
  private boolean printsCommands;

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  private boolean isDamaged;

  @Override
  public Integer call() {
    try (var data = ReadOnlyDataDir.open(directory, null)) {
      data.peers().stream().filter(this::isSelected).forEach(it -> data.read(it, new Printer(it)));
    }
    return isDamaged ? ExitCode.DAMAGED : ExitCode.OK;
  }

  private boolean isSelected(PeerName name) {
    return (group == null || group.equals(name.group()))
        && (peer == null || peer.equals(name.peer()));
  }

  private boolean hasIndexRange() {
    return from > 0 || to < Long.MAX_VALUE;
  }

  private final class Printer implements PeerEventListener {
    private final PeerName name;

    private Printer(PeerName name) {
      this.name = name;
    }

    @Override
    public void damage(String reason) {
      isDamaged = true;
      print("Damage", "DAMAGED: " + reason, Map.of("reason", reason));
    }

    @Override
    public void apply(PeerEvent event) {
      if (event instanceof PeerEvent.EntriesAppended appended) {
        print(appended);
      } else if (!hasIndexRange()) {
        var type = event.getClass().getSimpleName();
        print(type, type + " " + JSON.valueToTree(event), event);
      }
    }

    private void print(PeerEvent.EntriesAppended appended) {
      var index = appended.first();
      for (var entry : appended.entries()) {
        if (index.value() >= from && index.value() <= to) {
          print(index, entry);
        }
        index = index.next();
      }
    }

    private void print(LogIndex index, LogEntry entry) {
      var bytes = entry.payload().size();
      var content =
          printsCommands || entry.kind() == LogEntry.Kind.CONFIGURATION ? content(entry) : "";
      var text =
          String.format(
              Locale.ROOT,
              "%10s  term %-6s %-15s %8s bytes  %s",
              index,
              entry.term(),
              AdminJson.word(entry.kind()),
              bytes,
              content);
      print("Entry", text, new Entry(index, entry.term(), entry.kind(), bytes, content));
    }

    /**
     * Prints one line. With {@code --json}, the line is a JSON object that contains the group, the
     * peer, and the arguments {@code type} and {@code details}. Otherwise it consists of the peer's
     * name and {@code text}.
     */
    private void print(String type, String text, Object details) {
      if (json) {
        var line = new Line(name.group(), name.peer(), type, details);
        out().println(JSON.valueToTree(line).toString());
      } else {
        println((name + "  " + text).stripTrailing());
      }
    }
  }

  private static String content(LogEntry entry) {
    try {
      return switch (entry.kind()) {
        case CONFIGURATION -> ConfigurationFormat.decode(entry.payload()).toString();
        case COMMAND -> commandAsText(entry.payload());
        case TIMER -> PrintableText.line(TimerEntry.of(entry).toString());
        case FORMAT -> "format version " + entry.version();
        case VERSION -> "version " + entry.version();
        case SESSION_COMMAND ->
            commandAsText(((SessionEntry.Command) SessionEntry.of(entry)).command());
        default -> "";
      };
    } catch (IOException | RuntimeException e) {
      return "(unknown format)";
    }
  }

  /**
   * Returns the manifest of a command, followed by its CBOR content as JSON. A command that was
   * serialized by {@link ReplicaSerializer} is instead decoded and shown with {@code toString}.
   */
  private static String commandAsText(Bytes command) throws IOException {
    var parts = PekkoCommandCodec.Parts.of(command);
    return parts.serializerId() == ReplicaSerializer.IDENTIFIER
        ? ReplicaSerializer.decode(parts.bytes(), parts.manifest()).toString()
        : parts.manifest() + " " + asJson(parts.bytes());
  }

  private static String asJson(byte[] bytes) {
    try {
      var tree = CBOR.readTree(bytes);
      return tree == null || tree.isMissingNode() ? "(empty)" : tree.toString();
    } catch (IOException e) {
      return "(not CBOR)";
    }
  }
}
