package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.FenceFormat;
import io.pekkoraft.internal.store.replica.StoredReplica;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the event store's databases in the data directory of a stopped node, on behalf of {@link
 * DataVerifier}. It first verifies the files of the replicas. It can then compare a replica with
 * its peer's snapshot and journal (the write-ahead log that stores the peer's Raft log).
 *
 * <p>The event store is the replicated storage for the application's Pekko Persistence data. A
 * replica is one Raft peer's RocksDB database with a copy of that data. The peer applies numbered
 * batches of writes from its Raft log to the database. The comparison detects, for example, a
 * database that ends at batch 90 although the peer's snapshot includes batch 100.
 */
final class EventStoreVerifier {
  private static final long MEMORY_BYTES = 16 << 20;

  /**
   * The replicas that have stored at least one batch, by {@code group/peer}. The optional is empty
   * if the event store is damaged.
   */
  private Optional<Map<String, StoredReplica>> replicas = Optional.of(Map.of());

  /**
   * True if the directory belongs to an event store that runs in one JVM, without a cluster. Only
   * then is it an error if the database is ahead of the local Raft log. In a cluster, the database
   * may contain batches that only the logs of other nodes have: the node may have crashed after it
   * applied a committed batch but before it synced its own log, or it may have copied the database
   * from another node.
   */
  private boolean isOnlyReplica;

  /**
   * Verifies the files of the database that each replica uses. Returns a description of the damage,
   * or empty if the files are intact or the directory has no event store.
   */
  Optional<String> read(Path dataDirectory) {
    isOnlyReplica = FormatMarker.isOfOneJvm(dataDirectory);
    var directory = dataDirectory.resolve(StorageEngine.DIRECTORY);
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    try (var files = new LocalFiles(MEMORY_BYTES)) {
      replicas = Optional.of(StoredReplica.verifyAll(files, directory));
      return Optional.empty();
    } catch (StorageEngine.Failure e) {
      replicas = Optional.empty();
      return Optional.of(e.getMessage());
    }
  }

  /**
   * Compares a peer's database with the peer's journal and snapshot, which must be intact. Returns
   * a description of the mismatch, or empty if the comparison finds none. The result is also empty
   * if {@link #read} has already found the event store to be damaged.
   */
  Optional<String> compare(String peer, JournalVerifier.Summary journal, Path snapshots)
      throws IOException {
    if (replicas.isEmpty()) {
      return Optional.empty();
    }
    var stored = Optional.ofNullable(replicas.get().get(peer));
    var group = journal.identity().filter(PeerIdentity::hasGroup).map(PeerIdentity::group);
    if (stored.isPresent() && group.isPresent() && !stored.get().group().equals(group.get())) {
      return Optional.of(
          "the event store has data of the group "
              + stored.get().group()
              + ", but the journal belongs to "
              + group.get());
    }
    long lastBatch = stored.map(StoredReplica::lastBatch).orElse(0L);
    long promised = checkpoint(journal, snapshots).map(Fence::lastBatch).orElse(0L);
    var logged = Math.max(promised, journal.lastBatch());
    var end = "the event store ends at batch " + lastBatch;
    if (lastBatch < promised) {
      return Optional.of(end + ", but the peer's snapshot includes batch " + promised);
    }
    return isOnlyReplica && lastBatch > logged
        ? Optional.of(end + ", but the Raft log ends at batch " + logged)
        : Optional.empty();
  }

  private static Optional<Fence> checkpoint(JournalVerifier.Summary journal, Path snapshots)
      throws IOException {
    if (journal.snapshot().isEmpty()) {
      return Optional.empty();
    }
    try (var snapshot = SnapshotDirectory.open(snapshots, journal.snapshot().get().id())) {
      var in = new SnapshotInputStream(snapshot);
      SnapshotContent.skipHeader(in);
      return FenceFormat.parse(in);
    }
  }
}
