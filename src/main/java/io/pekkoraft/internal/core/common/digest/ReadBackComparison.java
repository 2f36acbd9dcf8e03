package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.SerializerProvider;
import io.pekkoraft.internal.core.common.digest.ValueShape.Composite;
import io.pekkoraft.internal.core.common.digest.ValueShape.Container;
import io.pekkoraft.internal.core.common.digest.ValueShape.Opaque;
import io.pekkoraft.internal.core.common.digest.ValueShape.Scalar;
import io.pekkoraft.internal.core.common.jackson.TimeZones;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Compares a value with the copy that Jackson has read back from its serialized form, to detect
 * values that serialization silently changes. For example, a Scala {@code Map[Long, Int]} is read
 * back with keys of type {@code String}. {@link RoundTrip} uses this comparison for the states and
 * other values of the application, and views (read models in the event store) use it for their
 * rows.
 *
 * <p>{@code equals} is not suitable, because many classes do not override it, and because it
 * ignores the order of sets and maps. This comparison instead follows the properties that Jackson
 * writes. An object with a custom serializer is compared with {@code equals}, or skipped if its
 * class does not override {@code equals}. A difference is reported only if it is definite.
 *
 * <p>The description of a difference contains the names of classes and properties, but no values,
 * because it is written to the log.
 */
public final class ReadBackComparison {
  private static final String NESTED_OPTIONAL =
      " is an Optional of an Optional, whose two empty values are both stored as null, so replace"
          + " it with a sealed type";

