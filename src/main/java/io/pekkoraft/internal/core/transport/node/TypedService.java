package io.pekkoraft.internal.core.transport.node;

import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.request.NodeService;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;

/**
 * One kind of request that each node both answers and sends. Request and reply travel as CBOR, with
 * the logical clock. It is for administration: a write can't afford a timer of its own. A reply of
 * the type {@code byte[]} is bulk data, and travels as it is. Thread-safe.
 *
 * @param <Q> the request
 * @param <R> the reply
 */
public final class TypedService<Q, R> {
  private final Optional<ClockedCalls> calls;
  private final SystemClock clock;
  private final Class<R> replyType;
  private final Function<Q, CompletionStage<R>> handler;

  /** A request or a reply without content. */
  public record Empty() {}

  /**
   * Begins to answer the other nodes.
   *
   * @param node empty without a cluster
   * @param name ends with a version, which changes with the request or the reply
   * @param handler may throw, but must not block
   */
  public TypedService(
      Optional<RaftNode> node,
      String name,
      Class<Q> requestType,
      Class<R> replyType,
      Function<Q, CompletionStage<R>> handler) {
    this.calls = node.map(own -> new ClockedCalls(own, name));
    this.clock = node.map(RaftNode::systemClock).orElse(SystemClock.JDK);
    this.replyType = replyType;
    this.handler = handler;
    calls.ifPresent(it -> serve(it, requestType));
  }

  private boolean isBulk() {
    return replyType == byte[].class;
  }

  private void serve(ClockedCalls clocked, Class<Q> requestType) {
    var service =
        new NodeService() {
          @Override
          public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
            return answer(content, requestType);
          }

          @Override
          public boolean isBulk() {
            return TypedService.this.isBulk();
          }
        };
    if (isBulk()) {
      clocked.node().serve(clocked.service(), service);
    } else {
      clocked.serve(service);
    }
  }

  private CompletionStage<StatusReply<byte[]>> answer(byte[] content, Class<Q> requestType) {
    return CompletableFuture.completedStage(content)
        .thenCompose(bytes -> handler.apply(RaftCbor.read(Bytes.wrap(bytes), requestType)))
        .thenApply(reply -> StatusReply.success(isBulk() ? (byte[]) reply : RaftCbor.write(reply)))
        .exceptionally(
            failure ->
                StatusReply.error(
                    new ChangeRefused(
                        ChangeRefused.Reason.FAILED, ExceptionCauses.reasonOf(failure))));
  }

  /**
   * Asks a node, which may be this one. The JDK keeps the timeout, so a thread that waits for the
   * result does not hang when the actor system terminates.
   *
   * @param node empty for this node
   * @return see {@link ExceptionCauses#reasonOf} for the reason of a failure
   */
  public CompletableFuture<R> call(Optional<Address> node, Q request, Duration timeout) {
    var isLocal = node.isEmpty() || node.equals(calls.map(it -> it.node().address()));
    var reply =
        isLocal
            ? CompletableFuture.completedFuture(request).thenCompose(handler)
            : callRemote(node.get(), RaftCbor.write(request), timeout);
    return clock.orTimeout(reply, timeout);
  }

  private CompletableFuture<R> callRemote(Address node, byte[] request, Duration timeout) {
    var clocked = calls.orElseThrow();
    if (isBulk()) {
      return clocked
          .node()
          .call(node, clocked.service(), request, timeout)
          .thenApply(status -> replyType.cast(status.getValue()));
    }
    return clocked
        .call(node, request, timeout)
        .thenApply(status -> RaftCbor.read(Bytes.wrap(status.getValue()), replyType));
  }
}
