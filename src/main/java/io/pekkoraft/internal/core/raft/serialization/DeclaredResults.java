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
 * Serializes the result of a command or query by using the result type that the command or query
 * declares, such as {@code List<Job>} for a {@code Query<List<Job>>}. Thread-safe.
 *
 * <p>Pekko chooses a serializer by the class of a value, which does not work for such a result: a
 * {@code List} cannot implement a marker interface such as {@code CborSerializable}, and its class
 * does not reveal the type of its elements. The manifest of the result therefore names the class of
 * the request (the command or query), from which the reader derives the declared type.
 */
final class DeclaredResults {
  private static final String MANIFEST_PREFIX = "result of ";

  private final Serialization serialization;
  private final CborValueSerializer serializer;

  /**
   * The declared result types, keyed by the class name of the command or query. The map is copied
   * on each change, so it can be read without a lock.
   */
  private volatile Map<String, DeclaredType> types = Map.of();

  DeclaredResults(Serialization serialization) {
    this.serialization = serialization;
    this.serializer = CborValueSerializer.of(serialization);
  }

  CborValueSerializer serializer() {
    return serializer;
  }

  /**
   * Returns true if {@code result} must be serialized with its declared type instead of with Pekko
   * Serialization. That is the case if the result has no serializer. It is normally also the case
   * for an instance of a generic {@code CborSerializable} class whose type arguments the request
   * declares, such as a {@code Page<Job>}, even if the instance is wrapped in an {@code Optional}.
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

  /**
   * Returns true if the command or query class {@code request} declares exactly the class {@code
   * result} as its result type.
   */
  boolean declares(Class<?> request, Class<?> result) {
    return typeOf(request).hasRawClass(result);
  }

  static String manifestOf(Class<?> request) {
    return MANIFEST_PREFIX + request.getName();
  }

  static boolean hasWritten(int serializerId, String manifest) {
    return serializerId == CborValueSerializer.IDENTIFIER && manifest.startsWith(MANIFEST_PREFIX);
  }

  /** Returns true if the output of {@link #write} is certain to be read as an equal value. */
  boolean isKept(Object result, Class<?> request) {
    return serializer.losslessTypes().isKept(result, typeOf(request).javaType());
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
   * Loads the request class that a result's manifest names. Because the name comes from serialized
   * data and cannot be trusted, only a class that implements {@code Command} or {@code Query} is
   * accepted. The class is neither initialized nor instantiated, and only its declared result type
   * determines what is deserialized.
   */
  private Class<?> requestNamed(String name) {
    var problem =
        "Can't deserialize a result: its manifest names the request class "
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
