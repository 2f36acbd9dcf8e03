package io.pekkoraft.internal.core.transport.request;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;

/**
 * Handles requests from other nodes that are addressed to a service name instead of a peer, such as
 * those to the event store.
 */
public interface NodeService {
  /**
   * Handles a request. Runs on a thread of the transport, and must not block.
   *
   * @param content the request, in the format of the service
   * @param timeout how long the requester waits for the reply
   * @return a future reply in the format of the service, or with a {@link
   *     io.pekkoraft.RaftException} that describes the failure
   */
  CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout);

  /**
   * For a service that answers in parts, of which the result is the last.
   *
   * @param earlierParts sends a part, which may be lost or repeated. Thread-safe
   */
  default CompletionStage<StatusReply<byte[]>> call(
      byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
    return call(content, timeout);
  }

  /** Whether the replies are bulk data, which other replies may overtake. It has no parts then. */
  default boolean isBulk() {
    return false;
  }

  /** Whether nodes with unknown addresses may call this service, which then checks them itself. */
  default boolean acceptsNewcomers() {
    return false;
  }
}
