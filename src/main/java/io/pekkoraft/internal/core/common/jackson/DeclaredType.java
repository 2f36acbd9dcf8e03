package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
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
 * Reads and writes values of the type that a class gives to a type parameter, such as the {@code
 * List<Phase>} of a class that implements {@code Command<List<Phase>>}. The class of such a value
 * cannot implement a marker interface, and does not tell the type of its elements. Thread-safe.
 *
 * <p>The value is stored as the only element of an array, because Jackson forgets the type
 * arguments of a polymorphic value at the root of a document.
 */
public final class DeclaredType {
  private final Class<?> owner;
  private final JavaType type;
  private final ObjectWriter writer;
  private final ObjectReader reader;

  /**
   * @param owner the class that declares the type
   * @param generic a supertype of {@code owner} with one type parameter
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

  /** Whether the type is a collection, an enum, or another type that can't have a marker. */
  public boolean isBuiltIn() {
    return type.isContainerType()
        || type.isReferenceType()
        || type.isEnumType()
        || ClassUtil.isJDKClass(type.getRawClass()) && !type.isJavaLangObject();
  }

  public boolean hasRawClass(Class<?> rawClass) {
    return type.hasRawClass(rawClass);
  }

  /** The value inside any number of {@code Optional}s and {@code Some}s, or the value itself. */
  public static Object contentOf(Object value) {
    if (value instanceof Optional<?> optional && optional.isPresent()) {
      return contentOf(optional.get());
    }
    return value instanceof scala.Some<?> some && some.value() != null
        ? contentOf(some.value())
        : value;
  }

  /**
   * Whether the type supplies the type arguments that the class of {@code content} lacks.
   *
   * @param content the result of {@link #contentOf}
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
   * @throws NotSerializableException if the type does not say how to read {@code value}
   */
  public byte[] write(Object value) throws IOException {
    return writer.writeValueAsBytes(wrapped(value));
  }

  /** Like {@link #write(Object)}, for a generator of any format. */
  public void write(Object value, JsonGenerator out) throws IOException {
    writer.writeValue(out, wrapped(value));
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

  public Object read(byte[] bytes) throws IOException {
    return Optional.ofNullable(reader.<List<Object>>readValue(bytes))
        .filter(array -> array.size() == 1)
        .map(array -> array.get(0))
        .orElseThrow(() -> new IOException("The data has no value of " + type.toCanonical()));
  }
}
