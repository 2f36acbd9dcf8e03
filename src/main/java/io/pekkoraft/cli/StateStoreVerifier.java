package io.pekkoraft.cli;

import io.pekkoraft.internal.membership.PeerIdentity;
import io.pekkoraft.internal.snapshot.file.SnapshotDirectory;
import io.pekkoraft.internal.snapshot.file.SnapshotInputStream;
import io.pekkoraft.internal.storage.JournalVerifier;
import io.pekkoraft.internal.storage.SnapshotContent;
import io.pekkoraft.internal.store.CheckpointFormat;
import io.pekkoraft.internal.store.Fence;
import io.pekkoraft.internal.store.StoredReplica;
import io.pekkoraft.internal.store.kv.KeyValueStore;
import io.pekkoraft.internal.store.kv.RocksStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Checks the state store of a data directory, and compares it with the journal. */
final class StateStoreVerifier {
  /** Empty if the store is damaged. */
  private Optional<Map<String, StoredReplica>> replicas = Optional.of(Map.of());

  /** Reads all files of the store, if there is one, and returns their damage. */
  Optional<String> read(Path dataDirectory) {
    var directory = dataDirectory.resolve(KeyValueStore.DIRECTORY);
    if (RocksStore.hasTables(directory)) {
      try (var store = RocksStore.openReadOnly(directory)) {
        store.verify();
        replicas = Optional.of(StoredReplica.listAll(store));
      } catch (KeyValueStore.Failure e) {
        replicas = Optional.empty();
        return Optional.of(e.getMessage());
      }
    }
    return Optional.empty();
  }

  /** The damage of a peer whose journal and snapshot are intact: its data does not match them. */
  Optional<String> compare(String peer, JournalVerifier.Summary journal, Path snapshots)
      throws IOException {
    if (replicas.isEmpty()) {
      return Optional.empty();
    }
    var stored = Optional.ofNullable(replicas.get().get(peer));
    var group = journal.identity().filter(PeerIdentity::hasGroup).map(PeerIdentity::group);
    if (stored.isPresent() && group.isPresent() && !stored.get().group().equals(group.get())) {
      return Optional.of(
          "the state store has data of the group "
              + stored.get().group()
              + ", but the journal belongs to "
              + group.get());
    }
    long lastBatch = stored.map(StoredReplica::lastBatch).orElse(0L);
    return checkpoint(journal, snapshots)
        .filter(fence -> fence.lastBatch() > lastBatch)
        .map(
            fence ->
                "the state store ends at batch "
                    + lastBatch
                    + ", but the checkpoint includes batch "
                    + fence.lastBatch());
  }

  private static Optional<Fence> checkpoint(JournalVerifier.Summary journal, Path snapshots)
      throws IOException {
    if (journal.snapshot().isEmpty()) {
      return Optional.empty();
    }
    try (var snapshot = SnapshotDirectory.open(snapshots, journal.snapshot().get().id())) {
      var in = new SnapshotInputStream(snapshot);
      SnapshotContent.readSessions(in);
      return CheckpointFormat.parse(in);
    }
  }
}
