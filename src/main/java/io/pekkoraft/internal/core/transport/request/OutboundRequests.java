package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The sending side of requests between nodes. This class sends requests to the peers (Raft group
 * members) and services of other nodes, tracks them while they are in flight, and completes their
 * futures with a reply or an error. {@link InboundRequests} is the receiving side.
 *
 * <p>If a request expects a {@link StatusReply}, the type of an error shows whether the request may
 * have taken effect. For example, such a request fails with {@link NotLeader} if the transport
 * rejects it because there is no connection, and with {@link Overloaded} if the send queue is full.
 * In both cases the request was not sent, and is safe to retry. If the node becomes unreachable
 * after such a request was sent, the request normally fails with {@link OutcomeUnknown}. The number
 * of requests in flight is limited. Thread-safe.
 */
public final class OutboundRequests {
  private final Scheduler scheduler;
  private final NodeTransport nodeTransport;
  private final ClientMessageFormat format;
  private final int maxRequests;
  private final AtomicLong latestRequestNumber = new AtomicLong();
  private final ConcurrentMap<Long, SentRequest> inFlight = new ConcurrentHashMap<>();

  /** The number of unanswered requests in lists, minus the lists in {@link #inFlight}. */
  private final AtomicInteger listed = new AtomicInteger();

  /**
   * A request that has been sent and is waiting for its reply.
   *
   * @param expectsStatus whether the requester expects a {@link StatusReply}
   * @param earlierParts receives the parts of the reply before the last; may be null if the reply
   *     does not arrive in parts
   */
  private record SentRequest(
      Address node,
      boolean expectsStatus,
      @Nullable Consumer<byte[]> earlierParts,
      CompletableFuture<Object> reply) {
    /**
     * Passes a reply to the requester.
     *
     * @throws IOException when the reply does not have the type that the requester expects
     */
    void complete(Object received) throws IOException {
      if (received instanceof StatusReply<?> == expectsStatus) {
        reply.complete(received);
      } else if (received instanceof StatusReply<?> status
          && status.isError()
          && status.getError() instanceof RaftException failure) {
        fail(failure);
      } else {
        throw new IOException(
            "The reply has the type "
                + received.getClass().getSimpleName()
                + ", but the requester expects "
                + (expectsStatus ? "a" : "no")
                + " StatusReply.");
      }
    }

    /**
     * Passes an error to the requester. Only a {@link StatusReply} can carry an error, so a request
     * with another reply type fails with a {@link TimeoutException}, like an unanswered ask.
     */
    void fail(RaftException failure) {
      if (expectsStatus) {
        reply.complete(StatusReply.error(failure));
      } else {
        reply.completeExceptionally(new TimeoutException(failure.getMessage()));
      }
    }
  }

  public OutboundRequests(
      Scheduler scheduler,
      NodeTransport nodeTransport,
      ClientMessageFormat format,
      int maxRequests) {
    this.scheduler = scheduler;
    this.nodeTransport = nodeTransport;
    this.format = format;
    this.maxRequests = maxRequests;
  }

  /** The number of requests in flight. */
  int size() {
    return inFlight.size();
  }

  /**
   * Sends a client request to a peer on another node.
   *
   * @param groupId the id that the receiving group is expected to have, or {@code GroupId.NONE} to
   *     accept any id. The id distinguishes groups that have had the same name; see {@link
   *     ClientRequest}
   * @param deletedGroupId the id of an earlier group with the same name, which this node has
   *     deleted and which therefore must not answer, or {@code GroupId.NONE} to exclude no group
   * @return the reply or an error status. The future fails with a {@link TimeoutException} if no
   *     reply arrives in time
   */
  public CompletableFuture<Object> ask(
      Address node,
      PeerKey to,
      GroupId groupId,
      GroupId deletedGroupId,
      ClientMessage request,
      Duration timeout) {
    var expectsStatus = request instanceof Request<?>;
    byte[] content;
    try {
      content = format.write(request);
    } catch (RuntimeException e) {
      var reply = new CompletableFuture<Object>();
      new SentRequest(node, expectsStatus, null, reply).fail(NodeTransport.notSerializable(e));
      return reply;
    }
    return ask(
        node,
        expectsStatus,
        null,
        content,
        clientRequest(to, groupId, deletedGroupId, content, timeout));
  }

