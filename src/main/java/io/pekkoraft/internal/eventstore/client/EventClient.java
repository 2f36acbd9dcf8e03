package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The event store as any node uses it. Thread-safe. */
public interface EventClient {
  int groupCount();

  /**
   * Executes a request at the leader of its group. The request is repeated until the timeout, also
   * after an unknown outcome, so an attempt may take effect twice or late. Requests that are under
   * way at the same time have no order.
   *
   * @return fails as described at {@link EventGroup#submit}. Callbacks must not block
   */
  <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout);
}
