package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory.Item;
import io.pekkoraft.internal.core.raft.wal.ReadOnlyWal.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads the data directory of a stopped node, and reports its content and any damage. The commands
 * {@code journal verify}, {@code journal to-cluster} and {@code recover} use the report.
 *
 * <p>The verifier checks the journal (the write-ahead log that all Raft peers of the node share),
 * the snapshot that each peer would load, the databases of the event store (the replicated storage
 * for the application's Pekko Persistence data), and the small files in the {@code placement}
 * directory, in which the node records its part in the cluster. Other persistent actors may use the
 * same journal, so not every persistence id belongs to a peer.
 */
final class DataVerifier {
  private final ReadOnlyDataDir data;
  private final List<String> damages = new ArrayList<>();
  private final List<Peer> peers = new ArrayList<>();
  private final EventStoreVerifier eventStore = new EventStoreVerifier();
  private int otherActorCount;

  /**
   * The result of verifying the data of one peer.
   *
   * @param recovered the state that the peer would recover, or empty if its journal is damaged
   * @param events the number of events in the peer's journal
   * @param journalBytes the total size of these events
   * @param snapshotBytes the total size of the files in the peer's snapshot directory
   * @param damages descriptions of the damage that was found in the peer's data
   * @param unchecked the store of a {@code DiskStateMachine}, which only the application can read
   */
  record Peer(
      PeerName name,
      Optional<JournalVerifier.Summary> recovered,
      long events,
      long journalBytes,
      long snapshotBytes,
      List<String> damages,
      Optional<Path> unchecked) {
    /**
     * Returns true if the peer's journal is readable, but the peer may have lost writes and has not
     * been repaired yet. Such a peer normally does not vote until a leader has repaired it by
     * sending it the missing entries.
     */
    boolean isIncomplete() {
      return recovered.filter(summary -> !summary.isComplete()).isPresent();
    }
  }

  /**
   * The result of verifying a data directory.
   *
   * @param damages descriptions of the damage that is not listed under one of the peers
   * @param otherActors the number of persistence ids in the journal that do not belong to a Raft
   *     peer
   */
  record Report(Path directory, List<Peer> peers, List<String> damages, int otherActors) {
    boolean isIntact() {
      return isReadable() && peers.stream().noneMatch(Peer::isIncomplete);
    }

    boolean isAllChecked() {
      return peers.stream().allMatch(peer -> peer.unchecked().isEmpty());
    }

    /**
     * Returns true if no damage was found. Unlike {@link #isIntact}, this method accepts peers that
     * may have lost writes and are waiting to be repaired.
     */
    boolean isReadable() {
      return damages.isEmpty() && peers.stream().allMatch(peer -> peer.damages().isEmpty());
    }
  }

  private DataVerifier(ReadOnlyDataDir data) {
    this.data = data;
  }

  static Report verify(ReadOnlyDataDir data, ProgressBar progress) {
    try {
      return new DataVerifier(data).read(progress);
    } catch (IOException e) {
      throw new UncheckedIOException(
          String.format(
              Locale.ROOT,
              "The files in [%s] or [%s] can't be read: %s. Check the permissions and the disk.",
              data.path(),
              data.snapshots(),
              e),
          e);
    } finally {
      progress.end();
    }
  }

  private Report read(ProgressBar progress) throws IOException {
    var journal = data.wal();
    progress.begin("verifying", journal.persistenceIds().size());
    eventStore.read(data.path()).ifPresent(damages::add);
    damages.addAll(journal.damages());
    journal.lostEnd().ifPresent(damages::add);
    for (var id : journal.persistenceIds()) {
      var collector = new EventCollector();
      journal.read(id, collector);
      var name = PeerName.of(id);
      if (name.isPresent()) {
        peers.add(verifyPeer(name.get(), collector));
      } else {
        otherActorCount++;
        collector.damages.forEach(damage -> damages.add("[" + id + "] " + damage));
      }
      progress.advance();
    }
    readSmallFiles(data.path().resolve("placement"));
    return new Report(data.path(), peers, damages, otherActorCount);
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

  private Peer verifyPeer(PeerName name, EventCollector collector) throws IOException {
    var snapshots = name.directoryIn(data.snapshots());
    var recovered = collector.recovered(data.wal().lastLoss());
    var store = Optional.<Path>empty();
    try {
      store =
          recovered
              .flatMap(JournalVerifier.Summary::snapshot)
              .map(meta -> SnapshotDirectory.check(snapshots, meta.id()))
              .flatMap(meta -> StoreFiles.neededBy(snapshots, meta.id()));
    } catch (SnapshotException e) {
      collector.damage(e.getMessage());
    }
    store.flatMap(StoreFiles::findingOn).ifPresent(collector::damage);
    if (collector.damages.isEmpty() && recovered.isPresent()) {
      eventStore.compare(name.toString(), recovered.get(), snapshots).ifPresent(collector::damage);
    }
    var snapshotBytes = SnapshotDirectory.list(snapshots).stream().mapToLong(Item::bytes).sum();
    return new Peer(
        name,
        recovered,
        collector.events,
        collector.bytes,
        snapshotBytes,
        collector.damages,
        store);
  }

  private static final class EventCollector implements PeerEventListener {
    private final JournalVerifier journalVerifier = new JournalVerifier();
    private final List<String> damages = new ArrayList<>();
    private long events;
    private long bytes;

    @Override
    public void event(Event event) {
      events++;
      bytes += event.bytes().length;
      if (damages.isEmpty() && PeerName.of(event.persistenceId()).isPresent()) {
        PeerEventListener.super.event(event);
      }
    }

    @Override
    public void apply(PeerEvent event) {
      journalVerifier.apply(event);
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

    /**
     * Parses a persistence id of the form {@code raft|GROUP/PEER}. Returns empty for any other id,
     * which belongs to another persistent actor that uses the same journal.
     */
    static Optional<PeerName> of(String persistenceId) {
      var slash = persistenceId.lastIndexOf('/');
      return persistenceId.startsWith(PREFIX) && slash > PREFIX.length()
          ? Optional.of(
              new PeerName(
                  persistenceId.substring(PREFIX.length(), slash),
                  persistenceId.substring(slash + 1)))
          : Optional.empty();
    }

    Path directoryIn(Path snapshots) {
      return snapshots.resolve(group).resolve(peer);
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
