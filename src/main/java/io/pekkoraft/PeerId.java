package io.pekkoraft;

import io.pekkoraft.internal.core.common.util.NameRule;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The name of a peer. It is unique in its group and permanent, because the peer's journal is stored
 * under it.
 *
 * @param value 1 to 64 ASCII letters, digits, dots, dashes or underscores; neither "." nor "..",
 *     because it is also the name of a directory
 */
public record PeerId(String value) implements Comparable<PeerId> {
  private static final NameRule RULE = new NameRule("A peer id", 64);

  public PeerId {
    Objects.requireNonNull(value, "A peer id must not be null.");
    RULE.require(value);
  }

  /**
   * The id with this name.
   *
   * @throws IllegalArgumentException if the name breaks the rule for {@link #value}
   */
  public static PeerId of(String value) {
    return new PeerId(value);
  }

  /**
   * Several peer ids, sorted by name: {@code PeerId.setOf("p1", "p2", "p3")}.
   *
   * @throws IllegalArgumentException if a name breaks the rule for {@link #value}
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
