package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
import io.pekkoraft.internal.core.common.jackson.ActorRefSearch;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.outside.ClientFrames.Header;
import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;

/**
 * Sends the requests of an outside client over its {@link GroupConnections}, once each. The caller
 * finds the leader and retries. Thread-safe.
 */
public final class OutsideRequests {
  private final GroupConnections connections;
  private final RequestPayloads payloads;
  private final PekkoCommandCodec codec;
  private final ControlMessageFormat controls;
  private final AtomicLong lastNumber = new AtomicLong();

  public OutsideRequests(GroupConnections connections, Serialization serialization) {
    this.connections = connections;
    this.payloads = new RequestPayloads(serialization);
    this.codec = new PekkoCommandCodec(serialization);
    this.controls = new ControlMessageFormat(serialization);
  }

  /** Serializes a command once for all attempts. {@link #ask} rejects a command that fails. */
  public <R> Command<R> serialize(Command<R> command) {
    return ActorRefSearch.findsIn(command)
        ? command
        : codec.serialize(command, /* isForLocalPeer= */ false);
  }

  /**
   * Sends a request, whose {@code replyTo} is ignored.
   *
   * @param onReply called once, on any thread, possibly before this method returns
   * @return false if the peer cannot be reached, and nothing was sent
   */
  public boolean ask(
      PeerId peer, ClientMessage request, Duration timeout, Consumer<StatusReply<?>> onReply) {
    var reachable = connections.reachable();
    var whyReplaced = reachable.whyReplaced();
    if (whyReplaced != null) {
      onReply.accept(StatusReply.error(otherGroup(request, whyReplaced)));
      return true;
    }
    var link = reachable.links().get(peer);
    var view = link == null ? null : link.view();
    if (link == null || view == null || !view.groupId().equals(reachable.groupId())) {
      return false;
    }
    var header = new Header(lastNumber.incrementAndGet(), view.groupId(), timeout, peer);
    ByteBuffer frame;
    try {
      frame = frameOf(header, request, view.maxRequestBytes());
    } catch (CommandRefused e) {
      onReply.accept(StatusReply.error(e));
      return true;
    }
    var isForLeader = isForLeader(request);
    link.send(
        header.number(),
        frame,
        reply -> {
          if (isForLeader && reply.isSuccess()) {
            connections.leaderAnswered();
          }
          onReply.accept(reply);
        });
    return true;
  }

  private static boolean isForLeader(ClientMessage request) {
    return request instanceof ClientMessage.SessionRequest<?>
        || (request instanceof ReadWithIndex<?> read
            && read.consistency() instanceof ReadConsistency.Linearizable);
  }

  private static RaftException otherGroup(ClientMessage request, String message) {
    return request instanceof ClientMessage.Poll
        ? new SubscriptionFailed(SubscriptionFailed.Reason.OTHER_GROUP, message)
        : new CommandRefused(CommandRefused.Reason.OTHER_GROUP, message);
  }

  private ByteBuffer frameOf(Header header, ClientMessage request, int maxBytes) {
    return switch (request) {
      case ProposeOnce<?> once ->
          ClientFrames.propose(header, once.number(), encode(once.command(), maxBytes));
      case ReadWithIndex<?> read ->
          ClientFrames.read(header, read.consistency(), encode(read.query(), maxBytes));
      default -> ClientFrames.control(header, Bytes.wrap(controls.writeRequest(request)));
    };
  }

  private Bytes encode(Object value, int maxBytes) {
    if (ActorRefSearch.findsIn(value)) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          RequestPayloads.NO_ACTOR_REFS + " Use the request's result or a notification instead.");
    }
    try {
      return requireFits(payloads.encode(value, codec), maxBytes);
    } catch (ApplicationFailure e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          RoundTripException.messageOr(
              e.getCause(),
              value.getClass().getName()
                  + " can't be serialized ("
                  + e.getMessage()
                  + "). Make it a record that implements CborSerializable, or bind a serializer to"
                  + " its class."),
          e.getCause());
    }
  }

  private static Bytes requireFits(Bytes payload, int maxBytes) {
    if (payload.size() > maxBytes) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The request has "
              + payload.size()
              + " bytes, but the group's pekko-raft.proposals.max-command-size allows "
              + maxBytes
              + ".");
    }
    return payload;
  }
}
