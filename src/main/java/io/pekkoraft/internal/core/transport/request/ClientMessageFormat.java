package io.pekkoraft.internal.core.transport.request;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.SessionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the client requests and the replies that are sent between nodes. {@link
 * OutboundRequests} and {@link InboundRequests} use this format.
 *
 * <p>A message consists of a type name followed by CBOR. The type name is independent of the Java
 * class name. The application's commands, queries and results inside a message are normally written
 * with Pekko Serialization.
 *
 * <p>Two kinds of reply are not encoded, and have a single marker byte instead of a type name: bulk
 * data, such as a piece of a file, and the earlier parts of a reply that a {@link NodeService}
 * sends in several parts. Thread-safe.
 */
public final class ClientMessageFormat {
  private static final String POLL = "poll-notifications";
  private static final String POLL_KEYS = "poll-keys";

  private static final Map<String, Class<?>> REQUEST_TYPES =
      Map.ofEntries(
          Map.entry("propose", Propose.class),
          Map.entry("read", Read.class),
          Map.entry("read-with-index", ReadWithIndex.class),
          Map.entry(POLL, ClientMessage.PollNotifications.class),
          Map.entry(POLL_KEYS, ClientMessage.PollKeys.class),
          Map.entry("open-session", ClientMessage.OpenSession.class),
          Map.entry("propose-once", ProposeOnce.class),
          Map.entry("keep-alive", ClientMessage.KeepAlive.class),
          Map.entry("close-session", ClientMessage.CloseSession.class),
          Map.entry("transfer-leadership", ClientMessage.TransferLeadership.class),
          Map.entry("take-snapshot", ClientMessage.TakeSnapshot.class),
          Map.entry("change-membership", ClientMessage.ChangeMembership.class),
          Map.entry("skip-entry", ClientMessage.SkipEntry.class),
          Map.entry("upgrade", ClientMessage.Upgrade.class),
          Map.entry("repair-state", ClientMessage.RepairState.class),
          Map.entry("get-members", ClientMessage.GetMembers.class),
          Map.entry("explain", ClientMessage.Explain.class),
          Map.entry("get-status", ClientMessage.GetStatus.class));

  private static final Map<String, Class<?>> REPLY_TYPES =
      Map.ofEntries(
          Map.entry("result", Result.class),
          Map.entry("result-with-index", ResultWithIndex.class),
          Map.entry("bytes", byte[].class),
          Map.entry("notification-page", NotificationPage.class),
          Map.entry("key-page", KeyPage.class),
          Map.entry("session-id", SessionId.class),
          Map.entry("peer-id", PeerId.class),
          Map.entry("log-position", LogPosition.class),
          Map.entry("versioned-configuration", VersionedConfiguration.class),
          Map.entry("format-status", FormatStatus.class),
          Map.entry("raft-exception", SerializedRaftException.class),
          Map.entry("explanation", Explanation.class),
          Map.entry("raft-status", RaftStatusValue.class));

  /**
   * The type names of replies that carry a state machine's result in the form that Pekko
   * Serialization has written.
   */
  private static final Set<String> RESULT_TYPE_NAMES = Set.of("result", "result-with-index");

  private static final ObjectMapper CBOR = ClientMessageCbor.mapper();

  private final Serialization serialization;
  private volatile @Nullable PekkoCommandCodec codec;

  public ClientMessageFormat(Serialization serialization) {
    this.serialization = serialization;
  }

  /** Returns the codec for the application's values, which is created on first use. */
  PekkoCommandCodec codec() {
    var result = codec;
    if (result == null) {
      result = new PekkoCommandCodec(serialization);
      codec = result;
    }
    return result;
  }

  /** The wire form of a state machine's result. */
  record Result(
      @JsonSerialize(using = ClientMessageCbor.ApplicationObjectSerializer.class)
          @JsonDeserialize(using = ClientMessageCbor.ResultDeserializer.class)
          Object value) {}

  /** The wire form of a state machine's result together with its log index. */
  record ResultWithIndex(
      @JsonSerialize(using = ClientMessageCbor.ApplicationObjectSerializer.class)
          @JsonDeserialize(using = ClientMessageCbor.ResultDeserializer.class)
          Object value,
      LogIndex index) {}

  // Requests.

  /**
   * Serializes a request.
   *
   * @throws IllegalArgumentException if the request cannot be serialized
   */
  public byte[] write(ClientMessage request) {
    return writeWithTypeName(typeNameOf(REQUEST_TYPES, request), request);
  }

