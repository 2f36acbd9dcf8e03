package io.pekkoraft.internal.core.common.jackson;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds actor references in an application's value, whatever its serializer. The search enters
 * records, Java collections, arrays, {@code Optional} and {@code StatusReply}. The fields of other
 * classes are skipped, because only their serializer knows which of them are sent.
 */
@NullMarked
public final class ActorRefSearch {
  /** The components of a record that may lead to a reference. Empty for any other class. */
  private static final ClassValue<List<Field>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          return !type.isRecord()
              ? List.of()
              : Arrays.stream(type.getDeclaredFields())
                  .filter(it -> !Modifier.isStatic(it.getModifiers()) && mayHoldRef(it.getType()))
                  .filter(Field::trySetAccessible)
                  .toList();
        }
      };

  private ActorRefSearch() {}

  public static boolean findsIn(@Nullable Object value) {
    if (value == null || isLeaf(value)) {
      return isRef(value);
    }
    var seen = Collections.newSetFromMap(new IdentityHashMap<>());
    var open = new ArrayDeque<>(List.of(value));
    while (!open.isEmpty()) {
      var next = open.pop();
      if (isRef(next)) {
        return true;
      }
      // Records are immutable, so a cycle passes through another container.
      if (next instanceof Record || seen.add(next)) {
        addParts(next, open);
      }
    }
    return false;
  }

  private static void addParts(Object value, Deque<Object> open) {
    switch (value) {
      case Record _ -> COMPONENTS.get(value.getClass()).forEach(it -> add(read(it, value), open));
      case Collection<?> items -> items.forEach(it -> add(it, open));
      case Object[] items -> Arrays.stream(items).forEach(it -> add(it, open));
      case Map<?, ?> map ->
          map.forEach((key, item) -> {
            add(key, open);
            add(item, open);
          });
      case Optional<?> optional -> add(optional.orElse(null), open);
      case StatusReply<?> reply when reply.isSuccess() -> add(reply.getValue(), open);
      default -> {}
    }
  }

  private static void add(@Nullable Object part, Deque<Object> open) {
    if (part != null && (!isLeaf(part) || isRef(part))) {
      open.push(part);
    }
  }

  private static boolean isLeaf(Object value) {
    return switch (value) {
      case Record _ -> COMPONENTS.get(value.getClass()).isEmpty();
      case Collection<?> _, Object[] _, Map<?, ?> _, Optional<?> _, StatusReply<?> _ -> false;
      default -> true;
    };
  }

  private static boolean isRef(@Nullable Object value) {
    return value instanceof ActorRef<?> || value instanceof org.apache.pekko.actor.ActorRef;
  }

  private static boolean mayHoldRef(Class<?> type) {
    return type.isArray()
        ? mayHoldRef(type.getComponentType())
        : !type.isPrimitive() && !type.isEnum() && type != String.class;
  }

  private static @Nullable Object read(Field component, Object record) {
    try {
      return component.get(record);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
