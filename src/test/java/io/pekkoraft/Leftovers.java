package io.pekkoraft;

import java.lang.ref.Reference;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Counts the references to a name in the objects that are reachable from a root, such as an actor
 * system. A test can thus find what a deleted group has left in any table, without listing the
 * tables.
 */
public final class Leftovers {
  private static final Set<String> IGNORED =
      Set.of(
          // The WAL must remember the highest sequence number of each persistence id.
          "EventIndex.byId",
          // These do not grow: the WAL's latest write, and one id for each name of a meter.
          "GroupCommit.currentBatch",
          "MicrometerCollector.originalMeterId");

  private final String name;
  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<Held> queue = new ArrayDeque<>();
  private final SortedMap<String, Integer> counts = new TreeMap<>();

  /** An object, with the last fields outside Pekko and Scala on the way to it. */
  private record Held(Object value, String field) {}

  private Leftovers(String name) {
    this.name = name;
  }

  /** Returns the number of references to strings that contain {@code name}, by field. */
  public static SortedMap<String, Integer> of(Object root, String name)
      throws IllegalAccessException {
    var search = new Leftovers(name);
    search.add(root, "root");
    while (!search.queue.isEmpty()) {
      var next = search.queue.remove();
      try {
        search.visit(next.value(), next.field());
      } catch (ConcurrentModificationException | ArrayIndexOutOfBoundsException _) {
        search.queue.add(next); // Another thread has changed the collection.
      }
    }
    return search.counts;
  }

  private void add(Object value, String field) {
    if (value instanceof String || value instanceof Path) {
      if (value.toString().contains(name)) {
        counts.merge(field, 1, Integer::sum);
      }
    } else if (value != null && visited.add(value)) {
      queue.add(new Held(value, field));
    }
  }

  private void visit(Object value, String field) throws IllegalAccessException {
    var type = value.getClass();
    if (value instanceof Object[] array) {
      Arrays.stream(array).forEach(element -> add(element, field));
    } else if (type.getModule().isNamed()) {
      visitJdkObject(value, field);
    } else if (!(value instanceof Thread || value instanceof Reference)
        && !type.getName().startsWith("ch.qos.logback.")) {
      for (; !type.getModule().isNamed(); type = type.getSuperclass()) {
        for (var own : type.getDeclaredFields()) {
          var label = type.getSimpleName() + "." + own.getName();
          if (!Modifier.isStatic(own.getModifiers())
              && !own.getType().isPrimitive()
              && !IGNORED.contains(label)) {
            own.setAccessible(true);
            add(own.get(value), type.getName().startsWith("io.") ? then(field, label) : field);
          }
        }
      }
      if (type != Object.class && type != Record.class) {
        visitJdkObject(value, field);
      }
    }
  }

  private static String then(String path, String next) {
    var fields = List.of((path + " > " + next).split(" > "));
    return String.join(" > ", fields.subList(Math.max(0, fields.size() - 4), fields.size()));
  }

  /** The fields of the JDK's classes are inaccessible, so the containers are read by their API. */
  private void visitJdkObject(Object value, String field) {
    switch (value) {
      case Map<?, ?> map ->
          map.forEach((key, entry) -> {
            add(key, field);
            add(entry, field);
          });
      case Collection<?> elements -> add(elements.toArray(), field);
      case Optional<?> optional -> add(optional.orElse(null), field);
      case AtomicReference<?> reference -> add(reference.get(), field);
      case CompletableFuture<?> future when future.isDone() && !future.isCompletedExceptionally() ->
          add(future.join(), field);
      default -> {}
    }
  }
}
