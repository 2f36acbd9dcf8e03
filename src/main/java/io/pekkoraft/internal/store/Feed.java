package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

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

  /** Whether it is a query by slices, which the instances of a projection divide among them. */
  public boolean isBySlices() {
    return kind == Kind.EVENTS_BY_TYPE || kind == Kind.STATES_BY_TYPE;
  }

  /** The same kind and name, over all slices. */
  public Feed inAllSlices() {
    return new Feed(kind, name);
  }

  /** The slices that it has in common with a feed of the same kind and name. */
  public Optional<Feed> within(Feed other) {
    var min = Math.max(minSlice, other.minSlice);
    var max = Math.min(maxSlice, other.maxSlice);
    return kind == other.kind && name.equals(other.name) && min <= max
        ? Optional.of(new Feed(kind, name, min, max))
        : Optional.empty();
  }

  /** The ranges of its slices that none of the others has, in ascending order. */
  public List<Feed> without(List<Feed> others) {
    var taken =
        others.stream()
            .flatMap(other -> within(other).stream())
            .sorted(Comparator.comparingInt(Feed::minSlice))
            .toList();
    var rest = new ArrayList<Feed>();
    var next = minSlice;
    for (var range : taken) {
      if (next < range.minSlice) {
        rest.add(new Feed(kind, name, next, range.minSlice - 1));
      }
      next = Math.max(next, range.maxSlice + 1);
    }
    if (next <= maxSlice) {
      rest.add(new Feed(kind, name, next, maxSlice));
    }
    return rest;
  }

  /** The ranges of some feeds that none of the others has, each slice once. */
  public static List<Feed> without(List<Feed> feeds, List<Feed> others) {
    var seen = new ArrayList<>(others);
    var rest = new ArrayList<Feed>();
    for (var feed : feeds) {
      rest.addAll(feed.without(seen));
      seen.add(feed);
    }
    return rest;
  }

  public boolean isOfStates() {
    return kind == Kind.STATES_BY_TYPE || kind == Kind.STATES_BY_TAG;
  }

  /**
   * How far a projection has processed a feed.
   *
   * @param instance the key of the instance that reads the feed; empty if none does
   * @param offset up to which all entries are processed: 0 before the first, and empty if the
   *     stored offset is no {@code Sequence}
   */
  public record Position(Feed feed, Optional<String> instance, OptionalLong offset) {
    /** An offset that this store has not given out proves no progress. */
    public long processedTo() {
      return offset.orElse(0);
    }
  }

  /**
   * A range of slices that one instance of a projection owns.
   *
   * @param after all its entries up to this offset are processed, even if the offset of the
   *     instance is lower
   */
  public record Share(Feed feed, long after) {
    public Share atLeast(long offset) {
      return new Share(feed, Math.max(after, offset));
    }

    public List<Share> within(List<Feed> feeds) {
      return Share.ofAll(feed.without(feed.without(feeds)), after);
    }

    public List<Share> without(List<Feed> feeds) {
      return Share.ofAll(feed.without(feeds), after);
    }

    public static List<Share> ofAll(List<Feed> feeds, long after) {
      return feeds.stream().map(feed -> new Share(feed, after)).toList();
    }
  }
}