  private static final ClassValue<Boolean> HAS_EQUALS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          try {
            // Never use URL.equals, because it performs a DNS lookup.
            return type != URL.class
                && type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
          } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
          }
        }
      };

  /**
   * Determines whether a class is a singleton, whose instances an application compares by identity.
   * This applies to Scala and Kotlin objects, to the usual form of a Java singleton with an {@code
   * INSTANCE} field, and to the simple cases of a Scala 3 enum, which share one class.
   */
  private static final ClassValue<Boolean> IS_SINGLETON =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          var hasNoOtherInstance =
              Stream.of(type.getDeclaredConstructors())
                  .allMatch(
                      it -> Modifier.isPrivate(it.getModifiers()) && it.getParameterCount() == 0);
          return holdsItself(type, "MODULE$")
              || holdsItself(type, "INSTANCE") && hasNoOtherInstance
              || Stream.of(type.getInterfaces())
                  .anyMatch(it -> it.getName().equals("scala.runtime.EnumValue"));
        }
      };

  private final SerializerProvider serializers;

  /**
   * The objects that may be part of a cycle and whose comparison has already started. They are not
   * compared again, which prevents infinite recursion.
   */
  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

  private final Purpose purpose;

  /**
   * True if the value uses the library's serializer for the marker interface {@code
   * CborSerializable}, and false if it uses a Jackson serializer that the application has bound
   * itself.
   */
  private final boolean isOfMarker;

  /**
   * The purpose of a comparison, which determines how strict it is. {@code REPORT} is the
   * strictest, and is used by {@link #difference(Serializer, Object, Object)}. {@code STATE}
   * decides whether the state of a state machine is rejected, {@code ROW} does the same for a row
   * of a view, and {@code VALUE} for a request or a value of the journal. {@link
   * #differenceOfState} and {@link #differenceOfRow} describe which differences these two tolerate.
   *
   * <p>If a state or a row uses the application's own binding to a Jackson serializer instead of
   * {@code CborSerializable}, {@code STATE} and {@code ROW} tolerate differences in collections
   * that version 0.3.0 of this library accepted, so that an upgrade does not break a working
   * application.
   */
  private enum Purpose {
    REPORT,
    STATE,
    ROW,
    VALUE,

    /** Like {@code VALUE}, but see {@link #differenceOfTimer}. */
    TIMER
  }

  private ReadBackComparison(SerializerProvider serializers, Purpose purpose, boolean isOfMarker) {
    this.serializers = serializers;
    this.purpose = purpose;
    this.isOfMarker = isOfMarker;
  }

  /**
   * Describes the first difference between a value and its deserialized copy, such as {@code
   * Bill.lines[] changes from Discounted to Line}.
   *
   * @param serializer the serializer of {@code written}
   * @return the description, or empty if no difference was found or the serializer does not use
   *     Jackson
   */
  public static Optional<String> difference(
      Serializer serializer, Object written, @Nullable Object read) {
    return difference(serializer, written, read, Purpose.REPORT);
  }

  /**
   * Like {@link #difference(Serializer, Object, Object)}, but more lenient if the application has
   * bound the state to a Jackson serializer itself instead of using {@code CborSerializable}. In
   * that case, the order of elements is compared only for sequences and for linked or sorted sets
   * and maps, as in version 0.3.0 of this library.
   */
  static Optional<String> differenceOfState(
      Serializer serializer, Object written, @Nullable Object read) {
    return difference(serializer, written, read, Purpose.STATE);
  }

  /**
   * Like {@link #difference(Serializer, Object, Object)}, but for a row of a view. An {@code
   * EnumSet} or {@code EnumMap} may be read back as an ordinary collection. If the row uses the
   * application's own binding to a Jackson serializer instead of {@code CborSerializable}, sets and
   * maps are compared only by their elements, and not by their order. A {@link Date} or a {@code
   * java.time} value may then also be read back as another value of the same class, because
   * {@code @JsonFormat} can make the serializer round it or convert it to another time zone.
   */
  public static Optional<String> differenceOfRow(
      Serializer serializer, Object written, @Nullable Object read) {
    return difference(serializer, written, read, Purpose.ROW);
  }

  /**
   * Like {@link #difference(Serializer, Object, Object)}, but an {@code EnumSet} or {@code EnumMap}
   * may be read back as an ordinary collection, which is equal and has the same order.
   */
  static Optional<String> differenceOfValue(
      Serializer serializer, Object written, @Nullable Object read) {
    return difference(serializer, written, read, Purpose.VALUE);
  }

  /**
   * Like {@link #differenceOfValue}, but ignores the order of sets and maps. Every peer must get
   * the same result, although a set from the state may be ordered only on a peer that loaded a
   * snapshot.
   */
  static Optional<String> differenceOfTimer(
      Serializer serializer, Object written, @Nullable Object read) {
    return difference(serializer, written, read, Purpose.TIMER);
  }

  private static Optional<String> difference(
      Serializer serializer, Object written, @Nullable Object read, Purpose purpose) {
    var jackson = JacksonSerializers.mapperOf(serializer);
    if (jackson.isEmpty()) {
      return Optional.empty();
    }
    var comparison =
        new ReadBackComparison(
            jackson.get().getSerializerProviderInstance(),
            purpose,
            serializer instanceof CborValueSerializer);
    return at(typeOf(written), comparison.compare(written, read));
  }

  private Optional<String> compare(@Nullable Object written, @Nullable Object read) {
    if (written == null || read == null) {
      return written == read ? Optional.empty() : otherType(written, read);
    }
    if (isIgnoredTime(written) && written.getClass() == read.getClass()) {
      return Optional.empty();
    }
    var shape = ValueShape.of(written, serializers);
    if (shape instanceof Scalar) {
      // Compare the classes of numbers explicitly, because the equals methods of Scala's BigInt and
      // BigDecimal accept numbers of other types.
      var isOtherNumber = written instanceof Number && written.getClass() != read.getClass();
      return isOtherNumber
          ? otherType(written, read)
          : compareWithEquals(normalized(written), normalized(read));
    }
    var copy = ValueShape.of(read, serializers);
    if (shape instanceof Container container) {
      return copy instanceof Container other && container.family() == other.family()
          ? compareContainers(written, container, read, other)
          : otherType(written, read);
    }
    if (IS_SINGLETON.get(written.getClass()) && !written.equals(read)) {
      return written.getClass() == read.getClass()
          ? Optional.of(" changes from the singleton " + typeOf(written) + " to another instance")
          : otherType(written, read);
    }
    if (shape instanceof Composite composite) {
      if (!(copy instanceof Composite other) || !composite.type().equals(other.type())) {
        return otherType(written, read);
      }
      if (written instanceof Optional<?> optional
          && optional.isEmpty()
          && read.equals(Optional.of(Optional.empty()))) {
        return Optional.of(NESTED_OPTIONAL);
      }
      var isVisited = composite.mayFormCycle() && !visited.add(written);
      return isVisited ? Optional.empty() : compareParts(composite, other);
    }
    if (written instanceof Record
        && written.getClass() == read.getClass()
        && !written.equals(read)) {
      // The equals method of a record compares arrays by identity.
      var difference =
          compareParts(ValueShape.ofComponents(written), ValueShape.ofComponents(read));
      return difference.map(_ -> " changes to another " + typeOf(read));
    }
    if (HAS_EQUALS.get(written.getClass())) {
      return compareWithEquals(written, read);
    }
    return copy instanceof Scalar || copy instanceof Container
        ? otherType(written, read)
        : Optional.empty();
  }

  /**
   * Equates the zone "UTC" with its offset, because a format cannot tell the two apart. A state
   * must keep even this difference, because the peers compare their states.
   */
  private Object normalized(Object value) {
    return purpose != Purpose.STATE && purpose != Purpose.REPORT
        ? TimeZones.normalized(value)
        : value;
  }

  private boolean isIgnoredTime(Object value) {
    return purpose == Purpose.ROW
        && !isOfMarker
        && (value.getClass().getPackageName().equals("java.time") || value instanceof Date);
  }

  private Optional<String> compareContainers(
      Object written, Container original, Object read, Container copy) {
    if (purpose == Purpose.TIMER) {
      return lostBehavior(written, read)
          .or(() -> compareElements(original, copy, written instanceof List))
          .or(() -> lostSet(written, read))
          .or(() -> compareAddedFields(written, read));
    }
    if (isOfMarker || purpose == Purpose.REPORT) {
      return lostBehavior(written, read)
          .or(() -> compareElements(original, copy, original.isOrdered()))
          .or(() -> lostOrder(written, original, read, copy))
          .or(() -> lostEnumCollection(written, read))
          .or(() -> lostSet(written, read))
          .or(() -> compareAddedFields(written, read));
    }
    var comparesOrder = original.isOrdered() && IterationOrder.isSequence(written);
    if (purpose == Purpose.ROW) {
      return compareElements(original, copy, comparesOrder);
    }
    return lostBehavior(written, read)
        .or(() ->
            compareElements(
                original, copy, comparesOrder || IterationOrder.isLinkedOrSorted(written)));
  }

  /**
   * Reports a set or a priority queue that is read back as a list, as in a field of type {@code
   * Collection} or {@code Queue}.
   */
  private Optional<String> lostSet(Object written, Object read) {
    var isLost =
        written instanceof Set && !(read instanceof Set)
            || written instanceof PriorityQueue && !(read instanceof PriorityQueue);
    return isOfMarker && isLost ? otherType(written, read) : Optional.empty();
  }

  /** Compares the fields that a subclass adds to a JDK collection, which Jackson does not write. */
  private Optional<String> compareAddedFields(Object written, Object read) {
    if (!isOfMarker
        || isOfJdk(written)
        || !(ValueShape.ofAddedFields(written) instanceof Composite added)) {
      return Optional.empty();
    }
    return written.getClass() == read.getClass()
            && ValueShape.ofAddedFields(read) instanceof Composite copy
        ? compareParts(added, copy)
        : otherType(written, read);
  }

  /**
   * Reports an {@code EnumSet} or {@code EnumMap} that is read back as an ordinary collection,
   * because a command handler can observe that change. For example, {@code EnumSet.copyOf} accepts
   * an empty {@code EnumSet} but throws for any other empty set, so the handler would fail only on
   * a peer that has loaded its state from a snapshot.
   *
   * <p>The check applies only to values that use the serializer for {@code CborSerializable}. It
   * does not apply to a row of a view, because all readers of a row see the same stored copy.
   */
  private Optional<String> lostEnumCollection(Object written, Object read) {
    if (!isOfMarker || purpose == Purpose.ROW || purpose == Purpose.VALUE) {
      return Optional.empty();
    }
    return Stream.<Class<?>>of(EnumSet.class, EnumMap.class)
        .filter(type -> type.isInstance(written) && !type.isInstance(read))
        .map(Class::getSimpleName)
        .map(name ->
            " changes from "
                + name
                + " to "
                + typeOf(read)
                + ", so declare it as "
                + name
                + " or copy it into an ordinary collection")
        .findFirst();
  }

  private static Optional<String> compareWithEquals(Object written, Object read) {
    if (written.equals(read)) {
      return Optional.empty();
    }
    return written.getClass() == read.getClass()
        ? Optional.of(" changes to another " + typeOf(read))
        : otherType(written, read);
  }

  /**
   * Reports a collection whose copy has lost its comparator or its default value. Such a difference
   * is not visible in the current elements, but can change the results of later commands.
   */
  private static Optional<String> lostBehavior(Object written, Object read) {
    if (ValueShape.hasComparator(written) && !ValueShape.hasComparator(read)) {
      return Optional.of(" loses its comparator");
    }
    return ValueShape.hasDefault(written) && !ValueShape.hasDefault(read)
        ? Optional.of(" loses its default value")
        : Optional.empty();
  }

  /**
   * Reports a copy whose class does not preserve the order of the original collection, even if its
   * current elements happen to be in the right order. Without this check, the result of the
   * comparison would depend on the hash codes of the elements.
   *
   * <p>A JDK collection with fewer than two elements always passes, because the class of its copy
   * does not affect the order of later elements. A command handler must not modify the state, so it
   * moves the elements to a new collection of its own choice before it adds one.
   *
   * <p>In contrast, adding to a persistent collection, such as a Scala {@code Set}, returns a new
   * collection of the same kind. The class of the deserialized copy then determines the position of
   * all later elements. If the original is ordered or sorted, such a copy must therefore be so too,
   * whatever its size.
   */
  private static Optional<String> lostOrder(
      Object written, Container original, Object read, Container copy) {
    var placesLaterElements = !isOfJdk(written) && !isOfJdk(read);
    var isLost =
        original.isOrdered()
                && !copy.isOrdered()
                && (placesLaterElements || original.elements().size() > 1)
            || placesLaterElements && ValueShape.isSorted(written) && !ValueShape.isSorted(read);
    return isLost
        ? otherType(written, read).map(change -> change + ", which does not keep its order")
        : Optional.empty();
  }

  private static boolean holdsItself(Class<?> type, String staticField) {
    return Stream.of(type.getDeclaredFields())
        .filter(field -> Modifier.isStatic(field.getModifiers()) && field.getType() == type)
        .anyMatch(field -> field.getName().equals(staticField));
  }

  private static boolean isOfJdk(Object value) {
    return value.getClass().getName().startsWith("java.");
  }

  private Optional<String> compareParts(Composite written, Composite read) {
    var copies = read.parts().iterator();
    for (var part : written.parts()) {
      var difference = compare(part.value(), copies.next().value());
      if (difference.isPresent()) {
        return at(part.path(), difference);
      }
    }
    return Optional.empty();
  }

  private Optional<String> compareElements(Container written, Container read, boolean inOrder) {
    int size = written.elements().size();
    if (size != read.elements().size()) {
      return at(
          keysOf(written),
          Optional.of(" changes its size from " + size + " to " + read.elements().size()));
    }
    return inOrder ? compareInOrder(written, read) : compareInAnyOrder(written, read);
  }

  private Optional<String> compareInOrder(Container written, Container read) {
    var copies = read.elements().iterator();
    for (var element : written.elements()) {
      var copy = copies.next();
      var difference = compareElement(written, element, copy);
      if (difference.isPresent()) {
        var key = keyOf(written, element);
        var hasMoved =
            key != null
                && !key.equals(keyOf(read, copy))
                && read.elements().stream().anyMatch(other -> key.equals(keyOf(read, other)));
        return hasMoved ? Optional.of(keysOf(written) + " changes its order") : difference;
      }
    }
    return Optional.empty();
  }

  private Optional<String> compareInAnyOrder(Container written, Container read) {
    var copies = new LinkedHashMap<@Nullable Object, @Nullable Object>();
    var otherCopies = new ArrayList<@Nullable Object>();
    for (var copy : read.elements()) {
      if (copies.containsKey(keyOf(read, copy))) {
        otherCopies.add(copy);
      } else {
        copies.put(keyOf(read, copy), copy);
      }
    }
    var unmatched = new ArrayList<@Nullable Object>();
    for (var element : written.elements()) {
      var key = keyOf(written, element);
      if (copies.containsKey(key)) {
        var difference = compareElement(written, element, copies.remove(key));
        if (difference.isPresent()) {
          return difference;
        }
      } else {
        unmatched.add(element);
      }
    }
    otherCopies.addAll(copies.values());
    return matchByContent(written, unmatched, otherCopies);
  }

  /**
   * Pairs the remaining elements with the remaining copies by comparing their content. These are
   * the elements for which {@code equals} found no copy. Such an element may still be unchanged,
   * for example if its class does not override {@code equals}. Returns a description of the first
   * element that has no match.
   */
  private Optional<String> matchByContent(
      Container container, List<@Nullable Object> elements, List<@Nullable Object> copies) {
    var byHash = new LinkedHashMap<Long, List<@Nullable Object>>();
    for (var copy : copies) {
      byHash.computeIfAbsent(hashOfElement(container, copy), hash -> new LinkedList<>()).add(copy);
    }
    for (var element : elements) {
      var candidates = byHash.getOrDefault(hashOfElement(container, element), List.of()).iterator();
      var isFound = false;
      while (!isFound && candidates.hasNext()) {
        isFound = compareElement(container, element, candidates.next()).isEmpty();
      }
      if (!isFound) {
        var type = typeOf(keyOf(container, element));
        return Optional.of(keysOf(container) + " loses an element of the type " + type);
      }
      candidates.remove();
    }
    return Optional.empty();
  }

  private Optional<String> compareElement(
      Container container, @Nullable Object written, @Nullable Object read) {
    var ofKey = compare(keyOf(container, written), keyOf(container, read));
    return at(keysOf(container) + "[]", ofKey)
        .or(() -> at("[]", compare(valueOf(container, written), valueOf(container, read))));
  }

  /**
   * Returns a hash of a value's content that is normally equal for two values between which this
   * class finds no difference. The hash ignores the order of elements in all containers.
   */
  private long hashOf(@Nullable Object value) {
    if (value != null && isIgnoredTime(value)) {
      return 0;
    }
    var shape = value == null ? new Scalar() : ValueShape.of(value, serializers);
    var hash = 0L;
    if (shape instanceof Container container) {
      for (var element : container.elements()) {
        hash += hashOfElement(container, element);
      }
    } else if (shape instanceof Composite composite && !composite.mayFormCycle()) {
      for (var part : composite.parts()) {
        hash = 31 * hash + hashOf(part.value());
      }
    } else if (shape instanceof Scalar
        || shape instanceof Opaque
            && !(value instanceof Record)
            && HAS_EQUALS.get(value.getClass())) {
      hash = value == null ? 0 : normalized(value).hashCode();
    }
    return DigestGenerator.mix(hash);
  }

  private long hashOfElement(Container container, @Nullable Object element) {
    return DigestGenerator.mix(
        31 * hashOf(keyOf(container, element)) + hashOf(valueOf(container, element)));
  }

  /**
   * Returns the key of the entry {@code element} if the container is a map, and otherwise the
   * element itself.
   */
  private static @Nullable Object keyOf(Container container, @Nullable Object element) {
    return container.isMap() ? ((Map.Entry<?, ?>) element).getKey() : element;
  }

  private static @Nullable Object valueOf(Container container, @Nullable Object element) {
    return container.isMap() ? ((Map.Entry<?, ?>) element).getValue() : null;
  }

  private static String keysOf(Container container) {
    return container.isMap() ? ".keySet()" : "";
  }

  private static Optional<String> otherType(@Nullable Object written, @Nullable Object read) {
    // Java's Map.of is read into a field of type Object as Scala's class of the same simple name.
    return written != null && read != null && typeOf(written).equals(typeOf(read))
        ? Optional.of(
            " changes from " + written.getClass().getName() + " to " + read.getClass().getName())
        : Optional.of(" changes from " + typeOf(written) + " to " + typeOf(read));
  }

  private static String typeOf(@Nullable Object value) {
    if (value == null) {
      return "null";
    }
    var type = value.getClass();
    return type.isAnonymousClass() ? type.getName() : type.getSimpleName();
  }

  private static Optional<String> at(String path, Optional<String> difference) {
    return difference.map(rest -> path + rest);
  }
}
