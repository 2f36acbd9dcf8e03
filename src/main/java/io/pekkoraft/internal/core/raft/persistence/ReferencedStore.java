package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.disk.StoreLayout;
import io.pekkoraft.internal.core.raft.persistence.StoreDirectories.Store;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Metadata;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Reference;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Opens the store that a snapshot refers to, and checks that it holds the snapshot's state. */
@NullMarked
record ReferencedStore(StoreDirectories stores, Reference reference) {
  /** Ends the reading of a snapshot whose store holds a later one. */
  static final class Superseded extends IOException {
    final transient Store store;
    final transient StoreLayout.Flushed flushed;

    Superseded(Store store, StoreLayout.Flushed flushed) {
      this.store = store;
      this.flushed = flushed;
    }
  }

  /**
   * Returns the content of the store.
   *
   * @throws IOException if the store is missing, outdated or corrupt, so that a leader has to
   *     replace it
   * @throws DiskState.Unavailable if the store may be intact. An outage of shared storage also
   *     makes the stores of all peers suspect, and no leader could replace them
   */
  LayeredMap open(SnapshotMeta meta, CancellationFlag cancellationFlag) throws IOException {
    Optional<Store> store;
    Optional<String> damage;
    Optional<StoreLayout.Flushed> flushed;
    try {
      store = stores.openExisting(reference.store(), reference.creator());
      damage = store.isEmpty() ? Optional.empty() : verifyIfSuspect(store.get(), cancellationFlag);
      flushed =
          store.isEmpty() || damage.isPresent()
              ? Optional.empty()
              : store.get().content().flushed();
    } catch (IOException e) {
      throw new DiskState.Unavailable(
          subject()
              + " can't be opened. If it is corrupt and another peer is intact, delete that"
              + " directory. "
              + e.getMessage(),
          e);
    }
    if (flushed.isEmpty()) {
      throw lost(damage.orElse("is missing, or its last batch was not written atomically"));
    }
    var metadata = Metadata.decode(flushed.get().metadata());
    requireCreator(metadata.creator());
    LogPosition position = metadata.position();
    if (position.index().isAfter(meta.position().index())) {
      throw new Superseded(store.orElseThrow(), flushed.get());
    }
    if (!position.equals(meta.position()) || !flushed.get().sum().equals(reference.sum())) {
      throw lost(
          "is that of "
              + position
              + " and does not match the snapshot. The directory is an old copy, or"
              + " DiskStore.sync is not durable");
    }
    return LayeredMap.of(store.orElseThrow().content(), reference.sum());
  }

  /** Repeats the check that the {@link StoreScrub} has failed, and describes the damage, if any. */
  private Optional<String> verifyIfSuspect(Store store, CancellationFlag cancellationFlag)
      throws IOException {
    if (!stores.isSuspect(store.number())) {
      return Optional.empty();
    }
    try {
      StoreScrub.verify(store.content(), cancellationFlag);
    } catch (IOException e) {
      return Optional.of(
          "is corrupt. "
              + e.getMessage()
              + " To use it nevertheless, delete the directory "
              + StoreDirectories.markOf(store.number())
              + " next to it, and set pekko-raft."
              + StoreScrub.INTERVAL
              + " = off");
    }
    stores.setSuspect(store.number(), false);
    return Optional.empty();
  }

  private void requireCreator(GroupId creator) {
    if (!creator.equals(reference.creator())) {
      throw new DiskState.Unavailable(
          subject()
              + " belongs to the group with the id "
              + creator
              + ", not "
              + reference.creator()
              + ". Put this peer's directory back, or move the other one away.");
    }
  }

  private IOException lost(String problem) throws IOException {
    stores.close(reference.store());
    return new IOException(subject() + " " + problem + ".");
  }

  private String subject() {
    return "The state in " + stores.locationOf(reference.store());
  }
}
