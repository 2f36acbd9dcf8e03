package io.pekkoraft.internal.core.transport.request;

import static io.pekkoraft.internal.core.transport.request.RequestFields.CONSISTENCY_BYTES;
import static io.pekkoraft.internal.core.transport.request.RequestFields.SERIAL_NUMBER_BYTES;
import static io.pekkoraft.internal.core.transport.request.RequestFields.readConsistency;
import static io.pekkoraft.internal.core.transport.request.RequestFields.readSerialNumber;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The format in which a node sends many commands and reads to a peer as one request, and receives
 * their replies. It exists from format version 10 on.
 *
 * <pre>
 * list     := the type name "list" (as in {@link ClientMessageFormat}), element*
 * replies  := element*
 * element  := kind (1 byte), number (4), length of the rest (4), fields, payload
 *
 * kind             number                 fields               payload
 * PROPOSE          timeout in ms                               command
 * PROPOSE_ONCE     timeout in ms          serial number (24)   command
 * READ             timeout in ms          consistency (9)      query
 * READ_WITH_INDEX  timeout in ms          consistency (9)      query
 * RESULT           position in the list                        result
 * INDEXED_RESULT   position in the list   log index (8)        result
 * OTHER_REPLY      position in the list                        a reply of ClientMessageFormat
 * </pre>
 */
@NullMarked
final class RequestListFormat {
  /** The most elements of a list, which limits how long a list occupies the receiver's thread. */
  static final int MAX_ELEMENTS = 256;

  /**
   * The most bytes of a list of several elements. A larger element is sent in a list of its own.
   */
  static final int MAX_BYTES = 30 << 10;

  private static final byte[] TYPE_NAME = {4, 'l', 'i', 's', 't'};
  private static final byte[] NOTHING = {};
  private static final int HEADER_BYTES = 1 + 2 * Integer.BYTES;

  private static final byte PROPOSE = 1;
  private static final byte PROPOSE_ONCE = 2;
  private static final byte READ = 3;
  private static final byte READ_WITH_INDEX = 4;
  private static final byte RESULT = 5;
  private static final byte INDEXED_RESULT = 6;
  private static final byte OTHER_REPLY = 7;

  private RequestListFormat() {}

  /** A request or a reply. In a received element, {@code payload} includes the fields. */
  record Element(byte kind, int number, Bytes fields, Bytes payload) {
    int size() {
      return HEADER_BYTES + fields.size() + payload.size();
    }
  }

  static boolean accepts(ClientMessage request) {
    return request instanceof Propose
        || request instanceof ProposeOnce
        || request instanceof ReadRequest;
  }

  static boolean isList(byte[] request) {
    var length = TYPE_NAME.length;
    return request.length >= length && Arrays.equals(request, 0, length, TYPE_NAME, 0, length);
  }

  /**
   * Serializes a request that this format {@link #accepts}.
   *
   * @throws ApplicationFailure if the command or query cannot be serialized
   */
  static Element request(ClientMessage request, int timeoutMillis, PekkoCommandCodec codec) {
    if (request instanceof Propose<?> propose) {
      return new Element(
          PROPOSE, timeoutMillis, Bytes.EMPTY, codec.encodeRequest(propose.command()));
    } else if (request instanceof ProposeOnce<?> once) {
      var fields = RequestFields.put(ByteBuffer.allocate(SERIAL_NUMBER_BYTES), once.number());
      return new Element(
          PROPOSE_ONCE,
          timeoutMillis,
          Bytes.wrap(fields.array()),
          codec.encodeRequest(once.command()));
    }
    var read = (ReadRequest<?>) request;
    var fields = RequestFields.put(ByteBuffer.allocate(CONSISTENCY_BYTES), read.consistency());
    return new Element(
        read instanceof Read ? READ : READ_WITH_INDEX,
        timeoutMillis,
        Bytes.wrap(fields.array()),
        codec.encodeRequest(read.query()));
  }

  static ClientMessage readRequest(
      Element element, ActorRef<Object> replyTo, PekkoCommandCodec codec) throws IOException {
    var in = bufferOf(element.payload());
    try {
      return switch (element.kind()) {
        case PROPOSE -> new Propose<>(command(in, codec), replyTo.narrow());
        case PROPOSE_ONCE ->
            new ProposeOnce<>(readSerialNumber(in), command(in, codec), replyTo.narrow());
        case READ -> {
          var consistency = readConsistency(in);
          yield new Read<>(query(in, codec), consistency, replyTo.narrow());
        }
        case READ_WITH_INDEX -> {
          var consistency = readConsistency(in);
          yield new ReadWithIndex<>(query(in, codec), consistency, replyTo.narrow());
        }
        default -> throw new IOException("A request has the unknown kind " + element.kind() + ".");
      };
    } catch (RuntimeException e) {
      throw new IOException(e);
    }
  }

