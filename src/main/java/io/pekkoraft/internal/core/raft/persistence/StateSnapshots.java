package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Turns a peer's state into snapshots and back. The {@link SnapshotWriter} does this itself for a
 * state in memory, and each {@link DiskState} has an implementation that includes its data. All
 * methods block, and only the {@code SnapshotWriter} calls them.
 */
@NullMarked
public interface StateSnapshots {
  /**
   * What the {@link SnapshotWriter} offers to an implementation.
   *
   * @param ofObject writes and reads the state object, with the state machine's format
   * @param supportedVersion the version of the peer's state machine
   * @param warnings logs a text that continues the peer's name
   */
  record Environment(
      StateSnapshots ofObject,
      Supplier<SnapshotStorage> storage,
      int supportedVersion,
      CancellationFlag cancellationFlag,
      Consumer<String> warnings) {}

  /**
   * Opens the state of a starting peer, whose journal names {@code meta}.
   *
   * @return the state, and the snapshot whose position the state has applied. The peer continues
   *     from that snapshot, which may be later than {@code meta}
   * @throws DiskState.Unavailable if a leader's snapshot must not replace the state
   */
  Loaded load(SnapshotMeta meta) throws IOException;

  /**
   * Like {@link #load}, for a snapshot from a leader. A restart can rely on the result.
   *
   * @throws DiskState.Behind if the data has to be copied first
   */
  default Loaded receive(SnapshotMeta meta) throws IOException {
    return load(meta);
  }

  /** Makes a frozen state durable, so that the peer can discard the log up to its position. */
  SnapshotMeta take(CapturedState state, Bytes configuration) throws IOException;

  /** Deletes the data that none of these snapshots needs. */
  default void retain(Collection<SnapshotId> ids) throws IOException {}

  /** Makes {@link #retain} preserve the data of a quarantined state under another name. */
  default void keepAside(SnapshotId id) {}

  /** Does a short step of background work, and returns the time until the next one, if any. */
  default Optional<Duration> maintain() {
    return Optional.empty();
  }

  default void close() throws IOException {}
}
