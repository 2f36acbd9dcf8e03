package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.NameRule;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The name of a peer, which is one member of a Raft group. The name is unique within the group. It
 * cannot be changed, because the peer's term, vote and log are stored under this name.
 *
 * @param value the name, which consists of 1 to 64 ASCII letters, digits, dots, dashes or
 *     underscores. It must not be "." or "..", because it is also used as the name of a directory
 */
public record PeerId(String value) implements Comparable<PeerId> {
  private static final NameRule RULE = new NameRule("A peer id", 64);

  public PeerId {
    Objects.requireNonNull(value, "A peer id must not be null.");
    RULE.require(value);
  }

  /**
   * Returns the peer id with the given name.
   *
   * @throws IllegalArgumentException if the name is not valid as a {@link #value}
   */
  public static PeerId of(String value) {
    return new PeerId(value);
  }

  /**
   * Returns an immutable set of peer ids, sorted by name, as in {@code PeerId.setOf("p1", "p2",
   * "p3")}.
   *
   * @throws IllegalArgumentException if a name is not valid as a {@link #value}
   */
  public static SortedSet<PeerId> setOf(String... values) {
    var ids = new TreeSet<PeerId>();
    for (var value : values) {
      ids.add(of(value));
    }
    return Collections.unmodifiableSortedSet(ids);
  }

  /** An immutable copy of {@code ids}, sorted by name. */
  public static SortedSet<PeerId> sorted(Collection<PeerId> ids) {
    return Collections.unmodifiableSortedSet(new TreeSet<>(ids));
  }

  @Override
  public int compareTo(PeerId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
