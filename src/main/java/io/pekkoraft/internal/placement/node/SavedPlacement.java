package io.pekkoraft.internal.placement.node;

import io.pekkoraft.internal.placement.node.StoreDirectory.Saved;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The placement table that a store has saved, and the peers that were moved away from the store but
 * whose data may still exist. Both are saved together, so that no peer's data is forgotten after a
 * crash. Not thread-safe.
 */
final class SavedPlacement {
  private final StoreDirectory files;
  private final String storeId;
  private Optional<Saved> saved;

  /**
   * A peer that was moved away from this store. {@link #toString} returns the name under which
   * {@link Saved#removed} lists the peer.
   *
   * @param store the number that this store had in the table when it had the peer
   */
  record RemovedPeer(String group, int store) {
    private static RemovedPeer parse(String name) {
      var separator = name.lastIndexOf('/');
      return new RemovedPeer(
          name.substring(0, separator), Integer.parseInt(name.substring(separator + 1)));
    }

    @Override
    public String toString() {
      return group + "/" + store;
    }
  }

  /**
   * Reads the files of a store.
   *
   * @throws java.io.UncheckedIOException when a file can't be read
   * @throws IllegalStateException when a file is damaged
   */
  SavedPlacement(StoreDirectory files) {
    this.files = files;
    this.storeId = files.id();
    this.saved = files.saved();
  }

  /** The permanent id of the store. */
  String storeId() {
    return storeId;
  }

  Optional<PlacementTable> table() {
    return saved.map(Saved::table);
  }

  List<RemovedPeer> removedPeers() {
    return removedNames().stream().map(RemovedPeer::parse).toList();
  }

  private SortedSet<String> removedNames() {
    return new TreeSet<>(saved.map(Saved::removed).orElseGet(TreeSet::new));
  }

  /**
   * Saves a table. A peer that the table adds to this store may start only after the table is
   * saved.
   *
   * @throws java.io.UncheckedIOException when the table can't be written
   */
  void save(PlacementTable next) {
    var removed = removedNames();
    // No group could confirm the removal of a peer of a first table that has been replaced.
    table()
        .filter(before -> before.id().equals(next.id()))
        .ifPresent(before -> removed.addAll(peersIn(before)));
    removed.removeAll(peersIn(next));
    save(new Saved(next, removed));
  }

  /**
   * Records that the data of a removed peer is deleted.
   *
   * @throws java.io.UncheckedIOException when the change can't be written
   */
  void recordDeleted(RemovedPeer peer) {
    var remaining = removedNames();
    remaining.remove(peer.toString());
    save(new Saved(table().orElseThrow(), remaining));
  }

  private void save(Saved next) {
    files.save(next);
    saved = Optional.of(next);
  }

  /** The names of the peers on this store, as in {@link Saved}. */
  private Set<String> peersIn(PlacementTable table) {
    return table.storeNumberOf(storeId).stream()
        .flatMap(
            store -> table.groupsOn(store).stream().map(group -> new RemovedPeer(group, store)))
        .map(RemovedPeer::toString)
        .collect(Collectors.toSet());
  }
}
