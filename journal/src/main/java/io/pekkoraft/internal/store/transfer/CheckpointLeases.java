package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import io.pekkoraft.internal.store.transfer.CheckpointHolder.Handle;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background job that deletes the checkpoints on this node that their readers have stopped using.
 * A checkpoint consists of the files of a replica's database at one point in time. It is read by a
 * backup or by a node that copies the replica.
 *
 * <p>While a checkpoint exists, it keeps files on disk that compactions have replaced. The replica
 * also keeps a copy of the writes that follow the checkpoint, up to a size limit, so that the
 * reader can catch up. A reader may crash at any time without closing its checkpoint. Each
 * checkpoint therefore has a lease, which the reader's requests renew, and is deleted when the
 * lease expires. A checkpoint that has survived a restart of the node starts with a new lease.
 *
 * <p>A checkpoint that is still in use is also deleted if the disk is nearly full and the
 * checkpoint keeps more than {@link #MAX_REPLACED_BYTES} of replaced files. Compactions continue on
 * a nearly full disk, and together with a checkpoint they can double the disk usage of a replica.
 */
final class CheckpointLeases implements BackgroundJob {
  static final Duration SHORT = Duration.ofSeconds(60);

  /**
   * The lease duration of a checkpoint for a replica copy. It is long enough for the receiving node
   * to restart and then resume the copy.
   */
  static final Duration LONG = Duration.ofMinutes(15);

  private static final Logger LOG = LoggerFactory.getLogger(CheckpointLeases.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * The interval between checks while there are leases. It is short because a compaction can use up
   * the free space that remains on a nearly full disk within seconds.
   */
  private static final Duration BUSY_CHECK_INTERVAL = Duration.ofSeconds(1);

  /**
   * The maximum size of the replaced files that a checkpoint may keep while the disk is nearly
   * full. A disk counts as nearly full once its free space falls below {@code
   * pekko-raft.event-store.min-free-space}. Checkpoints may use a little of the remaining space, so
   * that such a node can still be backed up and can still send its replicas to other nodes.
   */
  static final int MAX_REPLACED_BYTES = 64 << 20;

  private final NodeStore store;
  private final SystemClock clock;

  /**
   * The lease of each checkpoint. An entry is kept for {@link #LONG} after its lease has expired,
   * because a checkpoint without an entry would get a new lease instead of being deleted.
   */
  private final Map<Handle, Lease> leases = new HashMap<>();

  private record Lease(long renewedNanos, Duration duration) {
    long expiryNanos() {
      return renewedNanos + duration.toNanos();
    }
  }

  CheckpointLeases(NodeStore store, SystemClock clock) {
    this.store = store;
    this.clock = clock;
  }

  static Duration durationFor(Purpose purpose) {
    return purpose == Purpose.COPY ? LONG : SHORT;
  }

  /** Renews the lease of a checkpoint, so that it expires {@code duration} from now. */
  void extend(Handle checkpoint, Duration duration) {
    leases.put(checkpoint, new Lease(clock.nanoTime(), duration));
  }

  /**
   * Makes the lease of a checkpoint expire {@code duration} after its last renewal, unless the
   * lease is already shorter. The next renewal overrides this change.
   */
  void shorten(Handle checkpoint, Duration duration) {
    var lease = leases.getOrDefault(checkpoint, new Lease(clock.nanoTime(), LONG));
    if (duration.compareTo(lease.duration()) < 0) {
      leases.put(checkpoint, new Lease(lease.renewedNanos(), duration));
    }
  }

  @Override
  public Next step() {
    for (var replica : store.replicas()) {
      try {
        replica.checkpoints().forEach(checkpoint -> check(replica, checkpoint));
      } catch (StoreException e) {
        LOG.debug(
            "The checkpoints of a replica could not be checked, because the disk has failed. The"
                + " peer reports this failure when it stops.",
            e);
      }
    }
    leases.values().removeIf(it -> clock.nanoTime() - it.expiryNanos() > LONG.toNanos());
    return Next.after(leases.isEmpty() ? CHECK_INTERVAL : BUSY_CHECK_INTERVAL);
  }

  private void check(Replica replica, Checkpoint checkpoint) {
    var handle = Handle.of(checkpoint);
    if (!leases.containsKey(handle)) {
      extend(handle, durationFor(checkpoint.purpose()));
    } else if (clock.nanoTime() - leases.get(handle).expiryNanos() > 0) {
      LOG.info("Replica {} deletes a checkpoint whose reader has stopped.", replica.name());
      replica.deleteCheckpoint(checkpoint.id());
    } else if (store.isDiskFull() && replacedBytes(replica, checkpoint) > MAX_REPLACED_BYTES) {
      LOG.warn(
          "A copy or a backup of {} has to restart from the beginning. Its checkpoint is being"
              + " deleted, because the disk is nearly full and the checkpoint retains files that"
              + " compactions have made obsolete. Enlarge the disk.",
          replica.name());
      replica.deleteCheckpoint(checkpoint.id());
    }
  }

  /**
   * Returns the total size of the checkpoint's files that are not current table files of the
   * replica. These files normally stay on disk only because of the checkpoint.
   */
  private static long replacedBytes(Replica replica, Checkpoint checkpoint) {
    var live = Set.copyOf(replica.files().tables());
    return checkpoint.files().stream()
        .filter(file -> !live.contains(file))
        .mapToLong(StoredFile::size)
        .sum();
  }
}
