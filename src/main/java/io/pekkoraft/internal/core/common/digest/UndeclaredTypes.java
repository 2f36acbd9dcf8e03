package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Finds the application's classes in a value that the declaration of the value's class does not
 * mention, such as the implementations of an interface that is not sealed. A class that admits no
 * such types costs one lookup. Thread-safe.
 */
public final class UndeclaredTypes {
  private final Serialization serialization;
  private final Map<Class<?>, Optional<OpenClass>> classes =
      Collections.synchronizedMap(new LinkedHashMap<>());

  private record OpenClass(StateSchema schema, @Nullable ObjectMapper mapper) {}

  public UndeclaredTypes(Serialization serialization) {
    this.serialization = serialization;
  }

  /** Searches the fields that Jackson writes, or all fields if another serializer is bound. */
  public Set<Class<?>> in(Object value) throws IOException {
    Optional<OpenClass> open = classes.get(value.getClass());
    if (open == null) {
      open = openClassOf(value);
      classes.put(value.getClass(), open);
    }
    return open.isPresent() ? search(value, open.get()) : Set.of();
  }

  /** Returns a hash of the declarations of the classes that {@link #in} finds. */
  public long shapeIn(Object value) throws IOException {
    long shape = 0;
    for (Class<?> type : in(value)) {
      shape += StateSchema.ofClass(type, mapperOf(value)).shape();
    }
    return shape;
  }

  private Optional<OpenClass> openClassOf(Object value) {
    ObjectMapper mapper = mapperOf(value);
    StateSchema schema = StateSchema.ofClass(value.getClass(), mapper);
    return schema.isOpen() ? Optional.of(new OpenClass(schema, mapper)) : Optional.empty();
  }

  private @Nullable ObjectMapper mapperOf(Object value) {
    return JacksonSerializers.mapperOf(serialization.findSerializerFor(value)).orElse(null);
  }

  private static Set<Class<?>> search(Object root, OpenClass open) throws IOException {
    var found = new LinkedHashSet<Class<?>>();
    Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    List<@Nullable Object> pending = new ArrayList<>();
    pending.add(root);
    while (!pending.isEmpty()) {
      switch (pending.removeLast()) {
        case null -> {}
        case Collection<?> elements -> pending.addAll(elements);
        case Map<?, ?> map -> {
          pending.addAll(map.keySet());
          pending.addAll(map.values());
        }
        case Object[] array -> pending.addAll(Arrays.asList(array));
        case Optional<?> optional -> optional.ifPresent(pending::add);
        case scala.collection.IterableOnce<?> elements ->
            CollectionConverters.asJava(elements.iterator()).forEachRemaining(pending::add);
        case scala.Tuple2<?, ?> entry -> Collections.addAll(pending, entry._1(), entry._2());
        case Object value -> {
          Class<?> type = value instanceof Enum<?> it ? it.getDeclaringClass() : value.getClass();
          if (!ClassLayout.isOfPlatform(type) && visited.add(value)) {
            ClassLayout layout = open.schema().declaredLayoutOf(type);
            if (layout == null) {
              found.add(type);
              layout = open.schema().undeclaredLayoutOf(type, open.mapper());
            }
            for (ClassLayout.Part part : layout.parts()) {
              pending.add(part.valueIn(value));
            }
          }
        }
      }
    }
    return found;
  }
}
