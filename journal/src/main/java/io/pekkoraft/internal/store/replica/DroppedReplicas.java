package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.core.common.clock.ClusterClock.Moment.NO_BASELINE;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Records that a node has a pending erasure for data outside the databases that its replicas
 * currently use. An erasure rewrites the node's files so that they no longer contain the bytes of
 * deleted data.
 *
 * <p>A replica normally records a pending erasure inside its database (see {@link ErasureMark}).
 * That record is lost when the database is removed, replaced by a copy from another node, or moved
 * to the {@link Quarantine}, which holds damaged databases. However, the database's data can remain
 * in the Raft write-ahead log, in {@link Checkpoint}s or in the quarantine, and later deletions by
 * the Raft group do not remove it from there. The same holds for the files that have been received
 * for an {@link UnfinishedCopy}. In each of these cases this class therefore creates a <em>marker
 * file</em>, which stays until an erasure pass (one run of the erasure over all files of the node)
 * has completed.
 *
 * <p>A marker file is empty, so that it can be created even on a full disk. Its name, for example
 * {@code DROPPED_1798900000000_1798990000000_true}, contains the three values of a {@link
 * PendingErasure}:
 *
 * <ol>
 *   <li>The earlier of two times, in milliseconds since 1970: the creation of the file, and the
 *       time that the database recorded for its oldest deletion that has not been erased, if any.
 *   <li>The later of these two times, which is normally the creation of the file. However, the
 *       recorded time of a deletion can be in the future, for example if a clock was ahead. This
 *       value then shows that the real age of the deletion is unknown, so that the erasure starts
 *       early.
 *   <li>Whether the database may not have applied all deletions of its group.
 * </ol>
 *
 * This class is thread-safe, because it keeps its state in these files. The methods block.
 */
public final class DroppedReplicas {
  private static final Pattern NAME = Pattern.compile("DROPPED_(-?\\d+)_(-?\\d+)_(true|false)");

  private final StoreFiles files;
  private final Path directory;
  private final SystemClock wallClock;
  private volatile LongSupplier baselineMicros = () -> NO_BASELINE;

  DroppedReplicas(StoreFiles files, Path directory, SystemClock wallClock) {
    this.files = files;
    this.directory = directory;
    this.wallClock = wallClock;
  }

  /**
   * Makes new marker files use the baseline time of the {@link ClusterClock} instead of this node's
   * wall clock. The baseline time is checked against the clocks of the other nodes, and normally
   * follows a jump of the clocks only after a delay. If a new marker file used a wall clock that is
   * far behind, the file would appear old, and its erasure would be overdue immediately.
   */
  public void useTimeOf(ClusterClock clock) {
    baselineMicros = clock::baselineMicros;
  }

  /**
   * Durably creates a marker file. Called before a replica discards or quarantines a database, and
   * before it starts a copy from another node.
   *
   * @param inherited the pending erasure that is recorded in that database or copy, if any
   * @param mayHaveMissedDeletions true if the database may contain data that its group has deleted
   *     without this replica applying the deletion. See {@link PendingErasure#hasDroppedReplica}
   */
  void add(Optional<PendingErasure> inherited, boolean mayHaveMissedDeletions) {
    var baseline = baselineMicros.getAsLong();
    var now =
        Instant.ofEpochMilli((baseline == NO_BASELINE ? wallClock.wallMicros() : baseline) / 1000);
    var own = new PendingErasure(now, now, mayHaveMissedDeletions);
    var pending = inherited.map(own::and).orElse(own);
    var file =
        directory.resolve(
            "DROPPED_"
                + pending.since().toEpochMilli()
                + "_"
                + pending.latestMark().toEpochMilli()
                + "_"
                + pending.hasDroppedReplica());
    files.createDirectory(directory);
    files.append(file, Bytes.EMPTY);
    files.sync(file);
    files.sync(directory);
  }

  public List<String> marks() {
    return files.list(directory).stream().filter(NAME.asMatchPredicate()).toList();
  }

  Optional<PendingErasure> pending() {
    return marks().stream().map(DroppedReplicas::pendingOf).reduce(PendingErasure::and);
  }

  private static PendingErasure pendingOf(String mark) {
    var values = mark.split("_");
    return new PendingErasure(
        Instant.ofEpochMilli(Long.parseLong(values[1])),
        Instant.ofEpochMilli(Long.parseLong(values[2])),
        Boolean.parseBoolean(values[3]));
  }

  /**
   * Deletes the given marker files. An erasure pass calls this method when it has completed, with
   * the names that {@link #marks} returned when the pass started.
   */
  public void clear(List<String> marks) {
    marks.forEach(mark -> files.delete(directory.resolve(mark)));
  }
}
