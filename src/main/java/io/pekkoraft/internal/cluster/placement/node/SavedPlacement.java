package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.internal.cluster.placement.node.PlacementStorage.Saved;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The placement table that a data directory has saved, and the peers that were moved away from the
 * directory but whose data may still exist. Both are saved together, so that no peer's data is
 * forgotten after a crash. Not thread-safe.
 */
final class SavedPlacement {
  private final PlacementStorage files;
  private final String dataDirId;
  private Optional<Saved> saved;

  /**
   * A peer that was moved away from this data directory. {@link #toString} returns the name under
   * which {@link Saved#removed} lists the peer.
   *
   * @param dataDir the number that this directory had in the table when it had the peer
   */
  record RemovedPeer(String group, int dataDir) {
    private static RemovedPeer parse(String name) {
      var separator = name.lastIndexOf('/');
      return new RemovedPeer(
          name.substring(0, separator), Integer.parseInt(name.substring(separator + 1)));
    }

    @Override
    public String toString() {
      return group + "/" + dataDir;
    }
  }

  /**
   * Reads the files of a data directory.
   *
   * @throws java.io.UncheckedIOException when a file can't be read
   * @throws IllegalStateException when a file is damaged
   */
  SavedPlacement(PlacementStorage files) {
    this.files = files;
    this.dataDirId = files.id();
    this.saved = files.saved();
  }

  /** The permanent id of the data directory. */
  String dataDirId() {
    return dataDirId;
  }

  Optional<PlacementTable> table() {
    return saved.map(Saved::table);
  }

  List<RemovedPeer> removedPeers() {
    return removedNames().stream().map(RemovedPeer::parse).toList();
  }

  /** The groups that have a peer on this data directory, or whose peer is not deleted yet. */
  List<String> groupsWithData() {
    var names = removedNames();
    table().map(this::peersIn).ifPresent(names::addAll);
    return names.stream().map(name -> RemovedPeer.parse(name).group()).toList();
  }

  private SortedSet<String> removedNames() {
    return new TreeSet<>(saved.map(Saved::removed).orElseGet(TreeSet::new));
  }

  /**
   * Saves a table. A peer that the table adds to this data directory may start only after the table
   * is saved.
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

  /** The names of the peers on this data directory, as in {@link Saved}. */
  private Set<String> peersIn(PlacementTable table) {
    return table.dataDirNumberOf(dataDirId).stream()
        .flatMap(
            dataDir ->
                table.groupsOn(dataDir).stream().map(group -> new RemovedPeer(group, dataDir)))
        .map(RemovedPeer::toString)
        .collect(Collectors.toSet());
  }
}
