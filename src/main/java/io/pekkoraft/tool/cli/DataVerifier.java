package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.WalException;
import io.pekkoraft.internal.common.files.ChecksummedFile;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.raft.snapshotfile.SnapshotDirectory.Item;
import io.pekkoraft.internal.raft.wal.ReadOnlyWal;
import io.pekkoraft.internal.raft.wal.ReadOnlyWal.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/** Reads a data directory and reports its content and damage. */
final class DataVerifier {
  private final Path snapshots;
  private final ProgressBar progress;
  private final List<String> damages = new ArrayList<>();
  private final List<Peer> peers = new ArrayList<>();
  private final EventStoreVerifier eventStore = new EventStoreVerifier();
  private int otherActorCount;

  /**
   * The data of one peer.
   *
   * @param recovered the state that the peer would recover; empty when its journal is damaged
   * @param events the number of events in its journal
   * @param journalBytes the size of these events
   * @param snapshotBytes the size of all files in its snapshot directory
   */
  record Peer(
      PeerName name,
      Optional<JournalVerifier.Summary> recovered,
      long events,
      long journalBytes,
      long snapshotBytes,
      List<String> damages) {
    /** Whether the peer has recovered after a loss of writes, and is not repaired yet. */
    boolean isIncomplete() {
      return recovered.filter(summary -> !summary.isComplete()).isPresent();
    }
  }

  /**
   * The result of verifying a data directory.
   *
   * @param damages descriptions of damage that belongs to no peer
   * @param otherActors the number of persistence ids that belong to no peer
   */
  record Report(List<Peer> peers, List<String> damages, int otherActors) {
    boolean isIntact() {
      return isReadable() && peers.stream().noneMatch(Peer::isIncomplete);
    }

    /** Whether no file is damaged. Peers may still be incomplete. */
    boolean isReadable() {
      return damages.isEmpty() && peers.stream().allMatch(peer -> peer.damages().isEmpty());
    }
  }

  private DataVerifier(Path snapshots, ProgressBar progress) {
    this.snapshots = snapshots;
    this.progress = progress;
  }

  /**
   * @param snapshots the directory with the peers' snapshot directories
   * @param onReport receives the report while the directory is still locked, so that no node can
   *     start in it
   * @return the result of {@code onReport}
   * @throws WalException.NotOpened when {@code directory} is not a data directory, or is in use
   */
  static int verify(
      Path directory, Path snapshots, ProgressBar progress, ToIntFunction<Report> onReport) {
    var dataVerifier = new DataVerifier(snapshots, progress);
    try (var journal = ReadOnlyWal.open(directory)) {
      dataVerifier.eventStore.read(directory).ifPresent(dataVerifier.damages::add);
      dataVerifier.read(journal);
      dataVerifier.readSmallFiles(directory.resolve("sharding"));
      return onReport.applyAsInt(dataVerifier.report());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The files in ["
              + directory
              + "] or ["
              + snapshots
              + "] can't be read: "
              + e
              + ". Check the permissions and the disk.",
          e);
    }
  }

  private Report report() {
    return new Report(peers, damages, otherActorCount);
  }

  private void read(ReadOnlyWal journal) throws IOException {
    damages.addAll(journal.damages());
    journal.lostEnd().ifPresent(damages::add);
    for (var id : journal.persistenceIds()) {
      var name = PeerName.of(id);
      if (name.isPresent()) {
        peers.add(verifyPeer(journal, id, name.get()));
      } else {
        otherActorCount++;
        var collector = new EventCollector();
        journal.read(id, collector);
        collector.damages.forEach(damage -> damages.add("[" + id + "] " + damage));
      }
    }
  }

  private void readSmallFiles(Path directory) throws IOException {
    for (var file : ChecksummedFile.allIn(directory)) {
      try {
        file.read();
      } catch (ChecksummedFile.Damaged e) {
        damages.add(e.getMessage());
      }
    }
  }

  private Peer verifyPeer(ReadOnlyWal journal, String id, PeerName name) throws IOException {
    var collector = new EventCollector();
    journal.read(id, collector);
    var recovered = collector.recovered(journal.lastLoss());
    var files = SnapshotDirectory.list(directoryOf(name));
    var currentSnapshot = recovered.flatMap(JournalVerifier.Summary::snapshot);
    currentSnapshot.ifPresent(meta -> verifySnapshot(name, meta.id(), meta.length(), collector));
    if (collector.damages.isEmpty() && recovered.isPresent()) {
      eventStore
          .compare(name.toString(), recovered.get(), directoryOf(name))
          .ifPresent(collector::damage);
    }
    var snapshotBytes = files.stream().mapToLong(Item::bytes).sum();
    return new Peer(
        name, recovered, collector.events, collector.bytes, snapshotBytes, collector.damages);
  }

  private Path directoryOf(PeerName name) {
    return snapshots.resolve(name.group()).resolve(name.peer());
  }

  private void verifySnapshot(PeerName name, SnapshotId id, long length, EventCollector collector) {
    progress.addToTotal(length);
    try {
      SnapshotDirectory.check(directoryOf(name), id);
    } catch (SnapshotException e) {
      collector.damage(e.getMessage());
    }
    progress.addToCompleted(length, "snapshot of " + name);
  }

  /** The value of {@code --snapshots}, or the default directory if that value is null. */
  static Path snapshotsDirectory(Path directory, Path snapshotsOption) {
    return snapshotsOption == null ? directory.resolve("snapshots") : snapshotsOption;
  }

  private static final class EventCollector implements ReadOnlyWal.Listener {
    private final JournalVerifier journalVerifier = new JournalVerifier();
    private final List<String> damages = new ArrayList<>();
    private long events;
    private long bytes;

    @Override
    public void event(Event event) {
      events++;
      bytes += event.bytes().length;
      if (damages.isEmpty() && PeerName.of(event.persistenceId()).isPresent()) {
        try {
          journalVerifier.apply(PeerEventReader.read(event.manifest(), event.bytes()));
        } catch (IllegalArgumentException | IllegalStateException e) {
          damage("event " + event.sequenceNr() + ": " + e.getMessage());
        }
      }
    }

    @Override
    public void damage(String reason) {
      damages.add(reason);
    }

    private Optional<JournalVerifier.Summary> recovered(long journalLoss) {
      if (!damages.isEmpty()) {
        return Optional.empty();
      }
      try {
        return Optional.of(journalVerifier.summary(journalLoss));
      } catch (IllegalStateException e) {
        damage(e.getMessage());
        return Optional.empty();
      }
    }
  }

  /** The group name and peer id that {@code PeerPersistence} encodes in a persistence id. */
  record PeerName(String group, String peer) {
    private static final String PREFIX = "raft|";

    /** Empty when the id does not belong to a peer. Other actors may use the same journal. */
    static Optional<PeerName> of(String persistenceId) {
      var slash = persistenceId.lastIndexOf('/');
      return persistenceId.startsWith(PREFIX) && slash > PREFIX.length()
          ? Optional.of(
              new PeerName(
                  persistenceId.substring(PREFIX.length(), slash),
                  persistenceId.substring(slash + 1)))
          : Optional.empty();
    }

    PeerId id() {
      return PeerId.of(peer);
    }

    @Override
    public String toString() {
      return group + "/" + peer;
    }
  }
}
