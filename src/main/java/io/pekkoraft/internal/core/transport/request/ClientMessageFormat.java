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
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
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
 * Serializes client requests and replies as a type name followed by CBOR. The type name does not
 * depend on the class name. Commands and results of the application are written with Pekko
 * Serialization. Thread-safe.
 */
public final class ClientMessageFormat {
  private static final String POLL = "poll-notifications";

  private static final Map<String, Class<?>> REQUEST_TYPES =
      Map.ofEntries(
          Map.entry("propose", Propose.class),
          Map.entry("read", Read.class),
          Map.entry("read-with-index", ReadWithIndex.class),
          Map.entry(POLL, ClientMessage.PollNotifications.class),
          Map.entry("open-session", ClientMessage.OpenSession.class),
          Map.entry("propose-once", ProposeOnce.class),
          Map.entry("keep-alive", ClientMessage.KeepAlive.class),
          Map.entry("close-session", ClientMessage.CloseSession.class),
          Map.entry("transfer-leadership", ClientMessage.TransferLeadership.class),
          Map.entry("take-snapshot", ClientMessage.TakeSnapshot.class),
          Map.entry("change-membership", ClientMessage.ChangeMembership.class),
          Map.entry("skip-entry", ClientMessage.SkipEntry.class),
          Map.entry("get-members", ClientMessage.GetMembers.class),
          Map.entry("explain", ClientMessage.Explain.class),
          Map.entry("get-status", ClientMessage.GetStatus.class));

  private static final Map<String, Class<?>> REPLY_TYPES =
      Map.ofEntries(
          Map.entry("result", Result.class),
          Map.entry("result-with-index", ResultWithIndex.class),
          Map.entry("bytes", byte[].class),
          Map.entry("notification-page", NotificationPage.class),
          Map.entry("session-id", SessionId.class),
          Map.entry("peer-id", PeerId.class),
          Map.entry("log-position", LogPosition.class),
          Map.entry("versioned-configuration", VersionedConfiguration.class),
          Map.entry("raft-exception", SerializedRaftException.class),
          Map.entry("explanation", Explanation.class),
          Map.entry("raft-status", RaftStatusValue.class));

  /** The type names of replies that carry a state machine's result. */
  private static final Set<String> RESULT_TYPE_NAMES = Set.of("result", "result-with-index");

  private static final ObjectMapper CBOR = ClientMessageCbor.mapper();

  private final Serialization serialization;

  public ClientMessageFormat(Serialization serialization) {
    this.serialization = serialization;
  }

  /** The result of a state machine. */
  record Result(
      @JsonSerialize(using = ClientMessageCbor.ApplicationObjectSerializer.class)
          @JsonDeserialize(using = ClientMessageCbor.ResultDeserializer.class)
          Object value) {}

  /** The result of a state machine, with its log index. */
  record ResultWithIndex(
      @JsonSerialize(using = ClientMessageCbor.ApplicationObjectSerializer.class)
          @JsonDeserialize(using = ClientMessageCbor.ResultDeserializer.class)
          Object value,
      LogIndex index) {}

  // Requests.

  /**
   * @throws IllegalArgumentException when the request can't be serialized
   */
  public byte[] write(ClientMessage request) {
    return writeWithTypeName(typeNameOf(REQUEST_TYPES, request), request);
  }

  /**
   * @throws IOException when the request can't be read, for example because the command's class is
   *     unknown on this node
   */
  ClientMessage readRequest(byte[] bytes, ActorRef<Object> replyTo) throws IOException {
    return (ClientMessage) read(bytes, REQUEST_TYPES, replyTo);
  }

  /** Whether the request is a subscriber's poll, without deserializing it. */
  static boolean isPoll(byte[] request) {
    try {
      return request.length > 0
          && request[0] == POLL.length()
          && readTypeName(request).equals(POLL);
    } catch (IOException e) {
      return false;
    }
  }

  // Replies.

  /** The class of the command or query in a request; null for any other request. */
  static @Nullable Class<?> applicationTypeOf(ClientMessage request) {
    if (request instanceof Propose<?> propose) {
      return propose.command().getClass();
    } else if (request instanceof ProposeOnce<?> once) {
      return once.command().getClass();
    }
    return request instanceof ClientMessage.ReadRequest<?> read ? read.query().getClass() : null;
  }

