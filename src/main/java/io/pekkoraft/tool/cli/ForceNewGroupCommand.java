package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.group.NewGroup;
import io.pekkoraft.internal.group.OfflineNode;
import io.pekkoraft.internal.raft.rules.membership.PeerIdentity;
import io.pekkoraft.tool.cli.DataVerifier.Peer;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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

  @Option(
      names = "--salvage-to",
      paramLabel = "DIR",
      description =
          "For a damaged last copy: writes its usable part to this new directory, and says what is"
              + " lost. The damaged directory is not changed.")
  private Path salvageTo;

  @Override
  public Integer call() {
    refuseEntities();
    if (salvageTo != null) {
      return salvage();
    }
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
              + " a lost disk, restore a backup, or use `pekko-raft ctl recover`.");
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
    requireOnePeerPerGroup(peers.stream().map(Peer::name).toList());
    peers.forEach(this::printPlan);
    if (!yes) {
      journal.println(
          "Nothing was changed. First make sure that so many disks are permanently lost that"
              + " no quorum is left, and that no other node of the group is running. Copy this"
              + " directory. Then repeat the command with --yes.");
    }
    return ExitCode.OK;
  }

  private void requireOnePeerPerGroup(List<PeerName> peers) {
    var groups = new HashSet<String>();
    for (var peer : peers) {
      if (!groups.add(peer.group())) {
        throw new CommandException(
            ExitCode.FAILED,
            "["
                + directory
                + "] has several peers of group "
                + peer.group()
                + ", but a new group must start from a single peer. Nothing was changed.");
      }
    }
  }

  private static boolean hasGroup(Peer peer) {
    return peer.recovered()
        .flatMap(state -> state.identity())
        .filter(PeerIdentity::hasGroup)
        .isPresent();
  }

  private void printPlan(Peer peer) {
    var state = peer.recovered().orElseThrow();
    journal.println(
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
    try (var offline = new OfflineNode(directory)) {
      for (var peer : peers) {
        var name = peer.name();
        var before = peer.recovered().orElseThrow().identity().orElseThrow();
        var group = NewGroup.ofSurvivor(name.group(), NewGroup.randomId(), name.id(), before);
        offline.append(name.group(), name.id(), List.of(group.fromLog(name.id())));
        journal.println(name + " is the only peer of the new group " + group.id() + ".");
      }
    }
    journal.println(
        "Start the node, and then add the other nodes, each with an empty data directory.");
  }

  private int salvage() {
    if (Files.exists(salvageTo)) {
      throw new CommandException(
          ExitCode.FAILED,
          "[" + salvageTo + "] exists already. Nothing was changed. Choose a new directory.");
    }
    var otherActors = verify(Ansi.AUTO.enabled(), DataVerifier.Report::otherActors);
    var source = DataVerifier.snapshotsDirectory(directory, snapshots);
    try {
      var found = SalvagedPeer.readAll(directory, source);
      found.forEach(peer -> journal.println(peer.describe()));
      journal.println(
          "Peers that are not listed are lost. Other persistent actors are not salvaged; their"
              + " number is "
              + otherActors
              + ".");
      var peers = found.stream().filter(SalvagedPeer::hasData).toList();
      if (peers.isEmpty()) {
        throw new CommandException(
            ExitCode.DAMAGED, "[" + directory + "] has no usable data. Restore a backup.");
      }
      requireOnePeerPerGroup(peers.stream().map(SalvagedPeer::name).toList());
      if (yes) {
        writeSalvaged(peers, source);
      } else {
        journal.println(
            "Nothing was changed. If no better copy exists, repeat the command with --yes.");
      }
      return ExitCode.OK;
    } catch (IOException e) {
      throw new CommandException(
          ExitCode.FAILED,
          "The salvage has failed: "
              + e
              + ". Check the permissions and the disks, delete ["
              + salvageTo
              + "], and repeat the command.");
    }
  }

  private void writeSalvaged(List<SalvagedPeer> peers, Path sourceSnapshots) throws IOException {
    var targetSnapshots = DataVerifier.snapshotsDirectory(salvageTo, null);
    for (var file : peers.stream().flatMap(peer -> peer.snapshotFile().stream()).toList()) {
      copyAndSync(file, targetSnapshots.resolve(sourceSnapshots.relativize(file)));
    }
    try (var offline = new OfflineNode(salvageTo)) {
      for (var peer : peers) {
        // The event with the former group's id may be lost, so the new id takes its place.
        var id = NewGroup.randomId();
        var before = new PeerIdentity(Incarnation.of(id.value()), id, Configuration.NONE);
        var name = peer.name();
        var group = NewGroup.ofSurvivor(name.group(), id, name.id(), before);
        offline.append(name.group(), name.id(), peer.log().toEvents(group.identityOf(name.id())));
      }
    }
    journal.println(
        "Start the node with the data directory ["
            + salvageTo
            + "], which also has the snapshots. Then add the other nodes, each with an empty"
            + " data directory.");
  }

  private static void copyAndSync(Path from, Path to) throws IOException {
    DataDirectory.create(to.getParent());
    Files.copy(from, to);
    try (var channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    DataDirectory.sync(to.getParent());
  }
}
