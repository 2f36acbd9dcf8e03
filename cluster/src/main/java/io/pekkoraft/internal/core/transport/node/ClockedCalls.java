package io.pekkoraft.internal.core.transport.node;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.transport.request.NodeService;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;

/**
 * Sends and serves the requests of one {@link NodeService}, and synchronizes the {@link
 * io.pekkoraft.internal.core.common.clock.LogicalClock} of the two nodes with each call. Both nodes
 * must use this class for the service.
 *
 * <p>A node's logical clock holds the highest offset that the node knows of. An offset is the
 * position of a write in the order of all writes to the event store (the library's replicated Pekko
 * Persistence journal). The event store uses the clock as a lower bound for new offsets.
 *
 * <p>The sender appends its clock value to each request and each successful reply. The receiver
 * removes the value and advances its own clock to at least that value. A new offset that the
 * receiver assigns afterwards is therefore higher than the offsets that the sender knew of, even if
 * the wall clocks of the nodes differ.
 */
public record ClockedCalls(RaftNode node, String service) {
  public void serve(NodeService handler) {
    node.serve(
        service,
        new NodeService() {
          @Override
          public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
            return call(content, timeout, part -> {});
          }

          @Override
          public CompletionStage<StatusReply<byte[]>> call(
              byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
            return handler
                .call(received(content), timeout, part -> earlierParts.accept(stamped(part)))
                .thenApply(reply -> map(reply, ClockedCalls.this::stamped));
          }
        });
  }

  public CompletableFuture<StatusReply<byte[]>> call(Address to, byte[] content, Duration timeout) {
    return call(to, content, timeout, part -> {});
  }

  /**
   * Sends a request like {@link RaftNode#call}, with the logical clock value appended. The clock
   * value is removed from the reply before the caller receives the content. If the service replies
   * in several parts, the same applies to the parts before the last, which are passed to {@code
   * earlierParts}.
   */
  public CompletableFuture<StatusReply<byte[]>> call(
      Address to, byte[] content, Duration timeout, Consumer<byte[]> earlierParts) {
    var result = new CompletableFuture<StatusReply<byte[]>>();
    node.call(to, service, stamped(content), timeout, part -> earlierParts.accept(received(part)))
        .thenApply(reply -> map(reply, this::received))
        .whenComplete((reply, failure) ->
            LocalAsk.completing(result).accept(reply, ExceptionCauses.unwrapped(failure)));
    return result;
  }

  private static StatusReply<byte[]> map(StatusReply<byte[]> reply, UnaryOperator<byte[]> change) {
    return reply.isSuccess() ? StatusReply.success(change.apply(reply.getValue())) : reply;
  }

  private byte[] stamped(byte[] content) {
    return ByteBuffer.allocate(content.length + Long.BYTES)
        .put(content)
        .putLong(node.clock().latest())
        .array();
  }

  private byte[] received(byte[] message) {
    var length = message.length - Long.BYTES;
    node.clock().observe(ByteBuffer.wrap(message).getLong(length));
    return Arrays.copyOf(message, length);
  }
}
