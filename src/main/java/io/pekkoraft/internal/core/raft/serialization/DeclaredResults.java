package io.pekkoraft.internal.core.raft.serialization;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.internal.core.common.jackson.DeclaredType;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.serialization.Serialization;

/**
 * Serializes a result with the type that its command or query declares. A result such as a {@code
 * List<Job>} can't implement a marker interface, and its class does not tell the type of its
 * elements. The manifest of such a result names the class of the request. Thread-safe.
 */
final class DeclaredResults {
  private static final String MANIFEST_PREFIX = "result of ";

  private final Serialization serialization;
  private final CborValueSerializer serializer;

  /** The result types by the names of the requests that declare them. Copied on write. */
  private volatile Map<String, DeclaredType> types = Map.of();

  DeclaredResults(Serialization serialization) {
    this.serialization = serialization;
    this.serializer = CborValueSerializer.of(serialization);
  }

  CborValueSerializer serializer() {
    return serializer;
  }

  /**
   * Whether a result must be written by this class. That is the case if the result has no
   * serializer, or if it is generic, like a {@code Page<Job>} with the marker, also inside an
   * {@code Optional}.
   *
   * @param request the class of the command or query
   */
  boolean isNeededFor(Object result, Class<?> request) {
    var content = DeclaredType.contentOf(result);
    return !serializer.hasBinding(result)
        || content.getClass().getTypeParameters().length > 0
            && serialization.findSerializerFor(content) == serializer
            && typeOf(request).hasTypeArgumentsOf(content);
  }

  /** Whether a command or query declares exactly this class as its result. */
  boolean declares(Class<?> request, Class<?> result) {
    return typeOf(request).hasRawClass(result);
  }

  static String manifestOf(Class<?> request) {
    return MANIFEST_PREFIX + request.getName();
  }

  static boolean hasWritten(int serializerId, String manifest) {
    return serializerId == CborValueSerializer.IDENTIFIER && manifest.startsWith(MANIFEST_PREFIX);
  }

  byte[] write(Object result, Class<?> request) throws IOException {
    return serializer.write(result, typeOf(request));
  }

  Object read(byte[] bytes, String manifest) {
    var requestName = manifest.substring(MANIFEST_PREFIX.length());
    var known = types.get(requestName);
    try {
      return serializer.read(bytes, known == null ? typeOf(requestNamed(requestName)) : known);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /**
   * The name comes from the data, so it is accepted only for a command or a query. That class is
   * neither initialized nor instantiated, and only its declaration decides what is read.
   */
  private Class<?> requestNamed(String name) {
    var problem =
        "A result belongs to "
            + PrintableText.line(name)
            + ", which is not a command or a query on this node.";
    try {
      var type = Class.forName(name, false, serialization.system().dynamicAccess().classLoader());
      if (!Command.class.isAssignableFrom(type) && !Query.class.isAssignableFrom(type)) {
        throw new IllegalArgumentException(problem);
      }
      return type;
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException(problem, e);
    }
  }

  private DeclaredType typeOf(Class<?> request) {
    var known = types.get(request.getName());
    return known == null ? remember(request) : known;
  }

  private synchronized DeclaredType remember(Class<?> request) {
    var generic = Command.class.isAssignableFrom(request) ? Command.class : Query.class;
    var type = serializer.declaredType(request, generic);
    var extended = new LinkedHashMap<>(types);
    extended.put(request.getName(), type);
    types = extended;
    return type;
  }
}
