package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * One request to a peer in this actor system, whose query and result are serialized as if the peer
 * ran on another node.
 *
 * <p>Otherwise a result without a serializer would pass all tests in one JVM, and would work in
 * production until another node becomes the leader. The caller's threads do this work, not the
 * peer's. A command needs no copy here, because the leader serializes it for the log. Values that
 * are known to arrive unchanged are not copied either, such as the results of the journal.
 */
public final class LocalExchange {
  /** A string up to this length is far below the smallest limit on messages between nodes. */
  private static final int MAX_UNCHECKED_STRING_LENGTH = 1024;

  private final Serialization serialization;
  private final long maxBytes;

  /** The class of the command or query; null if the request has no result of a state machine. */
  private @Nullable Class<?> requestType;

  /**
   * @param maxBytes the size of the largest value that can be sent between nodes
   */
  public LocalExchange(Serialization serialization, long maxBytes) {
    this.serialization = serialization;
    this.maxBytes = maxBytes;
  }

  /** Sends the request with a copy of its query, or rejects it if the query can't be copied. */
  public void send(ClientMessage request, Consumer<ClientMessage> peer) {
    requestType = ClientMessageFormat.applicationTypeOf(request);
    if (!(request instanceof ReadRequest<?> read)) {
      peer.accept(request);
      return;
    }
    ClientMessage copy;
    try {
      copy = read instanceof Read<?> plain ? copyOf(plain) : copyOf((ReadWithIndex<?>) read);
    } catch (CommandRefused refusal) {
      read.replyTo().tell(StatusReply.error(refusal));
      return;
    }
    peer.accept(copy);
  }

  private <R> Read<R> copyOf(Read<R> read) {
    return new Read<>(copyOf(read.query()), read.consistency(), read.replyTo());
  }

  private <R> ReadWithIndex<R> copyOf(ReadWithIndex<R> read) {
    return new ReadWithIndex<>(copyOf(read.query()), read.consistency(), read.replyTo());
  }

  @SuppressWarnings("unchecked") // The copy has the class of the query.
  private <R> Query<R> copyOf(Query<R> query) {
    var codec = new PekkoCommandCodec(serialization);
    if (codec.isOwnType(query)) {
      return query;
    }
    try {
      var bytes = codec.encode(query);
      if (bytes.size() > maxBytes) {
        throw NodeTransport.tooLarge(bytes.size(), maxBytes);
      }
      return (Query<R>) codec.decode(bytes);
    } catch (ApplicationFailure | ClassCastException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "The query "
              + query.getClass().getName()
              + " can't be serialized and deserialized ("
              + e.getMessage()
              + "). Make it a record that implements CborSerializable, or bind a serializer to its"
              + " class.",
          e.getCause());
    }
  }

  /** Returns the reply with a copy of its result, or {@link ResultLost} if there can be none. */
  @SuppressWarnings("unchecked") // A StatusReply is replaced by another.
  public <R> @Nullable R copyOfReply(@Nullable R reply) {
    if (requestType == null || !(reply instanceof StatusReply<?> status) || status.isError()) {
      return reply;
    }
    var indexed = status.getValue() instanceof IndexedResult<?> it ? it : null;
    var result = indexed == null ? status.getValue() : indexed.result();
    if (isAlwaysUnchanged(result)) {
      return reply;
    }
    try {
      var copy = copyOfResult(result);
      return (R)
          StatusReply.success(indexed == null ? copy : new IndexedResult<>(copy, indexed.index()));
    } catch (ApplicationFailure | RaftException e) {
      return (R) StatusReply.error(ClientMessageFormat.resultLost(status, e));
    }
  }

  private static boolean isAlwaysUnchanged(Object result) {
    return result instanceof Done
        || result instanceof Long
        || result instanceof Integer
        || result instanceof Boolean
        || result instanceof String text && text.length() <= MAX_UNCHECKED_STRING_LENGTH;
  }

  private Object copyOfResult(Object result) {
    var codec = new PekkoCommandCodec(serialization);
    if (codec.isOwnType(result) || codec.isSerializableConstant(result, requestType)) {
      return result;
    }
    var bytes = codec.encodeResult(result, requestType);
    if (bytes.size() > maxBytes) {
      throw NodeTransport.tooLarge(bytes.size(), maxBytes);
    }
    return codec.decodeResult(bytes);
  }
}
