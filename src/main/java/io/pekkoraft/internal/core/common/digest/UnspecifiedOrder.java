package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.SerializerProvider;
import io.pekkoraft.internal.core.common.digest.Shape.Composite;
import io.pekkoraft.internal.core.common.digest.Shape.Container;
import io.pekkoraft.internal.core.common.digest.Shape.Family;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Finds a Java set or map whose order may differ between JVMs, such as that of {@code Set.of}.
 * Jackson reads it into a collection that keeps the order in which it was written, so the copy
 * looks ordered although its order is an accident. See {@link IterationOrder}.
 */
public final class UnspecifiedOrder {
  private final SerializerProvider serializers;
  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

  private UnspecifiedOrder(SerializerProvider serializers) {
    this.serializers = serializers;
  }

  /**
   * Returns the path of the first such collection with several elements, such as {@code
   * Expire.ids}.
   *
   * @param serializer the serializer of {@code value}
   * @return empty if there is none, or if the serializer does not use Jackson
   */
  public static Optional<String> findIn(Object value, Serializer serializer) {
    return JacksonSerializers.mapperOf(serializer)
        .map(mapper -> new UnspecifiedOrder(mapper.getSerializerProviderInstance()))
        .flatMap(search -> search.find(value, value.getClass().getSimpleName()));
  }

  private Optional<String> find(@Nullable Object value, String path) {
    if (value == null || !visited.add(value)) {
      return Optional.empty();
    }
    var shape = Shape.of(value, serializers);
    if (shape instanceof Composite composite) {
      return composite.parts().stream()
          .flatMap(part -> find(part.value(), path + part.path()).stream())
          .findFirst();
    }
    if (!(shape instanceof Container container)) {
      return Optional.empty();
    }
    var isOfJava =
        container.family() == Family.JAVA_COLLECTION || container.family() == Family.JAVA_MAP;
    if (isOfJava && !container.isOrdered() && container.elements().size() > 1) {
      return Optional.of(path);
    }
    return container.elements().stream()
        .map(element -> container.isMap() ? ((Map.Entry<?, ?>) element).getValue() : element)
        .flatMap(element -> find(element, path + "[]").stream())
        .findFirst();
  }
}
