package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.pekkoraft.Bytes;
import io.pekkoraft.LogEntry;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.eventstore.replica.ReplicaSerializer;
import io.pekkoraft.internal.raft.persistence.PeerEvent;
import io.pekkoraft.internal.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.raft.rules.session.SessionEntry;
import io.pekkoraft.internal.raft.wal.ReadOnlyWal;
import io.pekkoraft.journal.JournalException;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

@Command(
    name = "dump",
    description = {
      "Prints the events in each peer's journal, in the order in which they were written.",
      "The events include terms, votes and entries, even those that were replaced later. With"
          + " --from or --to, only entries are printed."
    })
final class DumpCommand implements Callable<Integer> {
  private static final ObjectMapper CBOR = new ObjectMapper(new CBORFactory());

  @ParentCommand private JournalCommand journal;

  @Parameters(paramLabel = "DIR", description = "pekko-raft.data-dir of the node.")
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
    try (var readOnlyJournal = ReadOnlyWal.open(directory)) {
      for (var id : readOnlyJournal.persistenceIds()) {
        var name = PeerName.of(id);
        if (name.isPresent() && isSelected(name.get())) {
          readOnlyJournal.read(id, new Printer(name.get()));
        }
      }
    } catch (JournalException.NotOpened e) {
      throw JournalCommand.notOpened(directory, e);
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

  private final class Printer implements ReadOnlyWal.Listener {
    private final PeerName name;

    private Printer(PeerName name) {
      this.name = name;
    }

    @Override
    public void event(ReadOnlyWal.Event stored) {
      try {
        print(PeerEventReader.read(stored.manifest(), stored.bytes()));
      } catch (IllegalArgumentException e) {
        damage("event " + stored.sequenceNr() + ": " + e.getMessage());
      }
    }

    @Override
    public void damage(String reason) {
      isDamaged = true;
      print("damage", "DAMAGED: " + reason, jsonObject().put("reason", reason));
    }

    private void print(PeerEvent event) {
      if (hasIndexRange() && !(event instanceof PeerEvent.EntriesAppended)) {
        return;
      }
      if (event instanceof PeerEvent.PeerCreated created) {
        print(
            "created",
            "is created as incarnation " + created.incarnation(),
            jsonObject().put("incarnation", created.incarnation().toString()));
      } else if (event instanceof PeerEvent.IncarnationMismatch incarnationMismatch) {
        var id = incarnationMismatch.reportingGroup().toString();
        print(
            "incarnation-mismatch",
            "incarnation mismatch: group " + id + " knows this peer under another incarnation",
            jsonObject().put("id", id));
      } else if (event instanceof PeerEvent.GroupJoined joined) {
        var id = joined.group().toString();
        print("group", "belongs to group " + id, jsonObject().put("id", id));
      } else if (event instanceof PeerEvent.GroupForced forced) {
        var id = forced.identity().group().toString();
        print(
            "new-group",
            "is the only peer of the new group "
                + id
                + ", with its data from group "
                + forced.identity().formerGroup(),
            jsonObject().put("id", id));
      } else if (event instanceof PeerEvent.TermStarted started) {
        var term = started.term().value();
        print("term", "term " + term, jsonObject().put("term", term));
      } else if (event instanceof PeerEvent.VoteCast vote) {
        var term = vote.term().value();
        print(
            "vote",
            "term " + term + ": votes for " + vote.candidate(),
            jsonObject().put("term", term).put("candidate", vote.candidate().value()));
      } else if (event instanceof PeerEvent.Completeness completeness) {
        print(
            "completeness",
            completeness.isComplete() ? "counts as complete" : "has lost acknowledged entries",
            jsonObject().put("complete", completeness.isComplete()));
      } else if (event instanceof PeerEvent.LeasePromised promised) {
        var millis = promised.nanos() / 1_000_000;
        print(
            "lease",
            "promises leases of up to " + millis + " ms to leaders",
            jsonObject().put("millis", millis));
      } else if (event instanceof PeerEvent.EntriesAppended appended) {
        print(appended);
      } else if (event instanceof PeerEvent.LogTruncated truncated) {
        var first = truncated.first().value();
        print(
            "truncated",
            "removes the entries from " + first + " on",
            jsonObject().put("from", first));
      } else if (event instanceof PeerEvent.Compacted compacted) {
        print(
            "compacted",
            "snapshot " + compacted.snapshot() + "; the log starts after " + compacted.base(),
            jsonObject()
                .put("snapshot", compacted.snapshot().position().index().value())
                .put("base", compacted.base().index().value())
                .put("term", compacted.term().value())
                .put("votedFor", compacted.votedFor().map(PeerId::value).orElse(null)));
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
      var kind = entry.kind().name().toLowerCase(Locale.ROOT).replace('_', '-');
      var fields =
          jsonObject()
              .put("index", index.value())
              .put("term", entry.term().value())
              .put("kind", entry.kind().name())
              .put("bytes", entry.payload().size());
      var content =
          printsCommands || entry.kind() == LogEntry.Kind.CONFIGURATION ? content(entry) : "";
      if (!content.isEmpty()) {
        fields.put("content", content);
      }
      print(
          "entry",
          String.format(
              Locale.ROOT,
              "%10d  term %-6d %-15s %8d bytes  %s",
              index.value(),
              entry.term().value(),
              kind,
              entry.payload().size(),
              content),
          fields);
    }

    private ObjectNode jsonObject() {
      return JsonNodeFactory.instance.objectNode();
    }

    /** Prints one line: {@code type} and {@code fields} with --json, otherwise {@code text}. */
    private void print(String type, String text, ObjectNode fields) {
      if (json) {
        var line =
            jsonObject().put("group", name.group()).put("peer", name.peer()).put("event", type);
        journal.out().println(line.setAll(fields).toString());
      } else {
        journal.out().println(PrintableText.line((name + "  " + text).stripTrailing()));
      }
    }
  }

  private static String content(LogEntry entry) {
    try {
      return switch (entry.kind()) {
        case CONFIGURATION -> ConfigurationFormat.decode(entry.payload()).toString();
        case COMMAND -> commandAsText(entry.payload());
        case SESSION_COMMAND ->
            commandAsText(((SessionEntry.Command) SessionEntry.of(entry)).command());
        default -> "";
      };
    } catch (IOException | RuntimeException e) {
      return "(unknown format)";
    }
  }

  /**
   * Returns the manifest of a command, and its content as JSON. A serialized command begins with
   * the id of its serializer (4 bytes), the size of the manifest (2 bytes) and the manifest.
   */
  private static String commandAsText(Bytes command) throws IOException {
    var in = command.buffer();
    var serializerId = in.getInt();
    var manifest = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(manifest);
    var bytes = new byte[in.remaining()];
    in.get(bytes);
    var name = new String(manifest, StandardCharsets.UTF_8);
    return serializerId == ReplicaSerializer.IDENTIFIER
        ? ReplicaSerializer.decode(bytes, name).toString()
        : name + " " + asJson(bytes);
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
