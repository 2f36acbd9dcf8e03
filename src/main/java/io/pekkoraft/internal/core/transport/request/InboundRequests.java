package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.request.OutboundRequests.Scheduler;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of requests between nodes. This class passes the requests of other nodes to
 * this node's peers (Raft group members) and {@link NodeService}s, and sends the replies back.
 * {@link OutboundRequests} is the sending side.
 *
 * <p>The transport may deliver a message twice, so requests are deduplicated before they are
 * executed. The number of requests in flight is limited, and a request beyond the limit is rejected
 * with {@link Overloaded}. Thread-safe.
 */
public final class InboundRequests {
  private static final Duration RESEND_DELAY = Duration.ofMillis(50);

  /**
   * The maximum total size of the replies that wait to be sent again. A single reply may exceed it
   * if no other reply is waiting.
   */
  static final int MAX_UNSENT_BYTES = 64 * 1024 * 1024;

  /**
   * The maximum number of nodes whose requests are deduplicated. Beyond this number, the state of
   * the least recently active node is evicted. The state of each node uses up to about 16 KiB of
   * memory.
   */
  static final int MAX_NODES = 1000;

  private final Scheduler scheduler;
  private final Executor executor;
  private final NodeTransport nodeTransport;
  private final ClientMessageFormat format;
  private final int maxRequests;
  private final DropCounters dropCounters;
  private final AtomicInteger inFlight = new AtomicInteger();

  /**
   * The number of subscribers' polls for notifications that are in flight. A notification contains
   * the values that a state machine has published while applying a command. A poll may wait a long
   * time for a notification, so polls are counted separately from other requests. Otherwise they
   * could use up the limit for commands. They would also delay this node's shutdown, which waits
   * for the requests in flight.
   */
  private final AtomicInteger pollsInFlight = new AtomicInteger();

  private final AtomicLong unsentBytes = new AtomicLong();

  /** The deduplicator of each requesting node, ordered from least to most recently used. */
  private final Map<Address, RequestDeduplicator> deduplicators =
      new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, NodeService> services = new ConcurrentHashMap<>();
  private volatile LocalPeers peers = LocalPeers.NONE;

  public InboundRequests(
      Scheduler scheduler,
      Executor executor,
      NodeTransport nodeTransport,
      ClientMessageFormat format,
      int maxRequests,
      DropCounters dropCounters) {
    this.scheduler = scheduler;
    this.executor = executor;
    this.nodeTransport = nodeTransport;
    this.format = format;
    this.maxRequests = maxRequests;
    this.dropCounters = dropCounters;
  }

  public void serve(LocalPeers local) {
    peers = local;
  }

  public void serve(String name, NodeService service) {
    services.put(name, service);
  }

  /**
   * Returns true if the message is a request to a service that may be called by nodes whose address
   * this node does not know.
   */
  public boolean acceptsNewcomer(NodeMessage message) {
    return message instanceof ServiceRequest request
        && Optional.ofNullable(services.get(request.service()))
            .filter(NodeService::acceptsNewcomers)
            .isPresent();
  }

  public boolean hasRequestsInFlight() {
    return inFlight.get() > 0;
  }

  /** Executes a request, unless it is a duplicate or too many requests are in flight. */
  public void onRequest(Address from, NodeRequest nodeRequest) {
    if (!recordIfNew(from, nodeRequest)) {
      dropCounters.recordLate();
    } else if (counterOf(nodeRequest).get() >= maxRequests) {
      sendReply(from, nodeRequest, errorReply(overloaded()));
    } else if (nodeRequest instanceof ClientRequest client
        && RequestListFormat.isList(client.request())) {
      executeList(from, client);
    } else {
      execute(from, nodeRequest);
    }
  }

  Overloaded overloaded() {
    return new Overloaded(
        nodeTransport.self()
            + " has "
            + maxRequests
            + " requests from other nodes in flight, which is its limit. Try again later.");
  }

  /** Counts a request of a list until {@link #ended}. Returns false if it exceeds the limit. */
  boolean begin() {
    return inFlight.incrementAndGet() <= maxRequests;
  }

  void ended(int requests) {
    inFlight.addAndGet(-requests);
  }