  /**
   * Like {@link #ask}, but for a list of {@link OutboundLists}, whose replies arrive as {@code
   * parts}. The caller {@linkplain #tryReserve counts} the list's requests, and completes the
   * future when it expects no further part.
   */
  CompletableFuture<Object> askList(
      Address node,
      PeerKey to,
      GroupId groupId,
      GroupId deletedGroupId,
      byte[] list,
      Duration timeout,
      Consumer<byte[]> parts) {
    var request = new SentRequest(node, true, parts, new CompletableFuture<>());
    listed.decrementAndGet();
    request.reply().whenComplete((received, failure) -> listed.incrementAndGet());
    return send(request, list, clientRequest(to, groupId, deletedGroupId, list, timeout));
  }

  private Function<RequestId, NodeRequest> clientRequest(
      PeerKey to, GroupId groupId, GroupId deletedGroupId, byte[] content, Duration timeout) {
    return id ->
        new ClientRequest(
            nodeTransport.self(),
            id,
            to.group(),
            groupId,
            deletedGroupId,
            to.peer(),
            timeout.toMillis(),
            content);
  }

  /**
   * Sends a request to a {@link NodeService} of another node.
   *
   * @param earlierParts receives the parts of the reply before the last; may be null if the service
   *     does not reply in parts
   * @return the reply or an error status. The future fails with a {@link TimeoutException} if no
   *     reply arrives in time
   */
  public CompletableFuture<Object> call(
      Address node,
      String service,
      byte[] content,
      Duration timeout,
      @Nullable Consumer<byte[]> earlierParts) {
    return ask(
        node,
        true,
        earlierParts,
        content,
        id -> new ServiceRequest(nodeTransport.self(), id, service, timeout.toMillis(), content));
  }

  private CompletableFuture<Object> ask(
      Address node,
      boolean expectsStatus,
      @Nullable Consumer<byte[]> earlierParts,
      byte[] content,
      Function<RequestId, NodeRequest> requestWithId) {
    var request = new SentRequest(node, expectsStatus, earlierParts, new CompletableFuture<>());
    if (isFull()) {
      request.fail(tooManyRequests());
      return request.reply();
    }
    return send(request, content, requestWithId);
  }

  private CompletableFuture<Object> send(
      SentRequest request, byte[] content, Function<RequestId, NodeRequest> requestWithId) {
    var reply = request.reply();
    var refusal = nodeTransport.errorIfTooLarge(content.length);
    if (refusal.isPresent()) {
      request.fail(refusal.get());
      return reply;
    }
    var number = latestRequestNumber.incrementAndGet();
    var nodeRequest = requestWithId.apply(new RequestId(nodeTransport.uid(), number));
    // Register the request before starting the timer, so that the timeout handler finds the
    // request.
    inFlight.put(number, request);
    var timer =
        scheduler.scheduleOnce(
            nodeRequest.timeout(), () -> timeOut(number, request, nodeRequest.timeout()));
    if (timer.isCancelled()) { // The actor system is terminating.
      timeOut(number, request, Duration.ZERO);
      return reply;
    }
    reply.whenComplete((received, failure) -> { // Also runs if the requester cancels the future.
      timer.cancel();
      inFlight.remove(number, request);
    });
    nodeTransport.send(request.node(), nodeRequest, content.length);
    return reply;
  }

  private boolean isFull() {
    return inFlight.size() + listed.get() >= maxRequests;
  }

  /**
   * Counts a request for a list until {@link #release}. Returns false if too many are in flight.
   */
  boolean tryReserve() {
    if (isFull()) {
      return false;
    }
    listed.incrementAndGet();
    return true;
  }

  void release() {
    listed.decrementAndGet();
  }

