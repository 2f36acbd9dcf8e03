package io.pekkoraft.internal.core.transport.outside;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.jackson.ActorRefSearch;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the commands and queries of outside clients, and restricts what a node deserializes
 * from them. Thread-safe.
 *
 * <p>A payload names its serializer and its class. Unchecked, a client could run any serializer of
 * the node, such as Java serialization, or instantiate any class that has a binding. A node
 * therefore accepts only the application's own serializers, and Pekko's serializers for Jackson and
 * Protobuf if the class is a command or a query. Compressed data is rejected, because its size says
 * nothing about the memory that it needs.
 */
final class RequestPayloads {
  /** A reference would let a client make a handler send messages to any actor or host. */
  static final String NO_ACTOR_REFS = "An outside client cannot send or receive an ActorRef.";

  private static final String PROTOBUF = "org.apache.pekko.remote.serialization.ProtobufSerializer";
  private static final String MIGRATIONS = "pekko.serialization.jackson.migrations";

  /** The serializer's id and the length of the manifest; see {@link PekkoCommandCodec}. */
  private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES;

  /** Enough bytes to recognize each compression format. */
  private static final int MAGIC_BYTES = 16;

  private final Serialization serialization;

  /** Holds only classes that exist, so clients cannot make the map grow without limit. */
  private final Map<String, Class<?>> classes = new ConcurrentHashMap<>();

  RequestPayloads(Serialization serialization) {
    this.serialization = serialization;
  }

  Bytes encode(Object request, PekkoCommandCodec codec) {
    var payload = codec.encodeRequest(request);
    var in = payload.buffer();
    var serializer = serializerOf(in.getInt());
    var start = PREFIX_BYTES + Short.toUnsignedInt(in.getShort());
    if (!isCompressed(serializer, in.position(start))) {
      return payload;
    }
    var plain = JacksonSerializers.decompress(serializer, ClientFrames.readRest(in));
    return Bytes.wrap(
        ByteBuffer.allocate(start + plain.length).put(in.slice(0, start)).put(plain).array());
  }

  /**
   * Deserializes a payload, or throws a {@link RuntimeException}.
   *
   * @param kind {@code Command} or {@code Query}
   */
  <T> T decode(byte[] payload, Class<T> kind, PekkoCommandCodec codec) {
    var in = ByteBuffer.wrap(payload);
    var serializer = serializerOf(in.getInt());
    var manifest = ClientFrames.take(in, Short.toUnsignedInt(in.getShort()));
    var name = serializer.getClass().getName();
    if (JacksonSerializers.mapperOf(serializer).isPresent() || name.equals(PROTOBUF)) {
      requireKind(new String(ClientFrames.readRest(manifest), UTF_8), kind);
    } else if (name.startsWith("org.apache.pekko.") || name.startsWith("io.pekkoraft.internal.")) {
      throw new IllegalArgumentException("An outside client may not use " + name + ".");
    }
    if (isCompressed(serializer, in)) {
      throw new IllegalArgumentException("An outside client may not send compressed data.");
    }
    var request = kind.cast(codec.decodeRequest(Bytes.wrap(payload)));
    if (ActorRefSearch.findsIn(request)) {
      throw new IllegalArgumentException(NO_ACTOR_REFS);
    }
    return request;
  }

  private Serializer serializerOf(int id) {
    return serialization.serializerByIdentity().apply(id);
  }

  private static boolean isCompressed(Serializer serializer, ByteBuffer content) {
    var magic = new byte[Math.min(MAGIC_BYTES, content.remaining())];
    content.get(content.position(), magic);
    return JacksonSerializers.isCompressed(magic)
        && JacksonSerializers.mapperOf(serializer).isPresent();
  }

  private void requireKind(String manifest, Class<?> kind) {
    var version = manifest.lastIndexOf('#');
    var name = version < 0 ? manifest : manifest.substring(0, version);
    var type = classes.computeIfAbsent(name, this::load);
    // The former name of a renamed class has a migration instead of a class.
    if (type == null ? !hasMigration(name) : !kind.isAssignableFrom(type)) {
      throw new IllegalArgumentException(
          PrintableText.line(name) + " is not a " + kind.getSimpleName() + " on this node.");
    }
  }

  private boolean hasMigration(String name) {
    return serialization.system().settings().config().getObject(MIGRATIONS).containsKey(name);
  }

  private @Nullable Class<?> load(String name) {
    var loader = serialization.system().dynamicAccess().classLoader();
    try {
      // A class loader keeps a lock for each name that it was asked to load, even in vain.
      return loader.getResource(name.replace('.', '/') + ".class") == null
          ? null
          : Class.forName(name, /* initialize= */ false, loader);
    } catch (ClassNotFoundException | LinkageError e) {
      return null;
    }
  }
}