  private void executeList(Address from, ClientRequest list) {
    var refusal = refusalOf(list);
    if (refusal.isPresent()) {
      sendReply(from, list, format.writeReply(refusal.get()));
      return;
    }
    try {
      new InboundList(this, format, from, list, executor).execute(peers);
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      sendReply(from, list, errorReply(recordFailure(list, e)));
    }
  }

  /** Counts a request that could not be handled, and returns the error for its requester. */
  RaftException recordFailure(NodeRequest nodeRequest, Throwable cause) {
    if (cause instanceof UnreadableRequestException) {
      dropCounters.recordMalformed(nodeRequest.from(), cause);
    } else {
      dropCounters.recordFailed(nodeRequest.from(), cause);
    }
    return exceptionFor(cause);
  }

  /** Counts a request for a peer that does not run here, and returns the error for it. */
  RaftException unknownReceiver() {
    dropCounters.recordUnknownReceiver();
    return OutboundRequests.notRunningOn(nodeTransport.self());
  }

  private AtomicInteger counterOf(NodeRequest nodeRequest) {
    return nodeRequest instanceof ClientRequest client
            && ClientMessageFormat.isPoll(client.request())
        ? pollsInFlight
        : inFlight;
  }

  private void execute(Address from, NodeRequest nodeRequest) {
    Optional<? extends CompletionStage<?>> reply;
    var requestType = new AtomicReference<@Nullable Class<?>>();
    try {
      reply =
          nodeRequest instanceof ServiceRequest serviceRequest
              ? callService(from, serviceRequest)
              : askPeer((ClientRequest) nodeRequest, requestType::set);
    } catch (Exception | LinkageError | StackOverflowError e) {
      sendReply(from, nodeRequest, errorReply(recordFailure(nodeRequest, e)));
      return;
    }
    reply.ifPresentOrElse(
        pendingReply -> replyWhenDone(from, nodeRequest, pendingReply, requestType.get()),
        () -> {
          dropCounters.recordUnknownReceiver();
          // An empty reply means that the peer or service does not run here.
          sendReply(from, nodeRequest, new byte[0]);
        });
  }

  private void replyWhenDone(
      Address from,
      NodeRequest nodeRequest,
      CompletionStage<?> reply,
      @Nullable Class<?> requestType) {
    var counter = counterOf(nodeRequest);
    counter.incrementAndGet();
    reply.whenComplete((result, failure) -> {
      counter.decrementAndGet();
      if (failure == null) {
        sendReply(from, nodeRequest, serializeReply(result, requestType));
      } else if (!(failure instanceof TimeoutException)) {
        sendReply(from, nodeRequest, errorReply(exceptionFor(failure)));
      } // A timeout needs no reply, because the requester times out as well.
    });
  }

  /**
   * Returns the error with which to answer a failed request. A request that could not be
   * deserialized has certainly had no effect. After any other failure, the outcome is unknown.
   */
  private RaftException exceptionFor(Throwable cause) {
    return cause instanceof UnreadableRequestException
        ? new CommandRefused(CommandRefused.Reason.NOT_SERIALIZABLE, cause.getMessage())
        : new OutcomeUnknown(
            nodeTransport.self()
                + " failed to handle the request: "
                + ExceptionCauses.unwrapped(cause));
  }

  /**
   * Deserializes a client request and passes it to the local peer to which it is addressed. The
   * request is rejected if its group id shows that it is meant for a different group with the same
   * name. It is also rejected if its {@code deletedGroupId} shows that the local peer is a leftover
   * of a group that has already been deleted on the requesting node.
   *
   * @param onRequestType receives the class of the command or query before this method returns, if
   *     the request is passed to the peer
   * @return the future reply, which is an error if the request is rejected. The result is empty if
   *     the request is not rejected, but the peer does not run on this node or is about to be
   *     stopped
   */
  private Optional<? extends CompletionStage<?>> askPeer(
      ClientRequest clientRequest, Consumer<@Nullable Class<?>> onRequestType) {
    var refusal = refusalOf(clientRequest);
    if (refusal.isPresent()) {
      return refusal.map(CompletableFuture::completedStage);
    }
    return peers.askHere(
        clientRequest.group(),
        clientRequest.to(),
        replyTo -> {
          var request = read(clientRequest, replyTo);
          onRequestType.accept(ClientMessageFormat.applicationTypeOf(request));
          return request;
        },
        clientRequest.timeout());
  }

