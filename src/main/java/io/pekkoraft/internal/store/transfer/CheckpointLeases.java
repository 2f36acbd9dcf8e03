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
 * Deletes the checkpoints of this node that their readers no longer use. A reader may die at any
 * time, and its checkpoint keeps replaced files and all later batches on the disk. A checkpoint
 * that has survived a restart begins with a new lease.
 *
 * <p>A checkpoint in use is deleted too if its replaced files fill the disk. A full node stops
 * writing, but its compactions go on, and beside a checkpoint they can double a replica's size.
 */
final class CheckpointLeases implements BackgroundJob {
  static final Duration SHORT = Duration.ofSeconds(60);

  /** Long enough for the restart of a node that receives a copy. */
  static final Duration LONG = Duration.ofMinutes(15);

  private static final Logger LOG = LoggerFactory.getLogger(CheckpointLeases.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /** While there are checkpoints. A compaction can use up the disk's reserve within seconds. */
  private static final Duration BUSY_CHECK_INTERVAL = Duration.ofSeconds(1);

  /** Comes out of the reserve, so that a full node can still be backed up, and hand over. */
  static final int MAX_REPLACED_BYTES = 64 << 20;

  private final NodeStore store;
  private final SystemClock clock;

  /** An entry stays for some time after its checkpoint is gone. */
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

  /** Keeps a checkpoint for a time from now on. */
  void extend(Handle checkpoint, Duration duration) {
    leases.put(checkpoint, new Lease(clock.nanoTime(), duration));
  }

  /** Lets a lease expire this long after its last renewal, unless it is renewed again. */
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
        LOG.debug("The disk has failed, which the peer reports when it stops.", e);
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
          "A copy or a backup of {} has to begin again, because the disk is nearly full, and its"
              + " checkpoint keeps files that compactions have replaced. Enlarge the disk.",
          replica.name());
      replica.deleteCheckpoint(checkpoint.id());
    }
  }

  /** The size of the files that only the checkpoint still has. */
  private static long replacedBytes(Replica replica, Checkpoint checkpoint) {
    var live = Set.copyOf(replica.files().tables());
    return checkpoint.files().stream()
        .filter(file -> !live.contains(file))
        .mapToLong(StoredFile::size)
        .sum();
  }
}
