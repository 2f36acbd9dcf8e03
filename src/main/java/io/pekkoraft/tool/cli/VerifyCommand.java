package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.tool.cli.DataVerifier.Peer;
import io.pekkoraft.tool.cli.DataVerifier.Report;
import io.pekkoraft.tool.cli.JournalVerifier.Summary;
import java.io.PrintWriter;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

@Command(
    name = "verify",
    description = {
      "Checks a whole data directory for damage, and changes nothing.",
      "Each checksum must match, each peer's log must have no gap, and the snapshots in use must"
          + " exist. After a crash, a loss of the writes of the last 0.2 s can't be detected."
    })
final class VerifyCommand extends JournalCommand.DirectoryCommand {
  private static final String DAMAGE_ADVICE =
      """
      If a line above mentions a version, a newer release may have written the data: verify it with that release first.
      Damaged data may have been acknowledged, so it can't be removed safely.
      If only the end of the journal or a snapshot is lost, start the node: peers on other nodes repair it.
      If only the event store is damaged, first move the subdirectory `state` away.
      Otherwise, if the other peers of the group are healthy, replace this peer:
        1. Move this directory away, or copy it.
        2. pekko-raft ctl remove PEER      on a running node
        3. Start this node with an empty directory.
        4. pekko-raft ctl add PEER         the leader sends it all data
      A node with entities on a Pekko Cluster needs only steps 1 and 3.
      If the other peers are not healthy, or are in this directory too, restore the whole directory from a backup.
      If this is the last copy, `pekko-raft journal force-new-group --salvage-to` keeps its usable part, except entities.\
      """;

  @Option(names = "--json", description = "Prints JSON.")
  private boolean json;

  @Option(names = "--progress", description = "Shows a progress bar even without a terminal.")
  private boolean progress;

  @Override
  public Integer call() {
    return verify(progress || Ansi.AUTO.enabled(), this::show);
  }

  private int show(Report report) {
    if (json) {
      journal.out().println(json(report).toPrettyString());
    } else {
      print(journal.out(), directory, report);
    }
    return report.isIntact() ? ExitCode.OK : ExitCode.DAMAGED;
  }

  static void print(PrintWriter out, Path directory, Report report) {
    var table =
        new Table(
            "GROUP", "PEER", "TERM", "VOTE", "FIRST", "LAST", "SNAPSHOT", "EVENTS", "BYTES", "");
    report.peers().forEach(peer -> addRow(table, peer, verdictOn(peer, report)));
    if (!report.peers().isEmpty()) {
      table.print(out);
    }
    if (report.otherActors() > 0) {
      out.println(
          "The journal also has events of actors that are not Raft peers. Number of such actors: "
              + report.otherActors()
              + ".");
    }
    report.damages().forEach(damage -> out.println(PrintableText.line("DAMAGED: " + damage)));
    for (var peer : report.peers()) {
      peer.damages()
          .forEach(
              damage -> out.println(PrintableText.line("DAMAGED: " + peer.name() + ": " + damage)));
      if (peer.isIncomplete()) {
        out.println(
            PrintableText.line(
                "INCOMPLETE: " + peer.name() + " has lost data and waits for its repair."));
      }
    }

    var verdict = report.isIntact() ? "intact." : "damaged.\n" + DAMAGE_ADVICE;
    out.println("The data directory [" + directory + "] is " + verdict);
  }

  private static String verdictOn(Peer peer, Report report) {
    if (!peer.damages().isEmpty()) {
      return "damaged";
    }
    if (peer.isIncomplete()) {
      return "incomplete";
    }
    // Damage to the files that all peers share may concern any of them.
    return report.damages().isEmpty() ? "intact" : "unknown";
  }

  private static void addRow(Table table, Peer peer, String verdict) {
    var summary = peer.recovered();
    table.styledRow(
        peer.damages().isEmpty() ? "" : "red",
        peer.name().group(),
        peer.name().peer(),
        summary.map(each -> each.term().toString()).orElse(null),
        summary.flatMap(Summary::votedFor).map(PeerId::value).orElse(null),
        summary.map(each -> each.base().index().next().toString()).orElse(null),
        summary.map(each -> each.last().index().toString()).orElse(null),
        summary.flatMap(Summary::snapshot).map(each -> each.position().toString()).orElse(null),
        peer.events(),
        peer.journalBytes() + peer.snapshotBytes(),
        verdict);
  }

  static ObjectNode json(Report report) {
    var json = JsonNodeFactory.instance.objectNode().put("intact", report.isIntact());
    var peers = json.putArray("peers");
    for (var peer : report.peers()) {
      var peerJson =
          peers
              .addObject()
              .put("group", peer.name().group())
              .put("peer", peer.name().peer())
              .put("events", peer.events())
              .put("journalBytes", peer.journalBytes())
              .put("snapshotBytes", peer.snapshotBytes());
      peer.recovered().ifPresent(summary -> putRecoveredState(peerJson, summary));
      var damages = peerJson.putArray("damages");
      peer.damages().forEach(damages::add);
    }
    var damages = json.putArray("damages");
    report.damages().forEach(damages::add);
    return json.put("otherActors", report.otherActors());
  }

  private static void putRecoveredState(ObjectNode json, Summary summary) {
    json.put("term", summary.term().value())
        .put("votedFor", summary.votedFor().map(PeerId::value).orElse(null))
        .put("firstIndex", summary.base().index().next().value())
        .put("complete", summary.isComplete())
        .put("lastIndex", summary.last().index().value())
        .put("lastTerm", summary.last().term().value());
    summary
        .snapshot()
        .ifPresent(
            meta ->
                json.putObject("snapshot")
                    .put("index", meta.position().index().value())
                    .put("term", meta.position().term().value())
                    .put("bytes", meta.length()));
  }
}