  private Optional<StatusReply<?>> refusalOf(ClientRequest clientRequest) {
    var ownId = peers.groupIdOf(clientRequest.group());
    if (isOtherGroup(clientRequest.groupId(), ownId)) {
      return Optional.of(otherGroupError(clientRequest, ownId));
    }
    if (!ownId.equals(GroupId.NONE) && ownId.equals(clientRequest.deletedGroupId())) {
      return Optional.of(deletedGroupError(clientRequest));
    }
    return Optional.empty();
  }

  private static boolean isOtherGroup(GroupId requested, GroupId own) {
    return !requested.equals(GroupId.NONE) && !own.equals(GroupId.NONE) && !requested.equals(own);
  }

  /**
   * Returns the error for a request that has reached a different group with the same name. The
   * error is a {@link NotLeader}, so that the requester tries the next peer, as it does when a
   * follower rejects a request.
   */
  private StatusReply<?> otherGroupError(ClientRequest request, GroupId ownId) {
    return StatusReply.error(
        new NotLeader(
            "Peer "
                + request.to()
                + " on "
                + nodeTransport.self()
                + " belongs to another group with the name "
                + request.group()
                + " (id "
                + ownId
                + " instead of "
                + request.groupId()
                + "). Check the node addresses and the data directories.",
            Optional.empty()));
  }

  private StatusReply<?> deletedGroupError(ClientRequest request) {
    return StatusReply.error(
        new NotLeader(
            nodeTransport.self()
                + " still runs the group "
                + request.group()
                + " that was deleted on "
                + request.from()
                + ". Call RaftGroup.delete on the node that still runs the group.",
            Optional.empty()));
  }

  private Optional<? extends CompletionStage<?>> callService(
      Address from, ServiceRequest serviceRequest) {
    Consumer<byte[]> parts =
        part -> sendReply(from, serviceRequest, ClientMessageFormat.writePart(part));
    return Optional.ofNullable(services.get(serviceRequest.service()))
        .map(service -> call(service, serviceRequest, parts))
        .map(reply -> withTimeout(reply, serviceRequest));
  }

  private static CompletionStage<?> call(
      NodeService service, ServiceRequest request, Consumer<byte[]> parts) {
    var reply = service.call(request.content(), request.timeout(), parts);
    return service.isBulk()
        ? reply.thenApply(it -> it.isError() ? it : StatusReply.success(Bytes.wrap(it.getValue())))
        : reply;
  }

  /**
   * Adds the request's timeout to a reply, so that a service that never replies does not keep the
   * request in flight forever.
   */
  private CompletionStage<Object> withTimeout(CompletionStage<?> reply, ServiceRequest request) {
    var replyWithTimeout = new CompletableFuture<Object>();
    reply.whenComplete(LocalAsk.completing(replyWithTimeout));
    if (!replyWithTimeout.isDone()) {
      var timer =
          scheduler.scheduleOnce(
              request.timeout(),
              () -> replyWithTimeout.completeExceptionally(timeoutError(request)));
      replyWithTimeout.whenComplete((result, failure) -> timer.cancel());
    }
    return replyWithTimeout;
  }

  private static TimeoutException timeoutError(ServiceRequest request) {
    return new TimeoutException(
        "The service "
            + request.service()
            + " has not replied within "
            + SettingsReader.text(request.timeout())
            + ".");
  }

  private synchronized boolean recordIfNew(Address from, NodeRequest nodeRequest) {
    var isNew =
        deduplicators
            .computeIfAbsent(from, node -> new RequestDeduplicator())
            .recordIfNew(nodeRequest.id());
    if (deduplicators.size() > MAX_NODES) {
      deduplicators.remove(deduplicators.keySet().iterator().next());
    }
    return isNew;
  }

  private static final class UnreadableRequestException extends RuntimeException {
    private UnreadableRequestException(String message, IOException cause) {
      super(message, cause);
    }
  }

