package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.Serialization;

/**
 * A state machine that may keep data on disk, outside its in-memory state object (thesis §5.2), as
 * the replicas of the event store (the library's replicated storage for Pekko Persistence) do. The
 * peer uses this interface to obtain the {@link DiskState} through which it coordinates that data
 * with its snapshots.
 */
public interface OnDiskStateMachine {
  /**
   * Informs the state machine which peer runs it. Called once, normally when the peer starts. Must
   * not block.
   *
   * @return the interface to the peer's data on disk, or empty if the whole state is in the state
   *     object
   */
  Optional<DiskState> attach(ActorSystem<?> system, String group, PeerId peer);

  /** Returns the format of the {@code DiskStateMachine} that this machine wraps, if any. */
  default Optional<DiskFormat<?>> diskFormat(Serialization serialization) {
    return Optional.empty();
  }
}
