package io.pekkoraft.internal.core.transport.request;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.request.RequestListFormat.Element;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of one list from {@link OutboundLists} to a local peer. The replies that are
 * ready together return in one part, so a slow request does not delay the others. Each request
 * counts towards the limit of {@link InboundRequests} until its reply has been sent.
 */
@NullMarked
final class InboundList {
  private final InboundRequests inbound;
  private final ClientMessageFormat format;
  private final Address from;
  private final ClientRequest list;
  private final MessageBatcher<Call> answered;

  /**
   * Prepares to serve a list.
   *
   * @param executor runs the tasks that serialize and send the replies
   */
  InboundList(
      InboundRequests inbound,
      ClientMessageFormat format,
      Address from,
      ClientRequest list,
      Executor executor) {
    this.inbound = inbound;
    this.format = format;
    this.from = from;
    this.list = list;
    this.answered = new MessageBatcher<>(batch -> executor.execute(() -> reply(batch.take())));
  }

  /** Executes the requests in order, or none of them if the list is malformed. */
  void execute(LocalPeers peers) {
    List<Element> elements;
    try {
      elements = RequestListFormat.readList(list.request());
    } catch (IOException e) {
      throw inbound.unreadable(e);
    }
    var peer = new PeerKey(list.group(), list.to());
    for (var position = 0; position < elements.size(); position++) {
      new Call(position).execute(elements.get(position), peer, peers);
    }
  }

  private void reply(List<Call> calls) {
    try {
      var replies = new ArrayList<Element>(calls.size());
      calls.forEach(call -> replies.add(call.serializeReply()));
      for (var start = 0; start < replies.size(); ) {
        var end = RequestListFormat.endOfMessage(replies, start);
        var part = RequestListFormat.writeReplies(replies.subList(start, end));
        inbound.sendReply(from, list, ClientMessageFormat.writePart(part));
        start = end;
      }
    } finally {
      inbound.ended(calls.size());
    }
  }

  private final class Call implements BiConsumer<@Nullable Object, @Nullable Throwable> {
    private final int position;

    /** The class of the command or query, which declares the type of the result. */
    private Class<?> requestType = Object.class;

    private @Nullable Object reply;

    Call(int position) {
      this.position = position;
    }

    void execute(Element element, PeerKey peer, LocalPeers peers) {
      if (!inbound.begin()) {
        fail(inbound.overloaded());
        return;
      }
      var timeout = Duration.ofMillis(Math.clamp(element.number(), 1, list.timeout().toMillis()));
      Function<ActorRef<Object>, ClientMessage> request = replyTo -> read(element, replyTo);
      try {
        if (!peers.askLocal(peer, request, timeout, this)) {
          fail(inbound.unknownReceiver());
        }
      } catch (RuntimeException e) {
        fail(inbound.recordFailure(list, e));
      }
    }

    private ClientMessage read(Element element, ActorRef<Object> replyTo) {
      try {
        var request = RequestListFormat.readRequest(element, replyTo, format.codec());
        requestType = requireNonNull(ClientMessageFormat.applicationTypeOf(request));
        return request;
      } catch (IOException e) {
        throw inbound.unreadable(e);
      }
    }

    @Override
    public void accept(@Nullable Object result, @Nullable Throwable failure) {
      if (failure instanceof TimeoutException) {
        inbound.ended(1); // A timeout needs no reply, because the requester times out as well.
      } else if (failure != null) {
        fail(inbound.recordFailure(list, failure));
      } else {
        reply = result;
        answered.tell(this);
      }
    }

    private void fail(RaftException error) {
      accept(StatusReply.error(error), null);
    }

    Element serializeReply() {
      var taken = requireNonNull(reply);
      reply = null; // The peer may keep this call reachable through a slower request of its batch.
      var result = RequestListFormat.result(position, taken, requestType, format.codec());
      return result != null && inbound.fits(result.size())
          ? result
          : RequestListFormat.otherReply(position, inbound.serializeReply(taken, requestType));
    }
  }
}
