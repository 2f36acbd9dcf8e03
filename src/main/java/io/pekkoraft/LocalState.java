package io.pekkoraft;

import org.apache.pekko.annotation.DoNotInherit;

/**
 * The state of a state machine at one log index, as {@code RaftGroup.localState} obtains it from a
 * peer in this actor system. Later commands do not change the state, so it can be scanned or paged
 * through on any thread while the group keeps writing. It must not be modified.
 *
 * @param <State> the type of the replicated state
 */
@DoNotInherit
public interface LocalState<State> extends AutoCloseable {
  /**
   * Returns the state. If the state machine changes its state in place or keeps it on disk, this is
   * a view from {@link SnapshotFormat#freeze}, which must not be used after {@link #close}.
   *
   * @throws IllegalStateException if this object is closed
   */
  State state();

  /** Returns the index of the last log entry that the state includes. */
  LogIndex index();

  /**
   * {@linkplain SnapshotFormat#release Releases} the state on the calling thread. Further calls do
   * nothing.
   */
  @Override
  void close();
}
