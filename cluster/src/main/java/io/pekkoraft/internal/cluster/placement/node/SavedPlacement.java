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
 * Holds the placement table that this node has saved in its data directory, together with the list
 * of <em>removed peers</em>. The table records which data directories hold the peers of each Raft
 * group. A removed peer is a peer that an earlier table assigned to this directory, that the
 * current table does not, and whose data may still exist. {@link OwnDataDir} deletes that data
 * later.
 *
 * <p>The table and the list are saved in one atomic write, so that a crash cannot make the node
 * forget data that it still has to delete. Not thread-safe.
 */
final class SavedPlacement {
  private final PlacementStorage files;
  private final String dataDirId;
  private Optional<Saved> saved;

  /**
   * A peer that the table no longer assigns to this data directory. {@link #toString} returns the
   * name under which {@link Saved#removed} lists the peer.
   *
   * @param dataDir the number that this directory had in the placement table when the peer was
   *     assigned to it. The table gives a directory a new number whenever it adds the directory,
   *     and the number determines the peer's id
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
   * Loads the id and the saved placement of a data directory.
   *
   * @throws java.io.UncheckedIOException if a file cannot be read, or a new id cannot be written
   * @throws IllegalStateException if a file is corrupt
   */
  SavedPlacement(PlacementStorage files) {
    this.files = files;
    this.dataDirId = files.id();
    this.saved = files.saved();
  }

  /** Returns the permanent id of the data directory. */
  String dataDirId() {
    return dataDirId;
  }

  Optional<PlacementTable> table() {
    return saved.map(Saved::table);
  }

  List<RemovedPeer> removedPeers() {
    return removedNames().stream().map(RemovedPeer::parse).toList();
  }

  /**
   * Returns the names of the groups that may have data in this directory, either because the saved
   * table assigns a peer to the directory, or because a removed peer has not been deleted yet.
   */
  List<String> groupsWithData() {
    var names = removedNames();
    table().map(this::peersIn).ifPresent(names::addAll);
    return names.stream().map(name -> RemovedPeer.parse(name).group()).toList();
  }

  private SortedSet<String> removedNames() {
    return new TreeSet<>(saved.map(Saved::removed).orElseGet(TreeSet::new));
  }

  /**
   * Saves a table. The peers that the table no longer assigns to this data directory are normally
   * added to the list of removed peers. A peer that the table adds to this directory may start only
   * after the table has been saved.
   *
   * @throws java.io.UncheckedIOException if the table cannot be written
   */
  void save(PlacementTable next) {
    var removed = removedNames();
    // A node saves the first table of a new cluster before the Raft group that replicates the table
    // has committed it. If two nodes have each created a first table, one table can replace the
    // other, so that the table id changes. Do not list the peers of the replaced table as removed:
    // OwnDataDir could wait forever for their groups to confirm the removal.
    table()
        .filter(before -> before.id().equals(next.id()))
        .ifPresent(before -> removed.addAll(peersIn(before)));
    removed.removeAll(peersIn(next));
    save(new Saved(next, removed));
  }

  /**
   * Records that the data of a removed peer has been deleted.
   *
   * @throws java.io.UncheckedIOException if the change cannot be written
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

  /**
   * Returns the names of the peers that the given table assigns to this data directory, in the
   * format of {@link Saved#removed}.
   */
  private Set<String> peersIn(PlacementTable table) {
    return table.dataDirNumberOf(dataDirId).stream()
        .flatMap(dataDir ->
            table.groupsOn(dataDir).stream().map(group -> new RemovedPeer(group, dataDir)))
        .map(RemovedPeer::toString)
        .collect(Collectors.toSet());
  }
}