  private ClientMessage read(ClientRequest clientRequest, ActorRef<Object> replyTo) {
    try {
      return format.readRequest(clientRequest.request(), replyTo);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  RuntimeException unreadable(IOException cause) {
    return new UnreadableRequestException(
        nodeTransport.self() + " can't deserialize the request: " + cause.getMessage(), cause);
  }

  boolean fits(int replyBytes) {
    return replyBytes <= nodeTransport.maxContentBytes();
  }

  byte[] serializeReply(Object reply, @Nullable Class<?> requestType) {
    byte[] content;
    try {
      content = format.writeReply(reply, requestType);
    } catch (RuntimeException e) {
      return errorReply(ClientMessageFormat.resultLost(reply, e));
    }
    return nodeTransport
        .errorIfTooLarge(content.length)
        .map(cause -> errorReply(ClientMessageFormat.resultLost(reply, cause)))
        .orElse(content);
  }

  private byte[] errorReply(RaftException failure) {
    return format.writeReply(StatusReply.error(failure));
  }

  /**
   * Retries a reply that could not be sent, because the requester may still be waiting for it. The
   * reply is dropped if other replies are waiting and their total size with this reply would exceed
   * {@link #MAX_UNSENT_BYTES}.
   */
  public void onReplyNotSent(Address to, Reply reply) {
    var bytes = reply.content().length;
    var waitingBytes = unsentBytes.getAndAdd(bytes);
    if (waitingBytes > 0 && waitingBytes + bytes > MAX_UNSENT_BYTES) {
      unsentBytes.addAndGet(-bytes);
      return;
    }
    scheduler.scheduleOnce(
        RESEND_DELAY,
        () -> {
          unsentBytes.addAndGet(-bytes);
          nodeTransport.send(to, reply, bytes);
        });
  }

  void sendReply(Address to, NodeRequest nodeRequest, byte[] content) {
    nodeTransport.send(
        to, new Reply(nodeTransport.self(), nodeRequest.id(), content), content.length);
  }

  /**
   * Detects duplicates among the requests from one node. A request is identified by its number and
   * by the node's uid, which changes with each restart.
   *
   * <p>A request from before a restart may arrive after newer requests, and two uids do not show
   * which start was the later one. A sliding window of request numbers is therefore kept for each
   * of two uids. When a third uid appears, the uid that appeared first is <em>retired</em>: its
   * process is assumed to have exited, and its requests count as duplicates for as long as the uid
   * is remembered.
   */
  static final class RequestDeduplicator {
    static final int WINDOW = 1 << 16;

    /** The maximum number of retired uids that are remembered. */
    static final int MAX_RETIRED_UIDS = 16;

    private static final int MAX_WINDOWS = 2;

    /** The window of each uid, in the order in which the uids were first seen. */
    private final Map<Long, Window> windows = new LinkedHashMap<>();

    private final Deque<Long> retiredUids = new ArrayDeque<>();

    /**
     * Records a request, and returns true if it counts as new. Returns false if the request is
     * known to have arrived before, has one of the remembered retired uids, or is too old to be
     * checked.
     */
    boolean recordIfNew(RequestId id) {
      var uid = id.requesterUid();
      if (!windows.containsKey(uid)) {
        if (retiredUids.contains(uid)) {
          return false;
        }
        openWindow(uid);
      }
      return windows.get(uid).recordIfNew(id.number());
    }

    private void openWindow(long uid) {
      windows.put(uid, new Window());
      if (windows.size() > MAX_WINDOWS) {
        var oldest = windows.keySet().iterator().next();
        windows.remove(oldest);
        retiredUids.addLast(oldest);
      }
      if (retiredUids.size() > MAX_RETIRED_UIDS) {
        retiredUids.removeFirst();
      }
    }

    /**
     * The request numbers that have arrived with one uid. Requests arrive nearly in order, so only
     * the last {@link #WINDOW} numbers are tracked, and any older number counts as a duplicate.
     */
    private static final class Window {
      private final BitSet recent = new BitSet(WINDOW);
      private long highest;

      boolean recordIfNew(long number) {
        if (number <= 0 || number <= highest - WINDOW) {
          return false;
        }
        if (number - highest >= WINDOW) {
          recent.clear();
        } else {
          for (var skipped = highest + 1; skipped <= number; skipped++) {
            recent.clear(slot(skipped));
          }
        }
        highest = Math.max(highest, number);
        var isNew = !recent.get(slot(number));
        recent.set(slot(number));
        return isNew;
      }

      private static int slot(long number) {
        return (int) (number % WINDOW);
      }
    }
  }
}
