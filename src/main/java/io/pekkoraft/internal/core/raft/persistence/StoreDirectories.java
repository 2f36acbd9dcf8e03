package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.disk.ContentSum;
import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.disk.MapStore;
import io.pekkoraft.internal.core.common.disk.MapStream;
import io.pekkoraft.internal.core.raft.persistence.StoreRecords.Metadata;
import io.pekkoraft.internal.core.raft.snapshotfile.StateStorage;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Opens, closes and deletes the stores of a {@link StoredState}. A peer normally has one store. A
 * leader's snapshot fills a new store with the next number, so a crash during the installation
 * leaves the former state intact. Only the {@link SnapshotWriter} uses this class.
 */
@NullMarked
final class StoreDirectories {
  private final StateStorage storage;
  private final KeyValueStore.Opener opener;
  private final SortedMap<Long, Store> open = new TreeMap<>();
  private long highestNumber;
  private Optional<Long> toKeepAside = Optional.empty();

  /**
   * An open store.
   *
   * @param creator the group that the peer belonged to when it created the store. The store keeps
   *     that id if a recovery moves the peer to a new group
   */
  record Store(
      long number,
      GroupId creator,
      MapStore content,
      boolean isImported,
      StoredNotifications notifications) {
    Store(long number, GroupId creator, MapStore content, boolean isImported) {
      this(number, creator, content, isImported, new StoredNotifications());
    }
  }

  /** Deletes the temporary files that a crash may have left. */
  StoreDirectories(StateStorage storage, KeyValueStore.Opener opener) throws IOException {
    this.storage = storage;
    this.opener = opener;
    storage.delete(StateStorage.IMPORTING);
    storage.delete(StateStorage.EXPORTS);
    this.highestNumber = numbers().stream().reduce(0L, Math::max);
  }

  private List<Long> numbers() throws IOException {
    return storage.names().stream().flatMap(it -> StateStorage.numberOf(it).stream()).toList();
  }

  private static String nameOf(long number) {
    return StateStorage.STORE_PREFIX + number;
  }

  String locationOf(long number) {
    return storage.locationOf(nameOf(number));
  }

  /** Returns the store that a snapshot names, or empty if its directory is missing. */
  Optional<Store> openExisting(long number, GroupId creator) throws IOException {
    // No later store may get the number of a missing one, because the snapshot would match it.
    highestNumber = Math.max(highestNumber, number);
    if (!numbers().contains(number)) {
      return Optional.empty();
    }
    close(number); // A peer that renews its log loads a second snapshot.
    var store = attach(new Store(number, creator, new MapStore(), false));
    // A killed process may have left a batch that a power failure could still take away.
    store.content().sync();
    return Optional.of(store);
  }

  /** Returns what the last flush of each readable store has recorded, the newest store first. */
  SortedMap<Long, Metadata> readMetadata() throws IOException {
    var all = new TreeMap<Long, Metadata>(Comparator.reverseOrder());
    for (long number : numbers()) {
      try {
        var flushed = openExisting(number, GroupId.NONE).orElseThrow().content().flushed();
        if (flushed.isPresent()) {
          all.put(number, Metadata.decode(flushed.get().metadata()));
        }
      } catch (IOException _) {
        // Another store may be the one that the caller needs.
      } finally {
        close(number);
      }
    }
    return all;
  }

  Optional<Store> oldestOpen() {
    return open.values().stream().findFirst();
  }

  /** Records, even across restarts, whether a store has to be verified before it is used. */
  void setSuspect(long number, boolean isSuspect) throws IOException {
    if (isSuspect) {
      storage.create(markOf(number));
    } else {
      storage.delete(markOf(number));
    }
  }

  boolean isSuspect(long number) throws IOException {
    return storage.names().contains(markOf(number));
  }

  static String markOf(long number) {
    return nameOf(number) + StateStorage.SUSPECT_SUFFIX;
  }

  /** Returns the store of a map, and creates it for a map that has never been flushed. */
  Store storeOf(LayeredMap map, GroupId group) throws IOException {
    return map.store().isAttached()
        ? find(map).orElseThrow(() -> new IOException("The state has been replaced."))
        : attachNew(new Store(++highestNumber, group, map.store(), false));
  }

  @SuppressWarnings("ReferenceEquality")
  Optional<Store> find(LayeredMap map) {
    return open.values().stream().filter(it -> it.content() == map.store()).findFirst();
  }

  private Store attach(Store store) throws IOException {
    KeyValueStore opened = storage.open(nameOf(store.number()), opener);
    open.put(store.number(), store);
    store.content().attach(opened);
    return store;
  }

  private Store attachNew(Store store) throws IOException {
    try {
      return attach(store);
    } catch (IOException e) {
      delete(store.number());
      throw e;
    }
  }

  /** Creates a store with the entries of a {@link MapStream}, and returns its content. */
  LayeredMap importFrom(DataInputStream in, GroupId group) throws IOException {
    try {
      ContentSum sum;
      try (var importing = storage.open(StateStorage.IMPORTING, opener)) {
        sum = MapStream.copy(in, importing);
      }
      var store = new Store(++highestNumber, group, new MapStore(), true);
      storage.rename(StateStorage.IMPORTING, nameOf(store.number()));
      return LayeredMap.of(attachNew(store).content(), sum);
    } finally {
      storage.delete(StateStorage.IMPORTING);
    }
  }

  /** Makes {@link #retain} rename a store instead of deleting it. */
  void keepAside(long number) {
    toKeepAside = Optional.of(number);
  }

  /** Closes and deletes all stores except those in {@code needed}. */
  void retain(Set<Long> needed) throws IOException {
    for (long number : numbers()) {
      if (!needed.contains(number)) {
        delete(number);
      }
    }
  }

  void delete(long number) throws IOException {
    close(number);
    if (toKeepAside.equals(Optional.of(number))) {
      storage.delete(StateStorage.KEPT_ASIDE);
      storage.rename(nameOf(number), StateStorage.KEPT_ASIDE);
    } else {
      storage.delete(nameOf(number));
    }
    setSuspect(number, false);
  }

  void close(long number) throws IOException {
    Store store = open.remove(number);
    if (store != null) {
      store.content().close();
    }
  }

  /** Closes all stores, even if one of them fails. */
  void close() throws IOException {
    if (!open.isEmpty()) {
      try {
        close(open.firstKey());
      } finally {
        close();
      }
    }
  }
}
