package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.Slices;
import java.util.Objects;

/**
 * What a query reads: the entries of one kind and name, within a range of slices. They are ordered
 * by their offsets.
 *
 * @param name the entity type, tag or persistence id; empty for {@link Kind#IDS} and {@link
 *     Kind#ALL_EVENTS}
 * @param maxSlice inclusive
 */
public record Feed(Kind kind, String name, int minSlice, int maxSlice) {
  /** The names are part of requests. */
  public enum Kind {
    EVENTS_BY_TYPE,
    EVENTS_BY_TAG,
    STATES_BY_TYPE,
    STATES_BY_TAG,
    IDS,
    ALL_EVENTS,
    EVENTS_BY_ID
  }

  public Feed {
    Objects.requireNonNull(name, "The entity type, tag or persistence id must not be null");
    if (minSlice < 0 || minSlice > maxSlice || maxSlice >= Slices.COUNT) {
      throw new IllegalArgumentException(
          "Slices must be a range within 0 to 1023, but were "
              + minSlice
              + " to "
              + maxSlice
              + ".");
    }
  }

  /** A feed over all slices. */
  public Feed(Kind kind, String name) {
    this(kind, name, 0, Slices.COUNT - 1);
  }

  public boolean contains(int slice) {
    return minSlice <= slice && slice <= maxSlice;
  }

  /**
   * Whether two feeds are likely to have entries in common. Different tags are taken to have none.
   */
  public boolean mayOverlap(Feed other) {
    var isSameData =
        kind == other.kind
            ? name.equals(other.name)
            : isOfStates() == other.isOfStates() && Namespace.of(name).contains(other.name);
    return isSameData && minSlice <= other.maxSlice && other.minSlice <= maxSlice;
  }

  public boolean hasSlicesOf(Feed other) {
    return minSlice == other.minSlice && maxSlice == other.maxSlice;
  }

  public boolean isOfStates() {
    return kind == Kind.STATES_BY_TYPE || kind == Kind.STATES_BY_TAG;
  }
}
