package io.pekkoraft.internal.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the damaged databases that the replicas of a node have moved aside.
 *
 * <p>When a replica finds that its database is damaged, it normally renames the database's
 * directory and continues with an empty database. The replica's peer (its member of the Raft group)
 * keeps its Raft log and its votes. If the empty database lacks writes that the peer's Raft
 * snapshot covers, the peer copies the data from another node. The damaged files are not deleted at
 * that point, because the other replicas may be damaged too. A background job normally deletes them
 * once the group has a quorum of healthy replicas and the local replica has been copied again. If
 * disk space is short, the job does not wait for the copy.
 *
 * <p>A database is <em>outvoted</em> if the scrub (the background check for corrupt data) found
 * that its data differs from the majority of the replicas. Such a database has valid checksums and
 * may be the correct one. It is therefore kept until it is <em>released</em> for deletion, either
 * by an operator or by an erasure, which must remove the bytes of deleted data from all files of
 * the node.
 *
 * <p>This class is thread-safe, because it keeps its state in the directories. The methods block,
 * and throw a {@link StorageEngine.Failure} if the disk fails.
 */
public final class Quarantine {
  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
  private static final String OUTVOTED = "OUTVOTED";
  private static final String GUIDE =
      "\"The event store is damaged\" in docs/operations/failures.md";

  /**
   * The spare disk space that is needed to copy the quarantined replicas from other nodes, as a
   * multiple of the quarantined size. The copies are as large as the files that they replace, and
   * compactions need additional space.
   */
  private static final int REFILL_SPACE_FACTOR = 2;

  private final StoreFiles files;
  private final Path store;
  private final NodeStore.Environment environment;
  private volatile BooleanSupplier isReplicated = () -> false;

  /**
   * Describes a database in the quarantine.
   *
   * @param name the path of the database relative to the data directory (which holds the node's
   *     data), such as {@code state/events-0.s1/damaged-1766000000000}
   * @param isOutvoted true if the database's data was found to differ from the majority of the
   *     replicas, and the database has not been released for deletion
   * @param reason why the database was marked as damaged
   * @param bytes the total size of the database's files
   */
  public record Entry(String name, String group, boolean isOutvoted, String reason, long bytes) {
    /**
     * Returns the message that the node's status shows while the replica is waiting to be copied
     * from another node.
     */
    public String problem() {
      return "A replica in its event store is being copied again from another node, because the"
          + " replica's files are marked as damaged: "
          + reason
          + ". If this problem persists, start any node that is down, keep the damaged files in ["
          + name
          + "], and see "
          + GUIDE
          + ".";
    }
  }

  Quarantine(StoreFiles files, Path store, NodeStore.Environment environment) {
    this.files = files;
    this.store = store;
    this.environment = environment;
  }

  /**
   * Sets the check for whether other nodes have replicas. A damaged database is moved to the
   * quarantine only if the check returns true. Otherwise the database stays in place, and attempts
   * to open it fail.
   */
  public void enableIf(BooleanSupplier hasOtherReplicas) {
    isReplicated = hasOtherReplicas;
  }

  void requireEnabled(StorageEngine.Damaged damage) {
    if (!isReplicated.getAsBoolean()) {
      throw new StorageEngine.Failure(
          damage.getMessage()
              + " No other node has a replica, so keep this directory. Restore a backup into a new"
              + " directory, or see "
              + GUIDE
              + ".",
          null);
    }
  }

  /**
   * Moves the current database of a replica to the quarantine, and logs the damage. The database
   * must be closed.
   */
  void add(ReplicaDirectory directory, long databaseNumber, StorageEngine.Damaged damage) {
    var quarantined = directory.quarantine(databaseNumber);
    LOG.error(
        "{} This node gets a new copy from another replica, and keeps the damaged files in [{}]."
            + " Check this node's disk and memory.",
        damage.getMessage(),
        quarantined);
  }

