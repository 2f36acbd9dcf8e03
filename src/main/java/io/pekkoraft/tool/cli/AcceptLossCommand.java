package io.pekkoraft.tool.cli;

import io.pekkoraft.Term;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.internal.group.JournalEditor;
import io.pekkoraft.internal.group.OfflineNode;
import io.pekkoraft.internal.raft.persistence.PeerEvent;
import io.pekkoraft.internal.raft.wal.WalExtension;
import io.pekkoraft.tool.cli.DataVerifier.Peer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

/** Lets incomplete peers vote again when their group can't repair them. */
@Command(
    name = "accept-loss",
    description = {
      "Lets the peers that have lost the end of their journal vote again without a repair.",
      "Use it only if too few intact voters exist for a quorum, and only on as many nodes as a"
          + " quorum needs: those whose logs end latest. Acknowledged writes that this quorum does"
          + " not have are lost. Without --yes it only prints what it would do."
    })
final class AcceptLossCommand extends JournalCommand.DirectoryCommand {

  @Option(names = "--yes", description = "Makes the changes.")
  private boolean yes;

  @Option(names = "--group", paramLabel = "NAME", description = "Changes only this group.")
  private String group;

  @Option(
      names = "--actors",
      description =
          "Changes no peer. Lets the other persistent actors recover from their remaining events,"
              + " and groups without any events start empty.")
  private boolean actors;

  @Override
  public Integer call() {
    var peers = new ArrayList<Peer>();
    var exitCode = verify(Ansi.AUTO.enabled(), report -> selectPeers(report, peers));
    if (exitCode != ExitCode.OK) {
      return exitCode;
    }
    if (!yes) {
      journal.println(
          "Nothing was changed. Copy this directory, then repeat the command with --yes.");
      return ExitCode.OK;
    }
    try (var offline = new OfflineNode(directory)) {
      if (actors) {
        WalExtension.acceptLoss(offline.system());
      }
      for (var peer : peers) {
        var term =
            Term.of(peer.recovered().orElseThrow().term().value() + JournalEditor.SKIPPED_TERMS);
        offline.append(
            peer.name().group(), peer.name().id(), List.of(new PeerEvent.TermStarted(term)));
      }
    }
    journal.println("The loss is accepted. Start the node.");
    return ExitCode.OK;
  }

  private int selectPeers(DataVerifier.Report report, List<Peer> peers) {
    if (!report.damages().isEmpty()) {
      VerifyCommand.print(journal.out(), directory, report);
      journal.println(
          "Nothing was changed. A loss can be accepted after the node has started with it.");
      return ExitCode.DAMAGED;
    }
    if (actors) {
      journal.println("Persistent actors that may have lost events: " + report.otherActors() + ".");
      return ExitCode.OK;
    }
    refuseEventStore();
    report.peers().stream()
        .filter(peer -> peer.isIncomplete() && (group == null || group.equals(peer.name().group())))
        .forEach(peers::add);
    if (peers.isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "["
              + directory
              + "] has no incomplete peer"
              + (group == null ? "" : " of group " + group)
              + ". Nothing was changed.");
    }
    for (var peer : peers) {
      var last = peer.recovered().orElseThrow().last();
      journal.println(
          String.format(
              Locale.ROOT,
              "%s is incomplete. Its log ends at index %s, term %s.",
              peer.name(),
              last.index(),
              last.term()));
    }
    return ExitCode.OK;
  }

  private void refuseEventStore() {
    if (Files.isDirectory(directory.resolve(StorageEngine.DIRECTORY))) {
      throw new CommandException(
          ExitCode.FAILED,
          "["
              + directory
              + "] has an event store, which may contain the lost writes and would then ignore new"
              + " ones. Nothing was changed. Start the other nodes, or see `pekko-raft ctl recover"
              + " --help`. Without a Pekko Cluster, restore a backup.");
    }
  }
}