  Overloaded tooManyRequests() {
    return new Overloaded(
        "This node has "
            + maxRequests
            + " requests to other nodes in flight, which is its limit. Send fewer at once.");
  }

  /**
   * Fails a request that the transport dropped before it left this node, because the send queue was
   * full or there was no connection.
   */
  public void onRequestNotSent(NodeRequest nodeRequest) {
    var request = inFlight.remove(nodeRequest.id().number());
    if (request != null) {
      request.fail(
          nodeTransport.isConnected(request.node())
              ? new Overloaded(
                  "The send queue to " + request.node() + " is full. Send the request again later.")
              : new NotLeader(
                  "There is no connection to "
                      + request.node()
                      + ". If this persists, check that the node is running and reachable.",
                  Optional.empty()));
    }
  }

  private void timeOut(long number, SentRequest request, Duration timeout) {
    if (inFlight.remove(number, request)) {
      request
          .reply()
          .completeExceptionally(
              new TimeoutException(
                  "No reply from "
                      + request.node()
                      + " within "
                      + SettingsReader.text(timeout)
                      + "."));
    }
  }

  /**
   * Completes the request that a reply answers. If the reply is only an earlier part of a reply in
   * several parts, the part is passed to the requester and the request stays in flight.
   *
   * @param onMalformed called if the reply to a request in flight cannot be deserialized or has an
   *     unexpected type
   * @return true if the request was in flight
   */
  public boolean onReply(Address node, Reply reply, Consumer<Exception> onMalformed) {
    if (reply.id().requesterUid() != nodeTransport.uid()) {
      return false;
    }
    var number = reply.id().number();
    var request = inFlight.get(number);
    if (request == null || !request.node().equals(node)) {
      return false;
    }
    var part = ClientMessageFormat.readPart(reply.content());
    if (part.isPresent() && request.earlierParts() != null) {
      request.earlierParts().accept(part.get());
      return true;
    }
    if (!inFlight.remove(number, request)) {
      return false;
    }
    if (reply.content().length == 0) {
      request.fail(notRunningOn(node.toString()));
      return true;
    }
    try {
      request.complete(format.readReply(reply.content()));
      // Catch every exception, because the request has already been removed from inFlight, so its
      // timer would no longer fail it.
    } catch (Exception e) {
      onMalformed.accept(e);
      request.fail(unreadableReply(node, e, format.isResult(reply.content())));
    }
    return true;
  }

  static NotLeader notRunningOn(String node) {
    return new NotLeader(
        "The requested peer or service does not run on " + node + ".", Optional.empty());
  }

  /**
   * Returns the error for a reply that cannot be deserialized. A serialized reply starts with the
   * name of its type (see {@link ClientMessageFormat}). If that name shows that the reply carries
   * the result of a state machine, the request was executed and only its result is lost. Otherwise
   * the outcome is unknown.
   */
  static RaftException unreadableReply(Address node, Exception cause, boolean isResult) {
    var message = "The reply of " + node + " can't be deserialized: " + cause;
    return isResult ? new ResultLost(message) : new OutcomeUnknown(message);
  }

  public long latestRequestNumber() {
    return latestRequestNumber.get();
  }

  /**
   * Fails the requests in flight to a node that has become unreachable or has shut down.
   *
   * @param latestRequestNumber the number of the latest request that was sent before the node
   *     became unreachable or announced its shutdown. Later requests are not failed, because the
   *     node may restart and answer them
   */
  public void failRequestsTo(Address node, long latestRequestNumber) {
    inFlight.forEach((number, request) -> {
      if (number <= latestRequestNumber
          && request.node().equals(node)
          && inFlight.remove(number, request)) {
        request.fail(
            new OutcomeUnknown(
                node
                    + " has not answered the request, which may still take effect. The node has"
                    + " stopped, or was silent for longer than"
                    + " pekko-raft.node.unreachable-after."));
      }
    });
  }

  @FunctionalInterface
  public interface Scheduler {
    Cancellable scheduleOnce(Duration delay, Runnable task);
  }
}
