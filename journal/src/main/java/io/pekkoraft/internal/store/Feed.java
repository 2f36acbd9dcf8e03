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
 * Identifies a <em>feed</em>: the sequence of entries that a query reads, in the order of their
 * offsets. An entry is an event, the latest change of a durable state, or a persistence id,
 * depending on the {@link Kind}. An offset is the position of a write in the order of all writes to
 * the event store (see {@link Offsets}).
 *
 * <p>A feed is limited to a range of Pekko's 1024 slices. For example, {@code
 * eventsBySlices("Cart", 0, 511, offset)} reads the feed with the kind {@code EVENTS_BY_TYPE}, the
 * name {@code Cart} and the slices 0 to 511. Projections also use feeds to record what each of
 * their instances reads.
 *
 * @param name the entity type, tag or persistence id, qualified with its {@link Namespace}. For
 *     {@link Kind#IDS} and {@link Kind#ALL_EVENTS}, the name is empty apart from the namespace
 * @param maxSlice the last slice of the range, inclusive
 */
public record Feed(Kind kind, String name, int minSlice, int maxSlice) {
  /**
   * The kind of entries that a feed contains, and how they are selected. The names of the constants
   * are sent in requests between nodes, so they must not be changed.
   */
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

  /** Creates a feed that covers all slices. */
  public Feed(Kind kind, String name) {
    this(kind, name, 0, Slices.COUNT - 1);
  }

  public boolean contains(int slice) {
    return minSlice <= slice && slice <= maxSlice;
  }

  /**
   * Returns true if this feed and {@code other} are likely to have entries in common. Their slice
   * ranges must overlap. Feeds of the same kind must also have the same name, so two different tags
   * are assumed not to overlap, although an event can have both. Feeds of different kinds may
   * overlap if they are in the same namespace, and either both or neither of them contain durable
   * states.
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

  /**
   * Returns true if this feed belongs to a query by slices, such as {@code eventsBySlices}. The
   * instances of a projection divide the slices of such a feed among themselves.
   */
  public boolean isBySlices() {
    return kind == Kind.EVENTS_BY_TYPE || kind == Kind.STATES_BY_TYPE;
  }

  /** Returns the feed that has the same kind and name as this feed, but covers all slices. */
  public Feed inAllSlices() {
    return new Feed(kind, name);
  }

  /**
   * Returns this feed, narrowed to the slices that {@code other} also covers. The result is empty
   * if the two feeds differ in kind or name, or have no slice in common.
   */
  public Optional<Feed> within(Feed other) {
    var min = Math.max(minSlice, other.minSlice);
    var max = Math.min(maxSlice, other.maxSlice);
    return kind == other.kind && name.equals(other.name) && min <= max
        ? Optional.of(new Feed(kind, name, min, max))
        : Optional.empty();
  }

  /**
   * Returns the parts of this feed's slice range that no feed in {@code others} covers, in
   * ascending order. Feeds with a different kind or name are ignored.
   */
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

  /**
   * Returns the parts of {@code feeds} that no feed in {@code others} covers. If several of {@code
   * feeds} have the same kind and name and share a slice, the result contains that slice only once.
   */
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
   * The position up to which a projection has processed a feed.
   *
   * @param instance the key of the projection instance that reads the feed, or empty if no instance
   *     reads it
   * @param offset the offset up to which all entries have been processed. It is 0 before the first
   *     entry, and empty if the projection has stored another type of offset than Pekko's {@code
   *     Sequence}, which is the type that this store's queries deliver
   */
  public record Position(Feed feed, Optional<String> instance, OptionalLong offset) {
    /**
     * Returns the offset up to which the feed is known to be processed. If the stored offset is not
     * a {@code Sequence}, the result is 0, because an offset that this store did not assign proves
     * no progress.
     */
    public long processedTo() {
      return offset.orElse(0);
    }
  }

  /**
   * The part of a feed that one instance of a projection owns: a range of slices, and the offset up
   * to which those slices have already been processed, for example by their previous owner.
   *
   * @param after the offset up to which all entries of these slices have been processed, even if
   *     the offset that the instance has stored for its own progress is lower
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
