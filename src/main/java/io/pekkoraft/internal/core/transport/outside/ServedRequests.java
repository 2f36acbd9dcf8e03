package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.outside.ClientFrames.Header;
import io.pekkoraft.internal.core.transport.request.RequestFields;
import io.pekkoraft.protocol.ClientMessage;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of one outside client to the node's peers, and answers each exactly once.
 *
 * <p>A request or a reply for which the node has no memory is answered with a short BUSY frame, and
 * the client retries. A result is serialized on the thread that produces it, so that results cannot
 * pile up before their size is known.
 */
final class ServedRequests {
  /** An estimate of the objects that a request in flight needs besides its command or query. */
  private static final int REQUEST_OVERHEAD_BYTES = 512;

  private static final ByteBuffer NO_CONTENT = ByteBuffer.allocate(0);

  private final ClientService service;
  private final String group;
  private final FrameWriter writer;
  private final Consumer<ByteBuffer> sendNotice;
  private final Consumer<Throwable> onRejected;
  private final ByteBudget.Share requests;
  private final ByteBudget.Share replies;
  private final PekkoCommandCodec codec;

  ServedRequests(
      ClientService service,
      String group,
      FrameWriter writer,
      Consumer<ByteBuffer> sendNotice,
      Consumer<Throwable> onRejected) {
    this.service = service;
    this.group = group;
    this.writer = writer;
    this.sendNotice = sendNotice;
    this.onRejected = onRejected;
    this.requests = service.requests.newShare();
    this.replies = service.replies.newShare();
    this.codec = new PekkoCommandCodec(service.serialization);
  }

  String group() {
    return group;
  }

  /** Executes a request. Must be called from one thread at a time. */
  void execute(byte type, Header header, ByteBuffer content) throws ProtocolException {
    if (type < ClientFrames.PROPOSE || type > ClientFrames.CONTROL) {
      throw new ProtocolException("A frame has the unknown type " + type + ".");
    }
    var request = new Request(type, header.number(), content);
    if (!requests.tryAcquire(request.bytes)) {
      sendNotice.accept(ClientFrames.busy(header.number(), /* wasExecuted= */ false));
      return;
    }
    try {
      var served = service.groups.find(group);
      if (served == null
          || !isOfGroup(header, served.groupId())
          || !served.ask(header.peer(), request, header.timeout(), request)) {
        request.accept(null, new NotLeader(Optional.empty()));
      }
    } catch (CommandRefused unreadable) {
      onRejected.accept(unreadable);
      request.accept(null, unreadable);
    }
  }

  private static boolean isOfGroup(Header header, GroupId own) {
    return !own.equals(GroupId.NONE) && own.equals(header.groupId());
  }

  /** Creates the message for the peer, and later receives the peer's reply. */
  private final class Request
      implements Function<ActorRef<Object>, ClientMessage>,
          BiConsumer<@Nullable Object, @Nullable Throwable> {
    private final byte type;
    private final long number;
    private final int bytes;
    private ByteBuffer content;

    /** The class of the command or query, which declares the type of the result. */
    private Class<?> declaringType = Object.class;

    private boolean changesState;

    Request(byte type, long number, ByteBuffer content) {
      this.type = type;
      this.number = number;
      this.content = content;
      this.bytes = REQUEST_OVERHEAD_BYTES + content.remaining();
    }

    @Override
    public ClientMessage apply(ActorRef<Object> replyTo) {
      try {
        var message = read(content, replyTo);
        changesState = message instanceof ClientMessage.SessionRequest<?>;
        return message;
      } catch (IOException | RuntimeException e) {
        throw new CommandRefused(
            CommandRefused.Reason.NOT_SERIALIZABLE,
            "A request of an outside client can't be deserialized.",
            e);
      } finally {
        content = NO_CONTENT; // The buffer belongs to the connection.
      }
    }

    @SuppressWarnings("unchecked") // Only the class of the command or query declares the result.
    private ClientMessage read(ByteBuffer in, ActorRef<Object> replyTo) throws IOException {
      if (type == ClientFrames.PROPOSE) {
        var serialNumber = RequestFields.readSerialNumber(in);
        var payload = ClientFrames.readRest(in);
        Command<Object> command = decode(payload, Command.class);
        return new ClientMessage.ProposeOnce<>(
            serialNumber, codec.serializeReceived(command, Bytes.wrap(payload)), replyTo.narrow());
      } else if (type == ClientFrames.READ) {
        var consistency = RequestFields.readConsistency(in);
        Query<Object> query = decode(ClientFrames.readRest(in), Query.class);
        return new ClientMessage.ReadWithIndex<>(query, consistency, replyTo.narrow());
      }
      return service.controls.readRequest(ClientFrames.readRest(in), replyTo);
    }

    private <T> T decode(byte[] payload, Class<T> kind) {
      var value = service.payloads.decode(payload, kind, codec);
      declaringType = value.getClass();
      return value;
    }

    @Override
    public void accept(@Nullable Object reply, @Nullable Throwable failure) {
      requests.release(bytes);
      if (!replies.hasRoomFor(1) || !offer(reply, failure)) {
        sendNotice.accept(ClientFrames.busy(number, changesState));
      }
    }

    /**
     * Halves a page of notifications until it fits. A subscriber that is behind would otherwise ask
     * for an ever larger page, and receive nothing while other clients use up the memory.
     */
    private boolean offer(@Nullable Object reply, @Nullable Throwable failure) {
      var next = reply;
      while (!writer.offer(frameOf(next, failure), replies)) {
        next = firstHalfOf(next);
        if (next == null) {
          return false;
        }
      }
      return true;
    }

    private static @Nullable Object firstHalfOf(@Nullable Object reply) {
      Object value = reply instanceof StatusReply<?> it && it.isSuccess() ? it.getValue() : null;
      Optional<?> half =
          switch (value) {
            case NotificationPage page -> page.firstHalf();
            case KeyPage page -> page.firstHalf();
            case null, default -> Optional.empty();
          };
      return half.map(StatusReply::success).orElse(null);
    }

    private ByteBuffer frameOf(@Nullable Object reply, @Nullable Throwable failure) {
      if (!(reply instanceof StatusReply<?> status)) {
        return errorFrame(failure == null ? new IllegalStateException("No reply.") : failure);
      }
      if (status.isError()) {
        return errorFrame(status.getError());
      }
      try {
        if (status.getValue() instanceof IndexedResult<?>(var result, var index)) {
          var encoded = codec.encodeResult(result, declaringType);
          return ClientFrames.result(number, index, requireFits(encoded));
        }
        return ClientFrames.reply(
            number, requireFits(Bytes.wrap(service.controls.writeReply(status))));
      } catch (RuntimeException e) {
        onRejected.accept(e);
        return errorFrame(new ResultLost(String.valueOf(e.getMessage())));
      }
    }

    private Bytes requireFits(Bytes reply) {
      if (reply.size() > service.limits.maxReplyBytes()) {
        throw NodeTransport.tooLarge(reply.size(), service.limits.maxReplyBytes());
      }
      return reply;
    }

    private ByteBuffer errorFrame(Throwable failure) {
      var error = StatusReply.error(ErrorRedaction.redact(failure));
      return ClientFrames.reply(number, Bytes.wrap(service.controls.writeReply(error)));
    }
  }
}
