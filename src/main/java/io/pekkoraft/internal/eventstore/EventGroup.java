package io.pekkoraft.internal.eventstore;

import io.pekkoraft.RaftException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The part of the event store that one Raft group holds, on the node that leads the group. */
public interface EventGroup {
  /**
   * Executes a request, linearizably. The requests for one persistence id run one at a time, in the
   * order of the calls. Thread-safe.
   *
   * @param callback called once, with the result or the failure; it must not block. After {@link
   *     RaftException.OutcomeUnknown}, the request may have taken effect. After any other failure
   *     it has not: {@link SequenceConflict}, {@link RaftException.NotLeader}, {@link
   *     RaftException.Overloaded}, {@link RaftException.CommandFailed} or {@link
   *     RaftException.CommandRefused}
   */
  <R> void submit(EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback);
}
