package io.pekkoraft.internal.core.common.digest;

import java.util.Map;

/**
 * The digest of a state, and a description of the classes from which the digest was computed. Two
 * releases of an application may represent the same state differently, for example because one has
 * an additional field. Different digests therefore prove that states differ only if the
 * fingerprints are {@linkplain #isComparableWith comparable}.
 *
 * @param shapes maps the hash of a class name to the hash of that class's declaration. At most
 *     {@link #MAX_SHAPES} entries
 * @param orders the order of those lists whose order {@code digest} omits; see {@link ListOrders}
 */
public record StateFingerprint(long digest, Map<Long, Long> shapes, Map<Long, Long> orders) {
  static final int MAX_SHAPES = 64;

  public StateFingerprint {
    if (shapes.size() > MAX_SHAPES) {
      throw new IllegalArgumentException("A fingerprint has too many shapes: " + shapes.size());
    }
    if (orders.size() > ListOrders.BUCKETS) {
      throw new IllegalArgumentException("A fingerprint has too many orders: " + orders.size());
    }
    shapes = Map.copyOf(shapes);
    orders = Map.copyOf(orders);
  }

  /** Returns a fingerprint without shapes, which is comparable with every other fingerprint. */
  public static StateFingerprint of(long digest) {
    return new StateFingerprint(digest, Map.of(), Map.of());
  }

  /**
   * Returns false if the states may have been computed with different declarations: a class has
   * different shapes, or each state has a class that the other lacks, as after a renaming. The
   * relation is symmetric, but not transitive.
   */
  public boolean isComparableWith(StateFingerprint other) {
    return shapes.entrySet().containsAll(other.shapes.entrySet())
        || other.shapes.entrySet().containsAll(shapes.entrySet());
  }

  /** Returns true if the two states are known to differ. */
  public boolean differsFrom(StateFingerprint other) {
    return !agreesWith(other) && isComparableWith(other);
  }

  /** Returns true if the states have the same content, and no order is known to differ. */
  public boolean agreesWith(StateFingerprint other) {
    return digest == other.digest
        && orders.entrySet().stream()
            .allMatch(
                it -> other.orders.getOrDefault(it.getKey(), it.getValue()).equals(it.getValue()));
  }

  public StateFingerprint withoutOrders() {
    return new StateFingerprint(digest, shapes, Map.of());
  }

  /** Returns a fingerprint that also covers a part of the state with the given digest. */
  public StateFingerprint plus(long otherDigest) {
    return new StateFingerprint(digest + otherDigest, shapes, orders);
  }
}
