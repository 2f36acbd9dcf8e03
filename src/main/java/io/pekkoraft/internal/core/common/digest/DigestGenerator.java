package io.pekkoraft.internal.core.common.digest;

import static io.pekkoraft.internal.core.common.util.ScalarHash.EMPTY;
import static io.pekkoraft.internal.core.common.util.ScalarHash.combine;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.pekkoraft.internal.core.common.digest.ClassLayout.Kind;
import io.pekkoraft.internal.core.common.digest.ClassLayout.Part;
import io.pekkoraft.internal.core.common.util.ScalarHash;
import java.io.IOException;
import java.lang.reflect.Array;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Spliterator;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Computes the digest of one state by following the fields of its objects (see {@link
 * ClassLayout}).
 *
 * <p>The order of elements counts only where the <em>declared</em> type is a list, a deque or an
 * array. The class at run time is no guide: a {@code HashSet} in a field of type {@code Collection}
 * is read from a snapshot as an {@code ArrayList}, and {@code Set.of} as a {@code LinkedHashSet}.
 * The order of other lists and queues is passed to {@link ListOrders}.
 *
 * <p>Null, false, zero and empty values have the same digest. After a release has added a field,
 * one peer may have read null from an older snapshot where another has stored an empty list.
 */
final class DigestGenerator {
  private static final JavaType UNKNOWN = TypeFactory.unknownType();

  /** How many objects with an object id are followed in a row. The limit ends cycles. */
  private static final int MAX_ID_DEPTH = 2;

