package io.pekkoraft.internal.core.common.digest;

import static io.pekkoraft.internal.core.common.util.ScalarHash.combine;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Digests the order of the lists and FIFO queues in those fields of a state that could also hold an
 * unordered collection, such as a field of type {@code Queue} or {@code Collection}.
 *
 * <p>This order cannot be part of the state's digest. A {@code HashSet} in such a field is read
 * from a snapshot as a list, so equal states may hold a set on one peer, and lists in different
 * orders on two others. The lists that were read from a snapshot are therefore left out.
 *
 * <p>Peers then leave out different lists, depending on when they loaded a snapshot. The remaining
 * lists are divided into buckets by their content, and two peers compare the order of each bucket
 * that has the same content on both.
 */
final class ListOrders {
  static final int BUCKETS = 32;

  /** The lists that were read from a snapshot and are still in use. Guarded by itself. */
  private static final Set<Identity> RESTORED = new LinkedHashSet<>();

  private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

  private final boolean isRestoring;
  private final long[] contents = new long[BUCKETS];
  private final long[] orders = new long[BUCKETS];

  /**
   * Creates an instance for one state.
   *
   * @param isRestoring true if the state has just been read from a snapshot
   */
  ListOrders(boolean isRestoring) {
    this.isRestoring = isRestoring;
  }

  /** Adds a list, with the digests of its elements without and with their order. */
  void add(Object list, long content, long order) {
    synchronized (RESTORED) {
      for (var unused = COLLECTED.poll(); unused != null; unused = COLLECTED.poll()) {
        RESTORED.remove(unused);
      }
      if (isRestoring) {
        RESTORED.add(new Identity(list, COLLECTED));
      } else if (!RESTORED.contains(new Identity(list, null))) {
        var bucket = Math.floorMod(content, BUCKETS);
        contents[bucket] += combine(bucket, content);
        orders[bucket] += combine(content, order);
      }
    }
  }

  /** Maps the digest of each bucket's content to the digest of its order. */
  Map<Long, Long> digests() {
    var digests = new TreeMap<Long, Long>();
    for (var bucket = 0; bucket < BUCKETS; bucket++) {
      if (contents[bucket] != 0) {
        digests.put(contents[bucket], orders[bucket]);
      }
    }
    return digests;
  }

  /** A weak key that compares by identity, unlike those of {@code WeakHashMap}. */
  private static final class Identity extends WeakReference<Object> {
    private final int hash;

    Identity(Object list, @Nullable ReferenceQueue<Object> queue) {
      super(list, queue);
      this.hash = System.identityHashCode(list);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return this == other
          || (other instanceof Identity it && !refersTo(null) && it.refersTo(get()));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
