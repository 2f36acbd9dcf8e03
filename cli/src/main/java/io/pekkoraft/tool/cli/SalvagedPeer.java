package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The usable data of one peer in a damaged data directory: the peer's newest intact snapshot, and
 * the log entries that follow the snapshot. The command {@code recover --salvage-to} writes this
 * data to a new directory, in which the peer becomes the only member of a new group.
 */
record SalvagedPeer(PeerName name, List<Path> snapshotFiles, SalvagedLog log) {
  /**
   * @param files the snapshot file, and the store of a {@code DiskStateMachine}
   */
  private record Snapshot(List<Path> files, SnapshotMeta meta) {}

  /**
   * Reads the usable data of each peer that has journal events (the stored changes of its Raft log
   * and state) or a snapshot directory. No file is changed.
   */
  static List<SalvagedPeer> readAll(ReadOnlyDataDir data) {
    try {
      var names = new TreeSet<>(Comparator.comparing(PeerName::toString));
      names.addAll(data.peers());
      names.addAll(peersIn(data.snapshots()));
      var peers = new ArrayList<SalvagedPeer>();
      for (var name : names) {
        var snapshot = newestIntact(name.directoryIn(data.snapshots()));
        var log = new SalvagedLog(snapshot.map(Snapshot::meta));
        data.read(name, log);
        peers.add(new SalvagedPeer(name, snapshot.map(Snapshot::files).orElse(List.of()), log));
      }
      return peers;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The snapshots in ["
              + data.snapshots()
              + "] can't be read: "
              + e
              + ". Check the permissions and the disk.",
          e);
    }
  }

  private static List<PeerName> peersIn(Path snapshots) throws IOException {
    if (Files.notExists(snapshots)) {
      return List.of();
    }
    try (var paths = Files.walk(snapshots, 2)) {
      return paths
          .filter(Files::isDirectory)
          .map(snapshots::relativize)
          .filter(path -> path.getNameCount() == 2)
          .map(path -> new PeerName(path.getName(0).toString(), path.getName(1).toString()))
          .toList();
    }
  }

  private static Optional<Snapshot> newestIntact(Path directory) throws IOException {
    var intact = new ArrayList<Snapshot>();
    for (var item : SnapshotDirectory.list(directory)) {
      if (item.isCommitted() && item.id().isPresent()) {
        try {
          var meta = SnapshotDirectory.check(directory, item.id().get());
          var files = new ArrayList<>(List.of(item.file()));
          StoreFiles.neededBy(directory, meta.id()).ifPresent(files::add);
          intact.add(new Snapshot(files, meta));
        } catch (SnapshotException damaged) {
          // Skip the corrupt snapshot, because an older snapshot, or the log alone, may still be
          // usable.
        }
      }
    }
    return intact.stream().max(Comparator.comparing(each -> each.meta().position().index()));
  }

  void copySnapshotTo(Path dataDir) {
    snapshotFiles.forEach(file -> copySnapshot(file, dataDir));
  }

  /**
   * Writes the salvaged log to the journal of a new data directory, and makes the peer the only
   * member of a new group. The new group continues at a higher term and index than any that the
   * former group is known to have used, because applications may use these numbers as fencing
   * tokens (see {@link NewStart}).
   */
  void writeLogTo(OfflineNode node) {
    // NewGroup.ofSurvivor needs the peer's former identity, from which it takes the peer's
    // incarnation (the id of its disk) and the id of the former group. The journal events with
    // these values may have been lost, so use the new group's random id as a placeholder for both.
    var id = NewGroup.randomId();
    var before = new PeerIdentity(Incarnation.of(id.value()), id, Configuration.NONE);
    var group = NewGroup.ofSurvivor(name.group(), id, name.id(), before);
    var events = new ArrayList<>(log.toEvents(group.identityOf(name.id())));
    var highest =
        Math.max(log.last().term().value(), log.lastSeen().max(log.last().index()).value());
    events.add(new PeerEvent.NewStartDue(NewStart.after(highest, System.currentTimeMillis())));
    node.append(name.group(), name.id(), events);
  }

  private void copySnapshot(Path file, Path dataDir) {
    var directory = name.directoryIn(ReadOnlyDataDir.defaultSnapshots(dataDir));
    try {
      DataDirectory.create(directory);
      StoreFiles.copy(file, directory);
      DataDirectory.sync(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The salvage has failed: "
              + e
              + ". Check the permissions and the disks, delete ["
              + dataDir
              + "], and repeat the command.",
          e);
    }
  }

  boolean hasData() {
    return !log.last().equals(LogPosition.ORIGIN);
  }

  /**
   * Returns a description of the data that this peer is known to lose, or empty if the readable
   * data shows no loss. The actual loss may be greater, because only the readable events are
   * considered.
   */
  Optional<String> knownLoss() {
    var last = log.last().index();
    if (!hasData()) {
      return Optional.of(
          name
              + " has neither an intact snapshot nor the beginning of its log. All its data is"
              + " lost.");
    }
    return log.lastSeen().isAfter(last)
        ? Optional.of(name + " loses its entries " + last.next() + " to " + log.lastSeen() + ".")
        : Optional.empty();
  }
}
