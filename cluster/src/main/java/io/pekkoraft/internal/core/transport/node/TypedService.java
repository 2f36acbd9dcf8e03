package io.pekkoraft.internal.core.transport.node;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.common.values.BackupValueModule;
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
 * A request-reply service between nodes, with one request type and one reply type. Each node
 * creates an instance with the same name. That instance both answers the requests of other nodes
 * and sends requests to them. For example, {@code RemovalGuard} uses such a service to find out
 * which sharded entity types the nodes run.
 *
 * <p>Requests and replies are serialized as CBOR. Requests and successful replies carry the
 * sender's logical clock, so that the event store (the library's replicated Pekko Persistence
 * journal) orders the receiver's later writes after all writes that the sender knew of (see {@link
 * ClockedCalls}). If the reply type is {@code byte[]}, the reply is bulk data: it is sent
 * unencoded, and the logical clock is not exchanged.
 *
 * <p>This class is meant for administrative requests. It starts its own timer for the timeout of
 * each call, which would be too expensive for writes to the event store. Thread-safe.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the reply
 */
public final class TypedService<Q, R> {
  private static final ObjectMapper MAPPER =
      RaftCbor.recordMapper().registerModule(new BackupValueModule());

  private final Optional<ClockedCalls> calls;
  private final SystemClock clock;
  private final Class<R> replyType;
  private final Function<Q, CompletionStage<R>> handler;

  /** A request or a reply without content. */
  public record Empty() {}

  /**
   * Creates the service, and starts answering the requests of other nodes.
   *
   * @param node this node, or empty if the actor system is not part of a cluster. In that case only
   *     local calls are possible
   * @param name the name of the service. It ends with a version number, which must change when the
   *     format of the request or the reply changes
   * @param handler computes the reply to a request. The handler may throw, but must not block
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
        .thenCompose(bytes -> handler.apply(decode(bytes, requestType)))
        .thenApply(reply -> StatusReply.success(isBulk() ? (byte[]) reply : RaftCbor.write(reply)))
        .exceptionally(failure ->
            StatusReply.error(
                new ChangeRefused(ChangeRefused.Reason.FAILED, ExceptionCauses.reasonOf(failure))));
  }

  /**
   * Sends a request to a node. If the target is this node, the handler is called directly. The
   * timeout uses {@link SystemClock#orTimeout} instead of Pekko's scheduler, so that a thread that
   * waits for the result does not hang when the actor system terminates.
   *
   * @param node the target node, or empty for this node
   * @return the reply. If the future fails, {@link ExceptionCauses#reasonOf} gives a description of
   *     the failure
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
        .thenApply(status -> decode(status.getValue(), replyType));
  }

  /**
   * Deserializes a request or a reply.
   *
   * @throws IllegalArgumentException if the bytes are not a valid value of {@code type}
   */
  public static <T> T decode(byte[] bytes, Class<T> type) {
    return RaftCbor.read(MAPPER.readerFor(type), Bytes.wrap(bytes));
  }
}