  @SuppressWarnings("unchecked") // Only the class of the command declares the result.
  private static Command<Object> command(ByteBuffer in, PekkoCommandCodec codec) {
    var bytes = restOf(in);
    return codec.serializeReceived((Command<Object>) codec.decodeRequest(bytes), bytes);
  }

  @SuppressWarnings("unchecked") // Only the class of the query declares the result.
  private static Query<Object> query(ByteBuffer in, PekkoCommandCodec codec) {
    return (Query<Object>) codec.decodeRequest(restOf(in));
  }

  /** Serializes a result, or returns null if the reply has to be an {@link #otherReply}. */
  static @Nullable Element result(
      int position, Object reply, Class<?> requestType, PekkoCommandCodec codec) {
    if (!(reply instanceof StatusReply<?> status) || status.isError()) {
      return null;
    }
    try {
      Object value = status.getValue();
      if (value instanceof IndexedResult<?>(var result, var index)) {
        var fields = ByteBuffer.allocate(Long.BYTES).putLong(index.value()).array();
        return new Element(
            INDEXED_RESULT, position, Bytes.wrap(fields), codec.encodeResult(result, requestType));
      }
      return value instanceof Bytes || ClientMessageFormat.hasOwnFormat(value)
          ? null
          : new Element(RESULT, position, Bytes.EMPTY, codec.encodeResult(value, requestType));
    } catch (ApplicationFailure reportedInOtherReply) {
      return null;
    }
  }

  static Element otherReply(int position, byte[] reply) {
    return new Element(OTHER_REPLY, position, Bytes.EMPTY, Bytes.wrap(reply));
  }

  static StatusReply<?> readReply(Element element, ClientMessageFormat format) throws IOException {
    var in = bufferOf(element.payload());
    try {
      if (element.kind() == RESULT) {
        return StatusReply.success(format.codec().decodeResult(element.payload()));
      } else if (element.kind() == INDEXED_RESULT) {
        var index = LogIndex.of(in.getLong());
        return StatusReply.success(
            new IndexedResult<>(format.codec().decodeResult(restOf(in)), index));
      }
      return (StatusReply<?>) format.readReply(element.payload().toArray());
    } catch (RuntimeException e) {
      throw new IOException(e);
    }
  }

  /** Returns true if the reply shows that its request was executed, even if it is unreadable. */
  static boolean isResult(Element reply) {
    return reply.kind() == RESULT || reply.kind() == INDEXED_RESULT;
  }

  /**
   * Returns the end (exclusive) of the elements from {@code start} on that fit into one message.
   */
  static int endOfMessage(List<Element> elements, int start) {
    var end = start + 1;
    var bytes = (long) elements.get(start).size();
    while (end < elements.size() && end - start < MAX_ELEMENTS) {
      bytes += elements.get(end).size();
      if (bytes > MAX_BYTES) {
        break;
      }
      end++;
    }
    return end;
  }

  static byte[] writeList(List<Element> requests) {
    return write(TYPE_NAME, requests);
  }

  static byte[] writeReplies(List<Element> replies) {
    return write(NOTHING, replies);
  }

  private static byte[] write(byte[] prefix, List<Element> elements) {
    var size = prefix.length;
    for (var element : elements) {
      size += element.size();
    }
    var out = ByteBuffer.allocate(size).put(prefix);
    for (var element : elements) {
      out.put(element.kind()).putInt(element.number()).putInt(element.size() - HEADER_BYTES);
      element.fields().copyTo(out);
      element.payload().copyTo(out);
    }
    return out.array();
  }

  static List<Element> readList(byte[] list) throws IOException {
    return split(ByteBuffer.wrap(list).position(TYPE_NAME.length));
  }

  static List<Element> readReplies(byte[] replies) throws IOException {
    return split(ByteBuffer.wrap(replies));
  }

  private static List<Element> split(ByteBuffer in) throws IOException {
    var elements = new ArrayList<Element>();
    while (in.hasRemaining()) {
      if (elements.size() == MAX_ELEMENTS) {
        throw new IOException("A list has more than " + MAX_ELEMENTS + " elements.");
      } else if (in.remaining() < HEADER_BYTES) {
        throw new IOException("A list ends within the header of an element.");
      }
      var kind = in.get();
      var number = in.getInt();
      var length = in.getInt();
      if (length < 0 || length > in.remaining()) {
        throw new IOException("An element of " + length + " bytes does not fit into its list.");
      }
      var content = new Bytes(in.array(), in.arrayOffset() + in.position(), length);
      elements.add(new Element(kind, number, Bytes.EMPTY, content));
      in.position(in.position() + length);
    }
    return elements;
  }

  private static ByteBuffer bufferOf(Bytes bytes) {
    return ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.size());
  }

  private static Bytes restOf(ByteBuffer in) {
    return new Bytes(in.array(), in.arrayOffset() + in.position(), in.remaining());
  }
}
