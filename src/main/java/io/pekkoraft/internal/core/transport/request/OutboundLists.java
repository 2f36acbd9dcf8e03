package io.pekkoraft.internal.core.transport.request;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeRequest;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.request.RequestListFormat.Element;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends the commands and reads that are waiting for a peer on another node as one list. A frame, a
 * timer and a future cost more than a small command does, so the requests of a list share them: to
 * {@link OutboundRequests}, a list is one request with a reply in parts. Each request keeps its own
 * outcome, and is answered as soon as its part arrives. {@link InboundList} is the receiving side.
 *
 * <p>No request waits for a list to fill. A node that is not known to read lists receives the
 * requests one by one, in the same order. Thread-safe.
 */
@NullMarked
public final class OutboundLists {
  private final OutboundRequests outbound;
  private final NodeTransport transport;
  private final ClientMessageFormat format;
  private final Supplier<LocalPeers> localPeers;
  private final DropCounters dropCounters;
  private final MessageBatcher<Call> waiting;

  private record Destination(Address node, PeerKey peer) {}

  private record Call(
      Destination to,
      ClientMessage request,
      Element serialized,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {}

  /**
   * Creates the sending side of a node.
   *
   * @param executor runs the tasks that send the waiting requests
   */
  public OutboundLists(
      OutboundRequests outbound,
      NodeTransport transport,
      ClientMessageFormat format,
      Supplier<LocalPeers> localPeers,
      DropCounters dropCounters,
      Executor executor) {
    this.outbound = outbound;
    this.transport = transport;
    this.format = format;
    this.localPeers = localPeers;
    this.dropCounters = dropCounters;
    this.waiting = new MessageBatcher<>(batch -> sendSoon(batch, executor));
  }

  /**
   * Serializes a request on the calling thread, and queues it.
   *
   * @param callback receives what the future of {@link OutboundRequests#ask} would, and must not
   *     block. The caller enforces the timeout, because a list waits for its longest timeout
   * @return false if no list can carry the request, which then has to be sent on its own
   */
  public boolean offer(
      Address node,
      PeerKey to,
      ClientMessage request,
      Duration timeout,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    if (!RequestListFormat.accepts(request)) {
      return false;
    }
    var millis = Math.clamp(timeout.toMillis(), 1, (int) NodeRequest.MAX_TIMEOUT.toMillis());
    Element serialized;
    try {
      serialized = RequestListFormat.request(request, millis, format.codec());
    } catch (ApplicationFailure reportedWhenSentAlone) {
      return false;
    }
    if (outbound.tryReserve()) {
      waiting.tell(new Call(new Destination(node, to), request, serialized, callback));
    } else {
      callback.accept(StatusReply.error(outbound.tooManyRequests()), null);
    }
    return true;
  }

  private void sendSoon(Batch<Call> batch, Executor executor) {
    try {
      executor.execute(() -> send(batch));
    } catch (RejectedExecutionException terminating) {
      send(batch);
    }
  }

  /** The lock keeps the requests in order if the tasks of two batches run at once. */
  private synchronized void send(Batch<Call> batch) {
    var byDestination = new LinkedHashMap<Destination, List<Call>>();
    for (var call : batch.take()) {
      byDestination.computeIfAbsent(call.to(), _ -> new ArrayList<>()).add(call);
    }
    byDestination.forEach((to, calls) -> {
      if (readsLists(to.node())) {
        sendLists(to, calls);
      } else {
        calls.forEach(this::sendAlone);
      }
    });
  }

  private boolean readsLists(Address node) {
    return transport
        .formatsOf(node)
        .filter(formats -> formats.supported() >= FormatVersions.OF_0_5_0)
        .isPresent();
  }

  private void sendAlone(Call call) {
    var to = call.to();
    var peers = localPeers.get();
    outbound.release();
    var _ =
        outbound
            .ask(
                to.node(),
                to.peer(),
                peers.groupIdOf(to.peer().group()),
                peers.deletedGroupIdOf(to.peer().group()),
                call.request(),
                Duration.ofMillis(call.serialized().number()))
            .whenComplete(call.callback());
  }

  private void sendLists(Destination to, List<Call> calls) {
    var elements = new ArrayList<Element>(calls.size());
    calls.forEach(call -> elements.add(call.serialized()));
    for (var start = 0; start < calls.size(); ) {
      var end = RequestListFormat.endOfMessage(elements, start);
      new SentList(to, calls.subList(start, end)).send(elements.subList(start, end));
      start = end;
    }
  }

  /** A list that waits for its replies, whose parts may arrive in any order, twice or never. */
  private final class SentList {
    private final Destination to;

    /** The request at each position, or null once that request has been answered. */
    private final AtomicReferenceArray<@Nullable Call> calls;

    private final AtomicInteger unanswered;
    private final CompletableFuture<Boolean> allAnswered = new CompletableFuture<>();

    SentList(Destination to, List<Call> calls) {
      this.to = to;
      this.calls = new AtomicReferenceArray<>(calls.toArray(Call[]::new));
      this.unanswered = new AtomicInteger(calls.size());
    }

    void send(List<Element> elements) {
      var timeoutMillis = 0;
      for (var element : elements) {
        timeoutMillis = Math.max(timeoutMillis, element.number());
      }
      var peers = localPeers.get();
      var whole =
          outbound.askList(
              to.node(),
              to.peer(),
              peers.groupIdOf(to.peer().group()),
              peers.deletedGroupIdOf(to.peer().group()),
              RequestListFormat.writeList(elements),
              Duration.ofMillis(timeoutMillis),
              part -> RaftDispatchers.withCallbacksTogether(() -> onPart(part)));
      var _ = whole.whenComplete(this::onEnd);
      var _ = allAnswered.thenAccept(whole::complete);
    }

    private boolean onPart(byte[] part) {
      try {
        for (var reply : RequestListFormat.readReplies(part)) {
          if (reply.number() < 0 || reply.number() >= calls.length()) {
            throw new IOException("A list has no request at position " + reply.number() + ".");
          }
          answer(reply.number(), read(reply), null);
        }
      } catch (IOException e) {
        answerRest(unreadable(e, /* isResult= */ false), null);
      }
      return true;
    }

    private StatusReply<?> read(Element reply) {
      try {
        return RequestListFormat.readReply(reply, format);
      } catch (IOException e) {
        return unreadable(e, RequestListFormat.isResult(reply));
      }
    }

    private StatusReply<?> unreadable(IOException cause, boolean isResult) {
      dropCounters.recordMalformed(to.node().toString(), cause);
      return StatusReply.error(OutboundRequests.unreadableReply(to.node(), cause, isResult));
    }

    /** Handles an outcome of the whole list, such as a full send queue or an unreachable node. */
    private void onEnd(@Nullable Object reply, @Nullable Throwable failure) {
      if (unanswered.get() > 0) {
        answerRest(
            failure == null ? StatusReply.error(errorIn(requireNonNull(reply))) : null, failure);
      }
    }

    private RaftException errorIn(Object reply) {
      var error = reply instanceof StatusReply<?> it && it.isError() ? it.getError() : null;
      return switch (error) {
        // The node has been rolled back to a release without lists. The retry knows that, because
        // the node's hello has arrived before this reply.
        case CommandRefused refused
            when refused.reason() == CommandRefused.Reason.NOT_SERIALIZABLE ->
            new NotLeader(String.valueOf(refused.getMessage()), Optional.empty());
        case RaftException other -> other;
        case null, default -> new OutcomeUnknown(to.node() + " has sent an unexpected reply.");
      };
    }

    private void answerRest(@Nullable Object reply, @Nullable Throwable failure) {
      for (var position = 0; position < calls.length(); position++) {
        answer(position, reply, failure);
      }
    }

    private void answer(int position, @Nullable Object reply, @Nullable Throwable failure) {
      var call = calls.getAndSet(position, null);
      if (call != null) {
        outbound.release();
        if (unanswered.decrementAndGet() == 0) {
          allAnswered.complete(true);
        }
        call.callback().accept(reply, failure);
      }
    }
  }
}