  private static final ClassValue<Boolean> IS_SEQUENCE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return type.isArray()
              || List.class.isAssignableFrom(type)
              || Deque.class.isAssignableFrom(type)
              || scala.collection.Seq.class.isAssignableFrom(type)
              || type.getName().matches("org\\.pcollections\\.\\w*PQueue");
        }
      };

  private final ObjectMapper mapper;
  private final StateSchema schema;
  private final Map<Class<?>, ClassLayout> undeclared = new IdentityHashMap<>();
  private final long maxSize;
  private long size;
  private int idDepth;
  private @Nullable Object state;
  private @Nullable ListOrders orders;

  /** The fields that were digested, inner ones first; null if they are not recorded. */
  private @Nullable List<DigestedField> fields;

  private record DigestedField(Object owner, Part part, int idDepth, long digest) {}

  /** Thrown when the content to be digested exceeds the maximum size. */
  static final class TooLargeException extends IOException {}

  /**
   * Creates a generator for one state.
   *
   * @param maxSize the maximum size of the state, roughly in bytes of its serialized form
   * @param recordsFields whether {@link #changedField} will be called
   * @param orders receives the order that the digest omits; null if that order is not needed
   */
  DigestGenerator(
      ObjectMapper mapper,
      StateSchema schema,
      long maxSize,
      boolean recordsFields,
      @Nullable ListOrders orders) {
    this.mapper = mapper;
    this.schema = schema;
    this.maxSize = maxSize;
    this.orders = orders;
    this.fields = recordsFields ? new ArrayList<>() : null;
  }

  /** Scrambles the bits of a value. */
  static long mix(long value) {
    return combine(0, value);
  }

  static boolean isSequence(Class<?> type) {
    return IS_SEQUENCE.get(type);
  }

  StateSchema schema() {
    return schema;
  }

  /** Returns the size of the content that has been digested. */
  long size() {
    return size;
  }

  /** Returns the classes that the state holds although the schema does not declare them. */
  List<ClassLayout> undeclared() {
    return undeclared.values().stream().filter(layout -> layout.nameHash() != 0).toList();
  }

  /** Returns the innermost field whose content has changed since it was digested. */
  Optional<String> changedField() throws IOException {
    for (var field : fields == null ? List.<DigestedField>of() : fields) {
      var again = new DigestGenerator(mapper, schema, Long.MAX_VALUE, false, null);
      again.idDepth = field.idDepth();
      var part = field.part();
      if (again.digest(part.valueIn(field.owner()), part.type()) != field.digest()) {
        return Optional.of(part.name());
      }
    }
    return Optional.empty();
  }

  long digestOfState(Object value, JavaType declared) throws IOException {
    state = value;
    return digest(value, declared);
  }

  private long digest(@Nullable Object value, JavaType declared) throws IOException {
    count(value instanceof String text ? text.length() + 1 : 4);
    if (value == null) {
      return EMPTY;
    }
    if (ScalarHash.isScalar(value.getClass())) {
      if (value instanceof Enum<?> constant) {
        layoutOf(constant.getDeclaringClass()); // A release may rename a constant.
      }
      return ScalarHash.of(value);
    }
    return switch (value) {
      case byte[] bytes -> {
        count(bytes.length);
        yield ScalarHash.ofBytes(bytes);
      }
      case Map<?, ?> map -> ofEntries(map.entrySet(), declared);
      case Collection<?> elements -> ofElements(value, elements, declared);
      case Record record -> ofObject(record, declared);
      case Optional<?> optional -> digest(optional.orElse(null), contentOf(declared));
      case scala.Option<?> option ->
          digest(option.isEmpty() ? null : option.get(), contentOf(declared));
      case scala.collection.Map<?, ?> map ->
          ofEntries(CollectionConverters.asJava(map).entrySet(), declared);
      case scala.collection.Iterable<?> elements ->
          ofElements(value, CollectionConverters.asJava(elements), declared);
      // The address is omitted, because it is absent on the node that runs the actor.
      case ActorRef actor -> ScalarHash.ofText(actor.path().toStringWithoutAddress());
      case org.apache.pekko.actor.typed.ActorRef<?> actor ->
          ScalarHash.ofText(actor.path().toStringWithoutAddress());
      case JsonNode node -> ofJson(node);
      default ->
          value.getClass().isArray()
              ? ofElements(value, elementsOfArray(value), declared)
              : ofObject(value, declared);
    };
  }

  private void count(int bytes) throws TooLargeException {
    size += bytes;
    if (size > maxSize) {
      throw new TooLargeException();
    }
  }

  private static JavaType contentOf(JavaType declared) {
    return declared.getContentType() == null ? UNKNOWN : declared.getContentType();
  }

  private long ofElements(Object container, Iterable<?> elements, JavaType declared)
      throws IOException {
    var content = contentOf(declared);
    var inOrder = EMPTY;
    var inAnyOrder = EMPTY;
    var count = 0;
    for (var element : elements) {
      var next = digest(element, content);
      inOrder = combine(inOrder, next);
      inAnyOrder += mix(next);
      count++;
    }
    if (isSequence(declared.getRawClass())) {
      return inOrder;
    }
    if (orders != null && count > 1 && keepsOrder(container)) {
      orders.add(container, inAnyOrder, inOrder);
    }
    return inAnyOrder;
  }

  private static boolean keepsOrder(Object container) {
    return isSequence(container.getClass())
        || (container instanceof Queue<?> queue
            && queue.spliterator().hasCharacteristics(Spliterator.ORDERED));
  }

  private long ofEntries(Iterable<? extends Map.Entry<?, ?>> entries, JavaType declared)
      throws IOException {
    var keys = declared.getKeyType() == null ? UNKNOWN : declared.getKeyType();
    var values = contentOf(declared);
    var digest = EMPTY;
    for (var entry : entries) {
      digest += combine(digest(entry.getKey(), keys), digest(entry.getValue(), values));
    }
    return digest;
  }

  private static List<Object> elementsOfArray(Object array) {
    return new AbstractList<>() {
      @Override
      public Object get(int index) {
        return Array.get(array, index);
      }

      @Override
      public int size() {
        return Array.getLength(array);
      }
    };
  }

  private long ofJson(JsonNode node) throws IOException {
    if (node.isObject()) {
      var digest = EMPTY;
      for (var names = node.fieldNames(); names.hasNext(); ) {
        var name = names.next();
        digest += combine(digest(name, UNKNOWN), digest(node.get(name), UNKNOWN));
      }
      return digest;
    }
    if (node.isArray()) {
      return ofElements(node, node, UNKNOWN);
    }
    return node.isNull() || node.isPojo()
        ? EMPTY
        : digest(node.isNumber() ? node.numberValue() : node.asText(), UNKNOWN);
  }

  private ClassLayout layoutOf(Class<?> type) {
    var layout = schema.declaredLayoutOf(type);
    return layout != null
        ? layout
        : undeclared.computeIfAbsent(type, _ -> schema.undeclaredLayoutOf(type, mapper));
  }

  private long ofObject(Object value, JavaType declared) throws IOException {
    var layout = layoutOf(value.getClass());
    var type = declared.getRawClass();
    var isReadAsItsClass =
        layout.kind() == Kind.FIELDS || layout.kind() == Kind.FIELDS_WITH_ID || type.isSealed();
    if (!isReadAsItsClass && type != value.getClass() && value != state) {
      // A custom deserializer may return an equal value of another class.
      return declared.isAbstract() || !type.isInstance(value)
          ? ofUnknown(value)
          : ofContent(value, layoutOf(type));
    }
    var content = ofContent(value, layout);
    return declared.hasRawClass(value.getClass()) || layout.nameHash() == 0
        ? content
        : combine(layout.nameHash(), content);
  }

  private long ofContent(Object value, ClassLayout layout) throws IOException {
    return switch (layout.kind()) {
      case FIELDS, FIELDS_WITH_ID, WRAPPER -> ofFields(value, layout);
      case SERIALIZED -> ofJson(mapper.valueToTree(value));
      case UNKNOWN -> ofUnknown(value);
    };
  }

  private long ofFields(Object value, ClassLayout layout) throws IOException {
    var ids = layout.kind() == Kind.FIELDS_WITH_ID ? 1 : 0;
    if (idDepth + ids > MAX_ID_DEPTH) {
      return EMPTY;
    }
    idDepth += ids;
    var digest = EMPTY;
    for (var part : layout.parts()) {
      count(part.field().getName().length());
      var content = part.valueIn(value);
      var outerOrders = orders;
      // A wrapper's equals may ignore the order, and a getter may copy a set into a new list.
      if (orders != null && (layout.kind() == Kind.WRAPPER || part.isCopied(content, value))) {
        orders = null;
      }
      var next = digest(content, part.type());
      orders = outerOrders;
      digest += next == EMPTY ? 0 : combine(part.nameHash(), next);
      if (fields != null) {
        fields.add(new DigestedField(value, part, idDepth, next));
      }
    }
    idDepth -= ids;
    return digest;
  }

  /** Digests tuples and the collections of other libraries. Anything else is not compared. */
  private long ofUnknown(Object value) throws IOException {
    var isOfPlatform = ClassLayout.isOfPlatform(value.getClass());
    return switch (value) {
      case Map.Entry<?, ?> entry -> ofEntries(List.of(entry), UNKNOWN);
      case scala.Product product when isOfPlatform -> {
        var digest = ScalarHash.ofText(product.productPrefix());
        for (var i = 0; i < product.productArity(); i++) {
          digest = combine(digest, digest(product.productElement(i), UNKNOWN));
        }
        yield digest;
      }
      case Iterable<?> elements when !isOfPlatform -> ofElements(value, elements, UNKNOWN);
      default -> EMPTY;
    };
  }
}
