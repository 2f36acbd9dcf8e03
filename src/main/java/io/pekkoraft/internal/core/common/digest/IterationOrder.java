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
 *
 * <p>A handler that gives a seat to the first customer of a {@code LinkedHashSet} needs that order
 * to survive a snapshot. The order of a {@code HashSet} or of {@code Set.of} may change without
 * harm. Libraries and languages have many more ordered collections than a list could name, and most
 * of them do not declare their order. So every collection counts as ordered unless it is known to
 * leave its order unspecified. If this rule is wrong for an unknown class, the developer gets an
 * error, instead of replicas that silently differ.
 */
final class IterationOrder {
  /**
   * The classes whose order is unspecified, although their names do not say "Hash". The wrappers of
   * {@code Collections} are ordered only if the spliterator of the wrapped collection says so.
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
   * @param container a collection or a map of Java or Scala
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

  /** Whether the container is one of the sets and maps whose order version 0.3.0 checked. */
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
