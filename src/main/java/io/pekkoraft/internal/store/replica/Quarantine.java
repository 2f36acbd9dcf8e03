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
 * The damaged databases of a node, which their replicas have moved aside to continue with an empty
 * one. The peer keeps its log and votes, finds that its snapshot lacks the data, and gets a copy.
 * Nothing is deleted at that point: the other nodes may be damaged too.
 *
 * <p>A database that was only outvoted has valid checksums, and may be right. It stays until it is
 * released, by an operator or by an erasure. Thread-safe, since the directories are all its state.
 * The methods block, and throw a {@link StorageEngine.Failure} if the disk fails.
 */
public final class Quarantine {
  private static final Logger LOG = LoggerFactory.getLogger(Quarantine.class);
  private static final String OUTVOTED = "OUTVOTED";
  private static final String GUIDE = "\"The event store is damaged\" in docs/operations/disks.md";

  /** The copies are as large as the files that they replace, and compactions need space too. */
  private static final int REFILL_SPACE_FACTOR = 2;

  private final StoreFiles files;
  private final Path store;
  private final NodeStore.Environment environment;
  private volatile BooleanSupplier isReplicated = () -> false;

  /**
   * @param name its path in the data directory, such as {@code state/events-0.p1/damaged-17}
   * @param isOutvoted false once it is released
   */
  public record Entry(String name, String group, boolean isOutvoted, String reason, long bytes) {
    /** What the status says while the replica awaits its copy. */
    public String problem() {
      return "Its event store is being refilled: "
          + reason
          + ". If this lasts, start any node that is down, keep ["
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

  /** A damaged database stays in place, and is refused, unless other nodes have replicas. */
  public void enableIf(BooleanSupplier hasOtherReplicas) {
    isReplicated = hasOtherReplicas;
  }

  void requireEnabled(StorageEngine.Damaged damage) {
    if (!isReplicated.getAsBoolean()) {
      throw new StorageEngine.Failure(
          damage.getMessage()
              + " No other node has a replica, so keep this directory. Restore a backup into a new"
              + " one, or see "
              + GUIDE
              + ".",
          null);
    }
  }

  /** Moves the live generation of a replica aside. */
  void add(ReplicaDirectory directory, long databaseNumber, StorageEngine.Damaged damage) {
    LOG.error(
        "{} This node gets a new copy from another replica, and keeps the files in [{}]. Check its"
            + " disk and memory.",
        damage.getMessage(),
        directory.quarantine(databaseNumber));
  }

  /** Call it before the database is marked as damaged. */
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
      return Optional.of("it has the file " + StorageEngine.DAMAGE_MARK);
    }
  }

  /** What the status says about a damaged database that is still in place. */
  Optional<String> problemOf(Path database) {
    return damageOf(database)
        .map(reason -> "Its event store has stopped: " + reason + ". See " + GUIDE + ".");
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
   * Lets the outvoted databases be deleted like damaged ones, and returns their names.
   *
   * @param cause for the log, such as "An operator"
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

  /** Whether the new copies may not fit beside the files that were moved aside. */
  public boolean isShortOfSpace() {
    var bytes = entries().stream().mapToLong(Entry::bytes).sum();
    return environment.spareBytes().getAsLong() < REFILL_SPACE_FACTOR * bytes;
  }

  public void delete(String name) {
    var database = store.resolveSibling(name);
    files.delete(database);
    files.sync(database.getParent());
    LOG.info("Deleted [{}], because its group has a quorum of sound replicas.", name);
  }

  /** Keeps a replica from founding an empty group while its data may still be here. */
  void requireEmpty(String group, PeerId peer) {
    var names = entriesOf(group, peer).stream().map(Entry::name).toList();
    if (!names.isEmpty()) {
      throw new StoreException(
          String.format(
              Locale.ROOT,
              "Replica %s/%s does not found an empty group, because %s may hold the last copy of"
                  + " its data. See %s.",
              group,
              peer,
              names,
              GUIDE));
    }
  }
}
