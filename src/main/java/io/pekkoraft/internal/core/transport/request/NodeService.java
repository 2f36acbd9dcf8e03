package io.pekkoraft.internal.core.transport.request;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;

/**
 * A handler for requests from other nodes that are addressed to a service name instead of a Raft
 * peer. For example, the event store (the library's replicated Pekko Persistence journal) receives
 * its requests this way. A service is registered with {@code RaftNode.serve} and called with {@code
 * RaftNode.call}, and defines its own format for requests and replies.
 */
public interface NodeService {
  /**
   * Handles a request. This method runs on a thread of the transport, and must not block.
   *
   * @param content the request, in the format of the service
   * @param timeout how long the requester waits for the reply
   * @return a stage that completes with the reply in the format of the service, or with an error
   *     status whose {@link io.pekkoraft.RaftException} describes the failure
   */
  CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout);

  /**
   * Handles a request whose reply may be sent in several parts. The returned stage provides the
   * last part. The default implementation sends no earlier parts.
   *
   * @param earlierParts a thread-safe callback that sends one of the earlier parts to the
   *     requester. Such a part may be lost or duplicated
   */
  default CompletionStage<StatusReply<byte[]>> call(
      byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
    return call(content, timeout);
  }

  /**
   * Returns true if the replies of this service are bulk data, such as pieces of files. Bulk
   * replies are queued separately, so other replies may overtake them. A bulk service must not
   * reply in parts.
   */
  default boolean isBulk() {
    return false;
  }

  /**
   * Returns true if nodes whose address this node does not know may call this service even when
   * {@code pekko-raft.node.accept-newcomers} is off. Such a service is responsible for checking its
   * callers.
   */
  default boolean acceptsNewcomers() {
    return false;
  }
}