  /**
   * Records that the data of a database differs from the majority of the replicas, so that the
   * database is kept until it is released. Call this method before the database is marked as
   * damaged with the file {@link StorageEngine#DAMAGE_MARK}.
   */
  void markOutvoted(Path database) {
    files.writeChecked(database.resolve(OUTVOTED), new byte[0]);
  }

  boolean isOutvoted(Path database) {
    return files.size(database.resolve(OUTVOTED)).isPresent();
  }

  private Optional<String> damageOf(Path database) {
    try {
      return files
          .readChecked(database.resolve(StorageEngine.DAMAGE_MARK))
          .map(reason -> new String(reason, UTF_8));
    } catch (StorageEngine.Damaged e) {
      return Optional.of("the database contains the marker file " + StorageEngine.DAMAGE_MARK);
    }
  }

  /**
   * Returns the message that the node's status shows for a damaged database that has not been moved
   * to the quarantine, or empty if the database is not marked as damaged.
   */
  Optional<String> problemOf(Path database) {
    return damageOf(database)
        .map(reason ->
            "A replica in its event store has stopped, because the replica's files are marked"
                + " as damaged: "
                + reason
                + ". See "
                + GUIDE
                + ".");
  }

  public List<Entry> entries() {
    return ReplicaDirectory.list(files, store, this::entriesOf).stream()
        .flatMap(List::stream)
        .toList();
  }

  private List<Entry> entriesOf(String group, PeerId peer) {
    var replica = new ReplicaDirectory(files, store, group, peer, environment.clock()).path();
    return files.listDirectories(replica).stream()
        .filter(name -> name.startsWith(ReplicaDirectory.DAMAGED))
        .map(name -> entryOf(group, replica.resolve(name)))
        .toList();
  }

  private Entry entryOf(String group, Path database) {
    return new Entry(
        store.getParent().relativize(database).toString(),
        group,
        isOutvoted(database),
        damageOf(database).orElse("it was damaged"),
        files.list(database).stream()
            .mapToLong(name -> files.size(database.resolve(name)).orElse(0))
            .sum());
  }

  /**
   * Releases all outvoted databases (those whose data was found to differ from the majority), so
   * that they can be deleted like any other damaged database. Returns the names of the released
   * databases.
   *
   * @param cause who or what releases the databases, for the log message. For example, "An
   *     operator"
   */
  public List<String> release(String cause) {
    var outvoted = entries().stream().filter(Entry::isOutvoted).toList();
    outvoted.forEach(entry -> release(entry, cause));
    return outvoted.stream().map(Entry::name).toList();
  }

  public void release(Entry entry, String cause) {
    if (entry.isOutvoted()) {
      files.delete(store.resolveSibling(entry.name()).resolve(OUTVOTED));
      LOG.warn(
          "{} has released the outvoted files in [{}], so they will be deleted.",
          cause,
          entry.name());
    }
  }

  /**
   * Returns true if the disk may not have enough space for both the quarantined databases and the
   * copies that replace them.
   */
  public boolean isShortOfSpace() {
    var bytes = entries().stream().mapToLong(Entry::bytes).sum();
    return environment.spareBytes().getAsLong() < REFILL_SPACE_FACTOR * bytes;
  }

  public void delete(String name) {
    var database = store.resolveSibling(name);
    files.delete(database);
    files.sync(database.getParent());
    LOG.info(
        "Deleted the damaged files in [{}], because their group has a quorum of healthy replicas.",
        name);
  }

  /**
   * Throws a {@link StoreException} if the quarantine contains a database of the given replica. In
   * a loss-of-quorum recovery, an operator lets a group continue from one surviving replica. This
   * check prevents the group from continuing from this replica's empty database while the last copy
   * of the group's data may be in the quarantine.
   */
  void requireEmpty(String group, PeerId peer) {
    var names = entriesOf(group, peer).stream().map(Entry::name).toList();
    if (!names.isEmpty()) {
      throw new StoreException(
          String.format(
              Locale.ROOT,
              "Replica %s/%s does not bootstrap an empty group, because the damaged files in %s may"
                  + " hold the last copy of the group's data. See %s.",
              group,
              peer,
              names,
              GUIDE));
    }
  }
}