  /** The error that replaces a reply whose result can't be serialized, or is too large. */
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

  /** Like {@link #writeReply(Object, Class)}, for a reply that needs no declared type. */
  public byte[] writeReply(Object reply) {
    return writeReply(reply, null);
  }

  /**
   * @param requestType see {@link #applicationTypeOf}; it declares the type of a result
   * @param reply a {@link StatusReply}, an {@link Explanation} or a {@link RaftStatus}. A result of
   *     {@link Bytes} is bulk data, which is not encoded, and is read as an array
   * @throws IllegalArgumentException when the result can't be serialized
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

  private static boolean hasOwnFormat(Object value) {
    return value instanceof byte[]
        || value instanceof NotificationPage
        || value instanceof SessionId
        || value instanceof PeerId
        || value instanceof LogPosition
        || value instanceof VersionedConfiguration;
  }

  /**
   * Whether the reply carries the result of a state machine. If so, the request was executed, even
   * if the result can't be deserialized.
   */
  boolean isResult(byte[] reply) {
    try {
      return RESULT_TYPE_NAMES.contains(readTypeName(reply));
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Deserializes a reply into the object that the peer sent.
   *
   * @throws IOException when the reply can't be read, for example because the result's class is
   *     unknown on this node
   */
  Object readReply(byte[] bytes) throws IOException {
    if (bytes.length > 0 && bytes[0] == NodeMessage.Reply.BULK) {
      return StatusReply.success(Arrays.copyOfRange(bytes, 1, bytes.length));
    }
    var reply = read(bytes, REPLY_TYPES, null);
    if (reply instanceof Explanation || reply instanceof RaftStatus) {
      return reply;
    } else if (reply instanceof SerializedRaftException failure) {
      return StatusReply.error(failure.asException());
    } else if (reply instanceof Result result) {
      return StatusReply.success(result.value());
    } else if (reply instanceof ResultWithIndex result) {
      return StatusReply.success(new IndexedResult<>(result.value(), result.index()));
    }
    return StatusReply.success(reply);
  }

  // An earlier part of a service's reply has an empty name, and its content as it is.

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
    var codec = new PekkoCommandCodec(serialization);
    try {
      var content =
          CBOR.writer()
              .withAttribute(ClientMessageCbor.CODEC, codec)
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
              .withAttribute(ClientMessageCbor.CODEC, new PekkoCommandCodec(serialization))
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
   * Jackson serializers for client requests and replies. A request's {@code replyTo} is not
   * written; the receiving node supplies a local actor instead.
   */
  static final class ClientMessageCbor {
    /** The Jackson attribute with the actor that gets the reply. */
    static final String REPLY_TO = "replyTo";

    /** The Jackson attribute with the codec for the application's objects. */
    static final String CODEC = "codec";

    /** The Jackson attribute with the class that declares the type of a result, if there is one. */
    static final String REQUEST_TYPE = "requestType";

    private ClientMessageCbor() {}

    static ObjectMapper mapper() {
      var module = new SimpleModule();
      module.addSerializer(ActorRef.class, new ReplyToSerializer());
      module.addDeserializer(ActorRef.class, new ReplyToDeserializer());
      // By type, because Jackson 2.14 does not apply a mix-in's method to a record's constructor.
      module.addDeserializer(Command.class, new ApplicationObjectDeserializer<>());
      module.addDeserializer(Query.class, new ApplicationObjectDeserializer<>());
      module.addKeyDeserializer(PeerId.class, new PeerIdKeyDeserializer());
      var mapper =
          RaftCbor.recordMapper()
              .registerModule(module)
              // A newer node may report a kind of problem that this one lacks.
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
     * The subtypes of a sealed type by their simple class names. The names are part of the wire
     * format, so the classes must not be renamed.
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
                : codec.encode(value);
        out.writeBinary(bytes.array(), bytes.offset(), bytes.size());
      }
    }

    static final class ApplicationObjectDeserializer<T> extends JsonDeserializer<T> {
      @Override
      @SuppressWarnings("unchecked") // The constructor of the message checks the type.
      public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
        return (T)
            ((PekkoCommandCodec) context.getAttribute(CODEC))
                .decode(Bytes.wrap(in.getBinaryValue()));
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
