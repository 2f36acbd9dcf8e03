package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Rewrites the keys of a store for another number of groups, as {@code backup restore --groups}
 * does. Each key goes to the new group of its slice, and offsets stay as they are, so queries and
 * projections continue.
 *
 * <p>A few keys describe a whole group, such as its last offset. They are set aside in each new
 * group that shares a slice with their old one, until {@link #finish} merges them. So all progress
 * is in the new groups, and the changes of an old group can be applied again after a crash.
 *
 * <p>For example, from two groups to three, the new group 1 has the slices 342 to 682. It gets
 * their keys from both old groups, and ends at the higher of their last offsets.
 */
public record Regrouping(GroupLayout from, GroupLayout to) {

  /** The old groups from which a new group gets keys. */
  public List<Integer> sourcesOf(int group) {
    return from.overlapping(to, group);
  }

  /**
   * Divides the changes of an old group. Apply them in their order; the order between old groups
   * does not matter.
   *
   * @return by the numbers of all new groups that share a slice with {@code source}
   */
  public Map<Integer, Mutations> divide(Mutations changes, int source) {
    var parts = new TreeMap<Integer, Mutations.Builder>();
    to.overlapping(from, source).forEach(group -> parts.put(group, Mutations.builder()));
    changes.forEach(
        (key, value) -> {
          var kept = keptAs(key, source);
          targets(parts, sliceOf(key, value)).forEach(part -> part.put(kept, value));
        },
        key -> {
          var kept = keptAs(key, source);
          targets(parts, sliceOfDeleted(key)).forEach(part -> part.delete(kept));
        });
    // The erasure of a new group counts from this time, which is not after any of the deletions.
    var stamp = changes.stamps().stream().findFirst();
    var divided = new TreeMap<Integer, Mutations>();
    parts.forEach(
        (group, part) -> {
          stamp.filter(it -> part.size() > 0).ifPresent(part::stamp);
          divided.put(group, part.build());
        });
    return divided;
  }

  /**
   * The changes that make a new group ready to serve, once it has all keys. Write them atomically.
   * There are none if that has been done.
   */
  public Mutations finish(StoreView view, int group) {
    return Opening.read(view).merge(this, group);
  }

  private static byte[] keptAs(byte[] key, int source) {
    return isOfGroup(key) ? Opening.setAside(source, key) : key;
  }

  /**
   * @param slice empty for a key that all parts get
   */
  private Collection<Mutations.Builder> targets(
      Map<Integer, Mutations.Builder> parts, OptionalInt slice) {
    if (slice.isEmpty()) {
      return parts.values();
    }
    var part = parts.get(to.numberOfSlice(slice.getAsInt()));
    if (part == null) {
      throw new IllegalArgumentException(
          "A group has a key of slice " + slice.getAsInt() + ", which belongs to another group.");
    }
    return List.of(part);
  }

  private static OptionalInt sliceOf(byte[] key, byte[] value) {
    if (isOfGroup(key)) {
      return OptionalInt.empty();
    }
    return OptionalInt.of(
        isIndexEntry(key) ? Slices.sliceOf(new RecordInput(value).text()) : Keys.sliceOf(key));
  }

  private static OptionalInt sliceOfDeleted(byte[] key) {
    if (isOfGroup(key)) {
      return OptionalInt.empty();
    } else if (!isIndexEntry(key)) {
      return OptionalInt.of(Keys.sliceOf(key));
    }
    // Only the value names the id. An imported offset has no slice, but is unique in its index.
    var offset = Keys.numberOf(key);
    return Offsets.isImported(offset)
        ? OptionalInt.empty()
        : OptionalInt.of(Offsets.sliceOf(offset));
  }

  private static boolean isOfGroup(byte[] key) {
    return switch (key[0]) {
      case 'c', 'f', 'l', 'n', 't', 'v' -> true;
      default -> false;
    };
  }

  /** Refuses an unknown kind, whose keys a regrouping would put into a wrong group. */
  private static boolean isIndexEntry(byte[] key) {
    return switch (key[0]) {
      case 'h', 'e', 'd', 's', 'p', 'g', 'u', 'r', 'j', 'w', 'x', 'y', 'z', 'i', 'o' -> false;
      case 'a', 'k', 'X' -> false;
      default -> {
        if (!Index.hasKind(key[0])) {
          throw new IllegalArgumentException("A key has the unknown kind " + key[0] + ".");
        }
        yield true;
      }
    };
  }
}
