package io.pekkoraft.internal.transport;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.pattern.StatusReply;

/** A service that a node offers to other nodes, besides its peers. */
public interface NodeService {
  /**
   * Called for each request, on a thread of the transport. It must not block.
   *
   * @param content the request, in the format of the service
   * @param timeout the timeout of the requester
   * @return the peer that served the request, or a {@link io.pekkoraft.RaftException} that
   *     describes the failure; empty if the service does not know the request, in which case the
   *     request has certainly had no effect
   */
  Optional<CompletionStage<StatusReply<PeerId>>> call(byte[] content, Duration timeout);
}
