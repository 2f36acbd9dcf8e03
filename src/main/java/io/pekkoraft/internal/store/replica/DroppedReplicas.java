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
 * Remembers that an erasure is pending for data that is in no live database.
 *
 * <p>A replica has its erasure mark inside its database, so the mark goes when the database is
 * removed, replaced by a copy, or quarantined. But the payloads stay in the WAL, the checkpoints or
 * the quarantine, where later deletions never reach them. The same holds for the files of an
 * unfinished copy. So each such event leaves a mark of its own, until a pass has erased the node.
 *
 * <p>A mark is an empty file, which fits on a full disk too. Its name has the three values of a
 * {@link PendingErasure}, such as {@code DROPPED_1798900000000_1798990000000_true}. Thread-safe,
 * since these files are all its state. The methods block.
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

  /** With a wall clock that is far behind, a new mark would be overdue at once. */
  public void useTimeOf(ClusterClock clock) {
    baselineMicros = clock::baselineMicros;
  }

  /**
   * Durably adds a mark, before a replica gives up a database or begins a copy.
   *
   * @param inherited the mark of that database, if it has one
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

  /** Removes the {@link #marks} that a pass has read at its beginning. */
  public void clear(List<String> marks) {
    marks.forEach(mark -> files.delete(directory.resolve(mark)));
  }
}
