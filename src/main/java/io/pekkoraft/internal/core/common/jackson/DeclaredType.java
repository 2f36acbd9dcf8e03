package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.List;
import java.util.Optional;

/**
 * Reads and writes values with Jackson, using the type that a class declares as the type argument
 * of a generic supertype. For example, if a command class implements {@code Command<List<Phase>>},
 * its result is normally serialized as a {@code List<Phase>}.
 *
 * <p>The declared type is needed for values like that list. The class of a JDK list cannot
 * implement a marker interface such as {@code CborSerializable}, and does not reveal the type of
 * its elements at runtime.
 *
 * <p>The value is stored as the only element of an array, because Jackson loses the type arguments
 * of a polymorphic value at the root of a document. Thread-safe.
 */
public final class DeclaredType {
  private final Class<?> owner;
  private final JavaType type;
  private final ObjectWriter writer;
  private final ObjectReader reader;

  /**
   * Resolves the type argument that {@code owner} passes to its supertype {@code generic}.
   *
   * @param owner the class that declares the type, such as a command class
   * @param generic a supertype of {@code owner} that has one type parameter, such as {@code
   *     Command}
   */
  public DeclaredType(ObjectMapper mapper, Class<?> owner, Class<?> generic) {
    var types = mapper.getTypeFactory();
    var arguments = types.findTypeParameters(types.constructType(owner), generic);
    this.owner = owner;
    this.type = arguments.length == 0 ? TypeFactory.unknownType() : arguments[0];
    var array = types.constructCollectionType(List.class, type);
    this.writer = mapper.writerFor(array);
    this.reader = mapper.readerFor(array);
  }

  /**
   * Returns true if the declared type is a collection, a map, an array, an optional value, an enum
   * or a JDK class other than {@code Object}. Such types are not expected to have a serializer
   * binding through a marker interface.
   */
  public boolean isBuiltIn() {
    return type.isContainerType()
        || type.isReferenceType()
        || type.isEnumType()
        || ClassUtil.isJDKClass(type.getRawClass()) && !type.isJavaLangObject();
  }

  public JavaType javaType() {
    return type;
  }

  public boolean hasRawClass(Class<?> rawClass) {
    return type.hasRawClass(rawClass);
  }

  /**
   * Unwraps any number of nested {@code Optional}s and Scala {@code Some}s, and returns the
   * innermost value. Returns {@code value} itself if it is not such a wrapper, or if it is a
   * wrapper that is empty or holds null.
   */
  public static Object contentOf(Object value) {
    if (value instanceof Optional<?> optional && optional.isPresent()) {
      return contentOf(optional.get());
    }
    return value instanceof scala.Some<?> some && some.value() != null
        ? contentOf(some.value())
        : value;
  }

  /**
   * Returns true if the declared type provides type arguments for {@code content}, which the
   * runtime class of {@code content} does not reveal. The method first removes any {@code Optional}
   * or {@code Option} wrappers from the declared type. The remaining type must be generic. It must
   * also be either the class of {@code content}, or a sealed type, in which case the class of
   * {@code content} is expected to be one of its subtypes.
   *
   * @param content a value that has been unwrapped with {@link #contentOf}
   */
  public boolean hasTypeArgumentsOf(Object content) {
    var inner = type;
    while (inner.hasRawClass(Optional.class) || inner.isTypeOrSubTypeOf(scala.Option.class)) {
      inner = inner.containedTypeOrUnknown(0);
    }
    return inner.hasGenericTypes()
        && (inner.hasRawClass(content.getClass()) || SealedTypeNames.isSealed(inner.getRawClass()));
  }

  /**
   * Serializes a value as the declared type.
   *
   * @throws NotSerializableException if the value could not be read back, because the declared type
   *     is {@code Object} or {@code value} is not an instance of that type's raw class
   */
  public byte[] write(Object value) throws IOException {
    return writer.writeValueAsBytes(wrapped(value));
  }

  private List<Object> wrapped(Object value) throws NotSerializableException {
    if (type.isJavaLangObject() || !type.getRawClass().isInstance(value)) {
      throw new NotSerializableException(
          value.getClass().getName()
              + " has no serializer, and "
              + owner.getName()
              + " declares its type as "
              + type.toCanonical()
              + ". Declare the exact type there, or use a record that implements"
              + " CborSerializable");
    }
    return List.of(value);
  }

  /** Reads the bytes with another mapper than the one that this instance was created with. */
  public Object read(byte[] bytes, ObjectMapper mapper) throws IOException {
    return mapper.readValue(bytes, reader.getValueType());
  }

  public Object read(byte[] bytes) throws IOException {
    return Optional.ofNullable(reader.<List<Object>>readValue(bytes))
        .filter(array -> array.size() == 1)
        .map(array -> array.get(0))
        .orElseThrow(() -> new IOException("The data has no value of " + type.toCanonical()));
  }
}
