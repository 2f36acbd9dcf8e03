package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.tool.cli.DataVerifier.Peer;
import io.pekkoraft.tool.cli.DataVerifier.Report;
import io.pekkoraft.tool.cli.JournalVerifier.Summary;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code journal verify} command, which checks the data directory of a stopped node with {@link
 * DataVerifier}, and prints the report.
 */
@Command(
    name = "verify",
    description = {
      "Checks a whole data directory for damage, and changes nothing.",
      "Each checksum must match, each peer's log must have no gap, and the snapshots in use must"
          + " exist. If the node has crashed, the check cannot detect whether writes of the last"
          + " 0.2 seconds before the crash are missing."
    })
final class VerifyCommand extends JournalCommand.DirectoryCommand {
  private static final String DAMAGE_ADVICE =
      """
      If a line above mentions a version, a newer release may have written the data: verify it with that release first.
      Damaged data may have been acknowledged, so it can't be removed safely.
      If the damage is limited to the end of the write-ahead log, to a snapshot or to the event store, start the node: peers on other nodes repair the damage.
      Otherwise, if the other peers of the group are healthy, replace this peer:
        1. Move this directory away, or copy it.
        2. pekko-raft ctl remove PEER      on a running node
        3. Start this node with an empty directory.
        4. pekko-raft ctl add PEER         the leader sends it all data
      A node with an event store on a Pekko Cluster needs only steps 1 and 3.
      If the other peers are not healthy, or are in this directory too, restore the whole directory from a backup.
      If this directory is the last copy of the data, `pekko-raft recover --data DIR --salvage-to NEW-DIR` copies its usable part to NEW-DIR. An event store cannot be salvaged.\
      """;

  @Option(names = "--json", description = "Prints JSON.")
  private boolean json;

  @Override
  public Integer call() {
    var report = verify();
    if (json) {
      out().println(AdminJson.tree(Result.of(report)).toPrettyString());
    } else {
      print(out(), report);
    }
    if (!report.isIntact()) {
      return ExitCode.DAMAGED;
    }
    return report.isAllChecked() ? ExitCode.OK : ExitCode.NOT_CHECKED;
  }

  /**
   * Prints the verification report, and returns the exception with which a command fails if it
   * requires an undamaged data directory.
   *
   * @param advice a sentence to append to the error message, or an empty string
   */
  static CommandException damaged(CliCommand command, Report report, String advice) {
    print(command.out(), report);
    return new CommandException(ExitCode.DAMAGED, ("Nothing was changed. " + advice).strip());
  }

  private static void print(PrintWriter out, Report report) {
    var table =
        new TextTable(
            "GROUP", "PEER", "TERM", "VOTE", "FIRST", "LAST", "SNAPSHOT", "EVENTS", "BYTES", "");
    report.peers().forEach(peer -> addRow(table, PeerResult.of(peer), verdictOn(peer, report)));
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
      if (peer.unchecked().isPresent()) {
        out.println(
            PrintableText.line(
                "NOT CHECKED: "
                    + peer.name()
                    + ": only the application can read the state in ["
                    + peer.unchecked().get()
                    + "]. On the running node, the scrub and each backup check all its entries."));
      }
      if (peer.isIncomplete()) {
        out.println(
            PrintableText.line(
                "INCOMPLETE: " + peer.name() + " has lost data and waits for its repair."));
      }
    }

    var intact = report.isAllChecked() ? "intact." : "only partly checked. No damage was found.";
    var verdict = report.isIntact() ? intact : "damaged.\n" + DAMAGE_ADVICE;
    out.println("The data directory [" + report.directory() + "] is " + verdict);
  }

  private static String verdictOn(Peer peer, Report report) {
    if (!peer.damages().isEmpty()) {
      return "damaged";
    }
    if (peer.isIncomplete()) {
      return "incomplete";
    }
    // Report "unknown" if the report lists damage that belongs to no single peer, such as a corrupt
    // part of the write-ahead log that all peers share. That damage may affect any peer.
    return report.damages().isEmpty() && peer.unchecked().isEmpty() ? "intact" : "unknown";
  }

  private static void addRow(TextTable table, PeerResult peer, String verdict) {
    table.styledRow(
        peer.damages().isEmpty() ? "" : "red",
        peer.group(),
        peer.peer(),
        peer.term(),
        peer.votedFor(),
        peer.firstIndex(),
        peer.lastIndex(),
        peer.snapshot(),
        peer.events(),
        peer.journalBytes() + peer.snapshotBytes(),
        verdict);
  }

  private record Result(
      boolean intact, List<PeerResult> peers, List<String> damages, int otherActors) {
    static Result of(Report report) {
      var peers = report.peers().stream().map(PeerResult::of).toList();
      var isIntact = report.isIntact() && report.isAllChecked();
      return new Result(isIntact, peers, report.damages(), report.otherActors());
    }
  }

  /**
   * The verification result of one peer, in the form in which it is printed. All optional
   * components are empty if the peer's journal is damaged.
   */
  private record PeerResult(
      String group,
      String peer,
      long events,
      long journalBytes,
      long snapshotBytes,
      Optional<Term> term,
      Optional<PeerId> votedFor,
      Optional<LogIndex> firstIndex,
      Optional<LogIndex> lastIndex,
      Optional<Term> lastTerm,
      Optional<LogPosition> snapshot,
      Optional<Boolean> complete,
      List<String> damages,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> unchecked) {
    static PeerResult of(Peer peer) {
      var log = peer.recovered();
      return new PeerResult(
          peer.name().group(),
          peer.name().peer(),
          peer.events(),
          peer.journalBytes(),
          peer.snapshotBytes(),
          log.map(Summary::term),
          log.flatMap(Summary::votedFor),
          log.map(each -> each.base().index().next()),
          log.map(each -> each.last().index()),
          log.map(each -> each.last().term()),
          log.flatMap(Summary::snapshot).map(SnapshotMeta::position),
          log.map(Summary::isComplete),
          peer.damages(),
          peer.unchecked().map(Path::toString).stream().toList());
    }
  }
}
