package io.pekkoraft.internal.core.common.digest;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Spliterator;
import java.util.regex.Pattern;

/**
 * Decides whether an application may rely on the order in which a collection returns its elements.
 * {@link ReadBackComparison} uses this decision when it checks that serialization preserves an
 * order.
 *
 * <p>For example, a command handler that gives a seat to the first customer in a {@code
 * LinkedHashSet} needs the order to survive a snapshot. The order of a {@code HashSet} or of {@code
 * Set.of} may change without harm.
 *
 * <p>Libraries and JVM languages have too many ordered collections to list, and most of them do not
 * declare that they are ordered. Every collection is therefore treated as ordered unless its order
 * is known to be unspecified. If this rule is wrong for an unknown class, the developer sees an
 * error, which is better than replicas that silently differ.
 */
final class IterationOrder {
  /**
   * Matches the names of further classes whose iteration order is unspecified, besides those with
   * "Hash" or "Priority", but not "Linked", in their names. A matching collection still counts as
   * ordered if it declares an order, for example through its spliterator. The wrappers from {@code
   * java.util.Collections} match, so their spliterator decides.
   */
  private static final Pattern UNSPECIFIED =
      Pattern.compile(
          "java\\.util\\.(Collections|ImmutableCollections|AbstractMap)\\$.*"
              + "|org\\.pcollections\\.MapP(Set|Bag)"
              + "|scala\\.collection\\.(\\w+\\.)?"
              + "(Set|Map|MapOps|TrieMap|IntMap|LongMap|AnyRefMap)(\\$.*)?"
              + "|kotlin\\.collections\\.Empty(Set|Map)");

  private static final ClassValue<Boolean> IS_UNSPECIFIED =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          var name = type.getName().substring(type.getName().lastIndexOf('.') + 1);
          if (name.contains("Linked") || type.getSuperclass() == null) {
            return false;
          }
          return name.contains("Hash")
              || name.contains("Priority")
              || UNSPECIFIED.matcher(type.getName()).matches()
              || get(type.getSuperclass());
        }
      };

  private IterationOrder() {}

  /**
   * Returns true if the container is treated as ordered, which means that the application is
   * assumed to rely on its iteration order.
   *
   * @param container a Java or Scala collection or map
   */
  static boolean isSpecified(Object container) {
    return !IS_UNSPECIFIED.get(container.getClass()) || declaresOrder(container);
  }

  /** Whether the container is an array, a list or a queue. */
  static boolean isSequence(Object container) {
    return container instanceof Object[]
        || container instanceof List
        || container instanceof Queue
        || container instanceof scala.collection.Seq;
  }

  /**
   * Returns true if the container is a sorted set or map, or one of the linked sets and maps that
   * version 0.3.0 of this library recognized. That version checked the order of these sets and
   * maps, but not of any others. {@link ReadBackComparison#differenceOfState} keeps that behavior
   * if the application has configured a Jackson serializer for its state instead of this library's
   * CBOR serializer. A stricter check could break a working application when it upgrades the
   * library.
   */
  static boolean isLinkedOrSorted(Object container) {
    return ValueShape.isSorted(container)
        || container instanceof LinkedHashSet
        || container instanceof LinkedHashMap
        || container instanceof scala.collection.SeqMap
        || container instanceof scala.collection.immutable.ListSet
        || container instanceof scala.collection.mutable.LinkedHashSet;
  }

  private static boolean declaresOrder(Object container) {
    var elements = container instanceof Map<?, ?> map ? map.keySet() : container;
    return elements instanceof Collection<?> collection
        ? collection.spliterator().hasCharacteristics(Spliterator.ORDERED)
        : container instanceof scala.collection.SortedOps;
  }
}
