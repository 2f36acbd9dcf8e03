package io.pekkoraft.cli;

import io.pekkoraft.GroupId;
import io.pekkoraft.PeerId;
import io.pekkoraft.cli.DataVerifier.Peer;
import io.pekkoraft.internal.membership.PeerIdentity;
import io.pekkoraft.internal.storage.StoreEvent;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Option;

/**
 * Makes a peer the only peer of a new group, to recover when so many disks are permanently lost
 * that the group has no quorum left.
 */
@Command(
    name = "force-new-group",
    description = {
      "Makes each peer in a data directory the only peer of a new group. The peer keeps its"
          + " data.",
      "Use it when so many disks are permanently lost that no quorum is left. Writes that this"
          + " node does not have are lost, including acknowledged ones. Without --yes it only"
          + " prints what it would do."
    })
final class ForceNewGroupCommand extends JournalCommand.DirectoryCommand {

  @Option(names = "--yes", description = "Makes the changes.")
  private boolean yes;

  @Override
  public Integer call() {
    refuseEntities();
    var peers = new ArrayList<Peer>();
    var exitCode = verify(Ansi.AUTO.enabled(), report -> selectPeers(report, peers));
    if (exitCode != ExitCode.OK || !yes) {
      return exitCode;
    }
    forceNewGroups(peers);
    return ExitCode.OK;
  }

  private void refuseEntities() {
    if (Files.isDirectory(directory.resolve("sharding"))) {
      throw new CommandException(
          ExitCode.FAILED,
          "["
              + directory
              + "] belongs to a node with entities. A node has only some of their groups, so"
              + " starting again from it would destroy healthy groups. Nothing was changed. Recover"
              + " a lost disk, or restore a backup.");
    }
  }

  /** Prints what {@code --yes} would do, and adds the affected peers to {@code peers}. */
  private int selectPeers(DataVerifier.Report report, List<Peer> peers) {
    if (!report.isReadable()) {
      VerifyCommand.print(journal.out(), directory, report);
      return ExitCode.DAMAGED;
    }
    report.peers().stream().filter(ForceNewGroupCommand::hasGroup).forEach(peers::add);
    if (peers.isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "No peer in ["
              + directory
              + "] belongs to a group. Nothing was changed. Check that this is the data"
              + " directory of the node.");
    }
    var groups = new HashSet<String>();
    for (var peer : peers) {
      if (!groups.add(peer.name().group())) {
        throw new CommandException(
            ExitCode.FAILED,
            "["
                + directory
                + "] has several peers of group "
                + peer.name().group()
                + ", but a new group must start from a single peer. Nothing was changed.");
      }
    }
    peers.forEach(this::printPlan);
    if (!yes) {
      journal
          .out()
          .println(
              "Nothing was changed. First make sure that so many disks are permanently lost that"
                  + " no quorum is left, and that no other node of the group is running. Copy this"
                  + " directory. Then repeat the command with --yes.");
    }
    return ExitCode.OK;
  }

  private static boolean hasGroup(Peer peer) {
    return peer.recovered()
        .flatMap(state -> state.identity())
        .filter(PeerIdentity::hasGroup)
        .isPresent();
  }

  private void printPlan(Peer peer) {
    var state = peer.recovered().orElseThrow();
    journal
        .out()
        .println(
            peer.name()
                + " belongs to group "
                + state.identity().orElseThrow().group()
                + ". Its log ends at index "
                + state.last().index()
                + ", term "
                + state.last().term()
                + ". A new group would start with this data and with "
                + peer.name().peer()
                + " as its only peer. Later entries of the other peers would be lost, including"
                + " acknowledged ones.");
  }

  private void forceNewGroups(List<Peer> peers) {
    try (var offline = new OfflineJournal(directory)) {
      for (var peer : peers) {
        // Setting the lowest bit avoids 0, which is GroupId.NONE.
        var group = GroupId.of(new SecureRandom().nextLong() | 1);
        var former = peer.recovered().orElseThrow().identity().orElseThrow();
        var identity = PeerIdentity.forced(PeerId.of(peer.name().peer()), former, group);
        offline.appendAsComplete(peer.name(), new StoreEvent.GroupForced(identity));
        journal.out().println(peer.name() + " is the only peer of the new group " + group + ".");
      }
    }
    journal
        .out()
        .println(
            "Start the node, and then add the other nodes, each with an empty data directory.");
  }
}