  /**
   * Deserializes a request, and sets {@code replyTo} as the actor to reply to.
   *
   * @throws IOException if the request cannot be deserialized, for example because the command's
   *     class is unknown on this node
   */
  ClientMessage readRequest(byte[] bytes, ActorRef<Object> replyTo) throws IOException {
    return (ClientMessage) read(bytes, REQUEST_TYPES, replyTo);
  }

  /**
   * Returns true if the serialized request is a subscriber's poll for notifications, which are the
   * values that a state machine publishes when it applies commands. Only the type name is read.
   */
  static boolean isPoll(byte[] request) {
    try {
      return request.length > 0
          && (request[0] == POLL.length() && readTypeName(request).equals(POLL)
              || request[0] == POLL_KEYS.length() && readTypeName(request).equals(POLL_KEYS));
    } catch (IOException e) {
      return false;
    }
  }

  // Replies.

  /**
   * Returns the class of the command or query in a request, or null if the request contains
   * neither.
   */
  static @Nullable Class<?> applicationTypeOf(ClientMessage request) {
    if (request instanceof Propose<?> propose) {
      return SerializedCommand.typeOf(propose.command());
    } else if (request instanceof ProposeOnce<?> once) {
      return SerializedCommand.typeOf(once.command());
    }
    return request instanceof ClientMessage.ReadRequest<?> read ? read.query().getClass() : null;
  }

  /**
   * Returns the error that is sent instead of a reply whose result cannot be serialized or is too
   * large.
   */
  static ResultLost resultLost(Object reply, RuntimeException cause) {
    var value =
        reply instanceof StatusReply<?> status && status.isSuccess() ? status.getValue() : reply;
    var result = value instanceof IndexedResult<?> indexed ? indexed.result() : value;
    return new ResultLost(
        "The request was executed, but its result of the class "
            + result.getClass().getName()
            + " can't be sent between nodes: "
            + cause.getMessage());
  }

  /**
   * Serializes a reply like {@link #writeReply(Object, Class)}, for the case that no command or
   * query class is needed to determine the type of the result.
   */
  public byte[] writeReply(Object reply) {
    return writeReply(reply, null);
  }

  /**
   * Serializes a reply.
   *
   * @param requestType the class of the command or query (see {@link #applicationTypeOf}), which
   *     declares the type of its result; null if the request has no such class
   * @param reply a {@link StatusReply}, an {@link Explanation} or a {@link RaftStatus}. A result of
   *     type {@link Bytes} is treated as bulk data: it is written without encoding, and the
   *     receiver reads it as a byte array
   * @throws IllegalArgumentException if the result cannot be serialized
   */
  byte[] writeReply(Object reply, @Nullable Class<?> requestType) {
    if (!(reply instanceof StatusReply<?> status)) {
      return writeWithTypeName(typeNameOf(REPLY_TYPES, reply), reply);
    }
    if (status.isError()) {
      return writeWithTypeName("raft-exception", SerializedRaftException.of(status.getError()));
    }
    var value = status.getValue();
    if (value instanceof Bytes bulk) {
      var content = ByteBuffer.allocate(1 + bulk.size()).put(NodeMessage.Reply.BULK);
      bulk.copyTo(content);
      return content.array();
    }
    if (value instanceof IndexedResult<?> indexedResult) {
      return writeWithTypeName(
          "result-with-index",
          new ResultWithIndex(indexedResult.result(), indexedResult.index()),
          requestType);
    }
    return hasOwnFormat(value)
        ? writeWithTypeName(typeNameOf(REPLY_TYPES, value), value)
        : writeWithTypeName("result", new Result(value), requestType);
  }

  static boolean hasOwnFormat(Object value) {
    return value instanceof byte[]
        || value instanceof NotificationPage
        || value instanceof KeyPage
        || value instanceof SessionId
        || value instanceof PeerId
        || value instanceof LogPosition
        || value instanceof FormatStatus
        || value instanceof VersionedConfiguration;
  }

