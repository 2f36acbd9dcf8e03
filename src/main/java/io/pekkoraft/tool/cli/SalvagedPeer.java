package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.raft.wal.ReadOnlyWal;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The usable data of a peer in a damaged directory: its newest intact snapshot, and the log after
 * it.
 */
record SalvagedPeer(PeerName name, Optional<Path> snapshotFile, SalvagedLog log) {
  private record Snapshot(Path file, SnapshotMeta meta) {}

  /** Reads each peer that has events or a snapshot directory. Changes no file. */
  static List<SalvagedPeer> readAll(Path directory, Path snapshots) throws IOException {
    try (var journal = ReadOnlyWal.open(directory)) {
      var names = new TreeSet<>(Comparator.comparing(PeerName::toString));
      journal.persistenceIds().forEach(id -> PeerName.of(id).ifPresent(names::add));
      names.addAll(peersIn(snapshots));
      var peers = new ArrayList<SalvagedPeer>();
      for (var name : names) {
        peers.add(
            read(
                journal, name, newestIntact(snapshots.resolve(name.group()).resolve(name.peer()))));
      }
      return peers;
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
          intact.add(
              new Snapshot(item.file(), SnapshotDirectory.check(directory, item.id().get())));
        } catch (SnapshotException damaged) {
          // An older snapshot, or the log alone, may still be usable.
        }
      }
    }
    return intact.stream().max(Comparator.comparing(each -> each.meta().position().index()));
  }

  private static SalvagedPeer read(
      ReadOnlyWal journal, PeerName name, Optional<Snapshot> snapshot) {
    var log = new SalvagedLog(snapshot.map(Snapshot::meta));
    journal.read(
        PeerPersistence.persistenceId(name.group(), PeerId.of(name.peer())),
        new ReadOnlyWal.Listener() {
          @Override
          public void event(ReadOnlyWal.Event event) {
            try {
              log.apply(PeerEventReader.read(event.manifest(), event.bytes()));
            } catch (IllegalArgumentException unreadable) {
              log.skipLostEvents();
            }
          }

          @Override
          public void damage(String reason) {
            log.skipLostEvents();
          }
        });
    return new SalvagedPeer(name, snapshot.map(Snapshot::file), log);
  }

  boolean hasData() {
    return !log.last().equals(LogPosition.ORIGIN);
  }

  /** Says what is kept and what is lost. */
  String describe() {
    if (!hasData()) {
      return name
          + " has neither an intact snapshot nor the beginning of its log. All its data is lost.";
    }
    var last = log.last();
    return name
        + " keeps its data up to index "
        + last.index()
        + ", term "
        + last.term()
        + ". "
        + (log.lastSeen().isAfter(last.index())
            ? "The entries " + last.index().next() + " to " + log.lastSeen() + " and any later ones"
            : "Any later entries")
        + " are lost, including acknowledged ones.";
  }
}
