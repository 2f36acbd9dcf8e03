package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import java.util.function.Consumer;
import org.apache.pekko.Done;

/**
 * The query with which {@code RaftGroup.localState} obtains the state of a peer in the same actor
 * system. The query has no serializer, so other nodes cannot send it.
 *
 * @param receiver takes over the state, and must not block. The state is not sent as the result,
 *     because nobody would release a result that arrives after its timeout
 */
public record CaptureState(Consumer<Captured> receiver) implements Query<Done> {
  /** A frozen state, which its owner must {@code release} once. */
  public record Captured(Object state, LogIndex index, Runnable release) {}
}