  /**
   * Returns true if the serialized reply has one of the {@link #RESULT_TYPE_NAMES}. In that case
   * the request was executed, even if its result cannot be deserialized.
   */
  boolean isResult(byte[] reply) {
    try {
      return RESULT_TYPE_NAMES.contains(readTypeName(reply));
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Deserializes a reply into the object that the peer or service sent.
   *
   * @throws IOException if the reply cannot be deserialized, for example because the result's class
   *     is unknown on this node
   */
  Object readReply(byte[] bytes) throws IOException {
    if (bytes.length > 0 && bytes[0] == NodeMessage.Reply.BULK) {
      return StatusReply.success(Arrays.copyOfRange(bytes, 1, bytes.length));
    }
    var reply = read(bytes, REPLY_TYPES, null);
    return switch (reply) {
      case Explanation _, RaftStatus _ -> reply;
      case SerializedRaftException failure -> StatusReply.error(failure.asException());
      case Result result -> StatusReply.success(result.value());
      case ResultWithIndex result ->
          StatusReply.success(new IndexedResult<>(result.value(), result.index()));
      default -> StatusReply.success(reply);
    };
  }

  // If a service replies in several parts, each part before the last is written as a zero byte (an
  // empty type name) followed by the unencoded content.

  static byte[] writePart(byte[] content) {
    return ByteBuffer.allocate(1 + content.length).put((byte) 0).put(content).array();
  }

  static Optional<byte[]> readPart(byte[] reply) {
    return reply.length > 0 && reply[0] == 0
        ? Optional.of(Arrays.copyOfRange(reply, 1, reply.length))
        : Optional.empty();
  }

  // Format: length of the name (1 byte), name (ASCII), content (CBOR).

  private static String typeNameOf(Map<String, Class<?>> types, Object object) {
    for (var type : types.entrySet()) {
      if (type.getValue() == object.getClass()) {
        return type.getKey();
      }
    }
    throw new IllegalArgumentException(
        object.getClass().getName()
            + " can't be sent to another node, because ClientMessageFormat has no type name for"
            + " it.");
  }

  private byte[] writeWithTypeName(String name, Object object) {
    return writeWithTypeName(name, object, null);
  }

  private byte[] writeWithTypeName(String name, Object object, @Nullable Class<?> requestType) {
    try {
      var content =
          CBOR.writer()
              .withAttribute(ClientMessageCbor.CODEC, codec())
              .withAttribute(ClientMessageCbor.REQUEST_TYPE, requestType)
              .writeValueAsBytes(object);
      return ByteBuffer.allocate(1 + name.length() + content.length)
          .put((byte) name.length())
          .put(name.getBytes(StandardCharsets.US_ASCII))
          .put(content)
          .array();
    } catch (IOException e) {
      throw new IllegalArgumentException("Can't serialize " + name + ": " + e.getMessage(), e);
    }
  }

  private static String readTypeName(byte[] bytes) throws IOException {
    var length = bytes.length == 0 ? 0 : bytes[0];
    if (length <= 0 || length >= bytes.length) {
      throw new IOException("A message of " + bytes.length + " bytes has no valid type name.");
    }
    return new String(bytes, 1, length, StandardCharsets.US_ASCII);
  }

  private Object read(byte[] bytes, Map<String, Class<?>> types, ActorRef<Object> replyTo)
      throws IOException {
    var name = readTypeName(bytes);
    var type = types.get(name);
    if (type == null) {
      throw new IOException(
          "Unknown message type \""
              + PrintableText.line(name)
              + "\". If the other node has a newer version, upgrade this node too.");
    }
    Object content;
    try {
      content =
          CBOR.readerFor(type)
              .withAttribute(ClientMessageCbor.CODEC, codec())
              .withAttribute(ClientMessageCbor.REPLY_TO, replyTo)
              .readValue(bytes, 1 + name.length(), bytes.length - 1 - name.length());
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      // A linkage error or stack overflow in an application's class must fail only this request,
      // and must not terminate the actor system.
      throw new IOException(e);
    }
    if (content == null) { // The sender has encoded null, which is valid CBOR.
      throw new IOException("The content of " + name + " is null.");
    }
    return content;
  }

  /**
   * The Jackson serializers for client requests and replies. The {@code replyTo} actor of a request
   * is not sent; the receiving node substitutes a local actor.
   */
  static final class ClientMessageCbor {
    /**
     * The name of the Jackson attribute that holds the local actor to use as the {@code replyTo} of
     * a deserialized request.
     */
    static final String REPLY_TO = "replyTo";

    /**
     * The name of the Jackson attribute that holds the codec for the application's commands,
     * queries and results.
     */
    static final String CODEC = "codec";

    /**
     * The name of the Jackson attribute that holds the class of the command or query whose result
     * is being serialized in a {@link Result} or a {@link ResultWithIndex}. That class declares the
     * type of the result. The attribute is null for other messages.
     */
    static final String REQUEST_TYPE = "requestType";

    private ClientMessageCbor() {}

    static ObjectMapper mapper() {
      var module = new SimpleModule();
      module.addSerializer(ActorRef.class, new ReplyToSerializer());
      module.addDeserializer(ActorRef.class, new ReplyToDeserializer());
      // Register these deserializers by type instead of through mix-ins, because Jackson 2.14 does
      // not apply the annotations of a mix-in's method to a record's constructor.
      module.addDeserializer(Command.class, new ApplicationObjectDeserializer<>());
      module.addDeserializer(Query.class, new ApplicationObjectDeserializer<>());
      module.addKeyDeserializer(PeerId.class, new PeerIdKeyDeserializer());
      var mapper =
          RaftCbor.recordMapper()
              .registerModule(module)
              // Tolerate unknown enum values, because the diagnostics (Explanation) of a peer on a
              // newer node may contain a Problem.Kind that this version does not define.
              .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
              .addMixIn(ReadConsistency.class, WithTypeProperty.class)
              .addMixIn(Propose.class, WithCommand.class)
              .addMixIn(ProposeOnce.class, WithCommand.class)
              .addMixIn(Read.class, WithQuery.class)
              .addMixIn(ReadWithIndex.class, WithQuery.class);

      subtypesByName(ReadConsistency.class)
          .forEach((name, type) -> mapper.registerSubtypes(new NamedType(type, name)));
      return mapper;
    }

    /**
     * Returns the subtypes of a sealed type, keyed by their simple class names. The names are part
     * of the wire format, so the classes must not be renamed.
     */
    private static Map<String, Class<?>> subtypesByName(Class<?> sealed) {
      var types = new LinkedHashMap<String, Class<?>>();
      for (var type : sealed.getPermittedSubclasses()) {
        types.put(type.getSimpleName(), type);
      }
      return types;
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    private interface WithTypeProperty {}

    private interface WithCommand {
      @JsonSerialize(using = ApplicationObjectSerializer.class)
      Object command();
    }

    private interface WithQuery {
      @JsonSerialize(using = ApplicationObjectSerializer.class)
      Object query();
    }

    static final class ApplicationObjectSerializer extends JsonSerializer<Object> {
      @Override
      public void serialize(Object value, JsonGenerator out, SerializerProvider provider)
          throws IOException {
        var codec = (PekkoCommandCodec) provider.getAttribute(CODEC);
        var bytes =
            provider.getAttribute(REQUEST_TYPE) instanceof Class<?> request
                ? codec.encodeResult(value, request)
                : codec.encodeRequest(value);
        out.writeBinary(bytes.array(), bytes.offset(), bytes.size());
      }
    }

    static final class ApplicationObjectDeserializer<T> extends JsonDeserializer<T> {
      @Override
      @SuppressWarnings("unchecked") // The constructor of the message checks the type.
      public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
        return (T)
            ((PekkoCommandCodec) context.getAttribute(CODEC))
                .decodeRequest(Bytes.wrap(in.getBinaryValue()));
      }
    }

    static final class ResultDeserializer extends JsonDeserializer<Object> {
      @Override
      public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        return ((PekkoCommandCodec) context.getAttribute(CODEC))
            .decodeResult(Bytes.wrap(in.getBinaryValue()));
      }
    }

    /** Writes a placeholder instead of the actor to reply to. */
    @SuppressWarnings("rawtypes") // Jackson needs the raw class.
    static final class ReplyToSerializer extends JsonSerializer<ActorRef> {
      @Override
      public void serialize(ActorRef value, JsonGenerator out, SerializerProvider provider)
          throws IOException {
        out.writeBoolean(true);
      }
    }

    @SuppressWarnings("rawtypes") // Jackson needs the raw class.
    static final class ReplyToDeserializer extends JsonDeserializer<ActorRef> {
      @Override
      public ActorRef deserialize(JsonParser in, DeserializationContext context) {
        return (ActorRef) context.getAttribute(REPLY_TO);
      }
    }

    static final class PeerIdKeyDeserializer extends KeyDeserializer {
      @Override
      public Object deserializeKey(String key, DeserializationContext context) {
        return PeerId.of(key);
      }
    }
  }
}
