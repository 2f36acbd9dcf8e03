package io.pekkoraft.internal.core.transport.request;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.core.common.digest.RoundTripException;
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
import org.jspecify.annotations.Nullable;

/**
 * Handles one request to a peer (Raft group member) in this actor system, and copies the request's
 * query and result by serializing and deserializing them, as if the peer ran on another node.
 *
 * <p>Without this copy, a result that has no serializer would pass all tests in a single JVM, and
 * would work in production only until another node became the leader.
 *
 * <p>A command is not copied here, because it is serialized for the log anyway. Values that are
 * known to survive serialization unchanged, such as small records of strings and numbers, are not
 * copied either.
 */
public final class LocalExchange {
  /**
   * The maximum length of a string result that is returned without a copy or a size check. Such a
   * string is far below the smallest possible size limit for messages between nodes.
   */
  private static final int MAX_UNCHECKED_STRING_LENGTH = 1024;

  private final PekkoCommandCodec codec;
  private final long maxBytes;

  /**
   * The class of the request's command or query, or null if the request contains neither and
   * therefore has no state machine result to copy.
   */
  private @Nullable Class<?> requestType;

  /**
   * Creates the exchange for one request.
   *
   * @param maxBytes the maximum serialized size of a value that can be sent between nodes
   */
  public LocalExchange(PekkoCommandCodec codec, long maxBytes) {
    this.codec = codec;
    this.maxBytes = maxBytes;
  }

  /**
   * Passes a request to {@code peer}. If the request is a read, its query is replaced by a copy,
   * unless the query is known to survive serialization unchanged. If a query that must be copied
   * cannot be serialized or is too large, the request is answered with an error instead.
   */
  public void send(ClientMessage request, Consumer<ClientMessage> peer) {
    requestType = ClientMessageFormat.applicationTypeOf(request);
    if (!(request instanceof ReadRequest<?> read) || codec.isSameAsItsCopy(read.query())) {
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
    if (codec.isOwnType(query)) {
      return query;
    }
    try {
      var bytes = codec.encodeRequest(query);
      if (bytes.size() > maxBytes) {
        throw NodeTransport.tooLarge(bytes.size(), maxBytes);
      }
      return (Query<R>) codec.decodeRequest(bytes);
    } catch (ApplicationFailure | ClassCastException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          RoundTripException.messageOr(
              e.getCause(),
              "The query "
                  + query.getClass().getName()
                  + " can't be serialized and deserialized ("
                  + e.getMessage()
                  + "). Make it a record that implements CborSerializable, or bind a serializer to"
                  + " its class."),
          e.getCause());
    }
  }

  /**
   * Returns the reply with the result of the command or query replaced by a copy, unless the result
   * is known to survive serialization unchanged. If a result that must be copied cannot be
   * serialized or is too large, this method returns a {@link ResultLost} error instead.
   */
  // The casts are safe, because the reply and its copy are both a StatusReply.
  @SuppressWarnings("unchecked")
  public <R> @Nullable R copyOfReply(@Nullable R reply) {
    if (requestType == null || !(reply instanceof StatusReply<?> status) || status.isError()) {
      return reply;
    }
    var indexed = status.getValue() instanceof IndexedResult<?> it ? it : null;
    var result = indexed == null ? status.getValue() : indexed.result();
    if (isAlwaysUnchanged(result) || codec.isSameAsItsCopy(result)) {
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
