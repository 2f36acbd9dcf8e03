package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.StoreRuntime;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The disk space in which a running node opens one event group of a base backup, for the restore
 * drill or to read one entity. RocksDB reads only local files, so the whole group is copied there.
 *
 * <p>Such a copy must not fill the disk of the replicas, so it is refused or ended before the
 * node's reserve is reached. It has deleted data, so only the node's user can read it, an erasure
 * waits for it, and it is deleted after its use or at the next start. Thread-safe.
 */
public final class ScratchSpace {

  private static final String SETTING = "pekko-raft.archive.scratch-dir";

  /** The setting may name a directory that has other files too. */
  private static final String SUBDIRECTORY = "archive-scratch";

  private final StoreFiles files;
  private final Path directory;
  private final LongSupplier spareBytes;
  private final AtomicLong lastId = new AtomicLong();

  /** Whether a copy is still wanted, by its id. It stays here until its files are deleted. */
  private final Map<Long, Boolean> copies = new ConcurrentHashMap<>();

  private volatile Instant lastRequestedErasure = Instant.MIN;

  /**
   * Deletes what an earlier process has left.
   *
   * @param spareBytes how much more may be written to the directory
   */
  public ScratchSpace(StoreFiles files, Path directory, LongSupplier spareBytes) {
    this.files = files;
    this.directory = directory;
    this.spareBytes = spareBytes;
    files.delete(directory);
  }

  /** For a node with a data directory, even if its archive is off by now. */
  public static ScratchSpace of(ActorSystem<?> system, NodeStore store) {
    var configured = system.settings().config().getString(SETTING);
    var parent = configured.isEmpty() ? store.directory().getParent() : Path.of(configured);
    var directory = parent.resolve(SUBDIRECTORY);
    return new ScratchSpace(store.files(), directory, () -> spareBytes(system, directory));
  }

  /** The second reserve is for what the replicas write between two checks. */
  private static long spareBytes(ActorSystem<?> system, Path directory) {
    var total = directory.toFile().getTotalSpace();
    return total == 0 // The file system does not tell.
        ? Long.MAX_VALUE
        : directory.toFile().getUsableSpace() - 2 * StoreRuntime.minFreeBytes(system, total);
  }

  /**
   * Provides the space for one group. Close it in any case.
   *
   * @param bytes the expected size of the group
   * @throws BackupException if the disk has too little space
   */
  public Copy open(int group, long bytes) {
    requireRoom(bytes);
    return new Copy(group);
  }

  /** The place of one group. For one thread. */
  public final class Copy implements AutoCloseable {

    private final long id = lastId.incrementAndGet();
    private final Path own = directory.resolve(String.valueOf(id));
    private final StagedGroups staged;

    private Copy(int group) {
      files.createDirectory(own);
      this.staged = new StagedGroups(files, Map.of(group, List.of(own)));
      copies.put(id, true);
    }

    public StagedGroups staged() {
      return staged;
    }

    /**
     * Call it after each read or write.
     *
     * @throws BackupException if the space is used up, or an erasure needs the files to go
     */
    public void requireUsable() {
      if (!copies.get(id)) {
        throw new BackupException(
            BackupException.Reason.FAILED,
            "An erasure has ended a read of the archive, whose files must be deleted. Try again.");
      }
      requireRoom(0);
    }

    /** Deletes the files. If that fails, an erasure keeps waiting for them. */
    @Override
    public void close() {
      staged.close();
      files.delete(own);
      copies.remove(id);
    }
  }

  /**
   * @throws BackupException unless so many bytes fit
   */
  public void requireRoom(long bytes) {
    files.createDirectory(directory);
    var missing = bytes - spareBytes.getAsLong();
    if (missing > 0) {
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The restore drill, `events --time` and `undelete-entity` copy an event group of the"
              + " archive to ["
              + directory
              + "], which needs "
              + (((missing - 1) >> 20) + 1)
              + " MiB more of free space. Enlarge that disk, or set "
              + SETTING
              + ".");
    }
  }

  /** Call it when an erasure begins that an operator has requested, before {@link #inUse}. */
  public void onRequestedErasure(Instant began) {
    lastRequestedErasure = began;
  }

  /**
   * Whether an operator has had data erased that was deleted at this time. Ask after {@link #open}:
   * an erasure that this answer misses then waits for the copy.
   */
  public boolean isErased(Instant deletedAt) {
    return deletedAt.isBefore(lastRequestedErasure);
  }

  /** The ids of the copies that have files. */
  public Set<Long> inUse() {
    return new TreeSet<>(copies.keySet());
  }

  /** Lets the work on a copy fail at its next check. */
  public void end(long id) {
    copies.replace(id, false);
  }
}
