package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ExportMessage;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Provides what a leader sends to a follower: the snapshot in effect, or {@link SnapshotExports}.
 */
@NullMarked
public interface SnapshotSource {
  /**
   * Returns a snapshot that includes {@code index}, which the snapshot in effect includes. If there
   * is none, starts to write one if possible, so that a later call can succeed.
   */
  Optional<SnapshotMeta> including(LogIndex index);

  /** Stops offering a snapshot that cannot be read. Returns true if a new one will replace it. */
  boolean discard(SnapshotMeta unreadable);

  /** Returns true if the receiver has to copy the state machine's data separately. */
  default boolean lacksData() {
    return false;
  }

  /** Returns true while a snapshot for {@link #including} is being written. */
  default boolean isWriting() {
    return false;
  }

  /** Postpones the deletion of a snapshot that is being sent. */
  default void keepForTransfer(SnapshotMeta sent) {}

  default void handle(ExportMessage message) {}

  default void onStateReplaced() {}

  default Optional<Problem> problem() {
    return Optional.empty();
  }
}
