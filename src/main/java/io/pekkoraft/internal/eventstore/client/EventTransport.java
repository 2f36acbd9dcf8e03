package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.routing.PeerLinks;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Reaches the writers of the groups. Only the host of the {@link GroupRequests} may send. */
public interface EventTransport extends PeerLinks {

  /**
   * Submits a request to the writer on the node of a peer, once.
   *
   * @param callback as for {@link EventGroup#submit}; a timeout is an {@link OutcomeUnknown}
   */
  <R> void send(
      PeerId peer,
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback);
}
