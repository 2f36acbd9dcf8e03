package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Rewrites the keys of a store for another number of groups, as {@code backup restore --groups}
 * does. Each key goes to the new group of its slice, and offsets stay as they are, so queries and
 * projections continue.
 *
 * <p>A few keys describe a whole group, such as its last offset. They are set aside in each new
 * group that shares a slice with their old one, and {@link #finish} merges them. They stay there,
 * so all progress is in the new groups, and any step can be repeated after a crash.
 *
 * <p>For example, from two groups to three, the new group 1 has the slices 342 to 682. It gets
 * their keys from both old groups, and ends at the higher of their last offsets.
 */
public record Regrouping(GroupLayout from, GroupLayout to) {

  /** The old groups from which a new group gets keys. */
  public List<Integer> sourcesOf(int group) {
    return from.overlapping(to, group);
  }

  /** The new groups that get keys from an old group. */
  public List<Integer> targetsOf(int source) {
    return to.overlapping(from, source);
  }

  /**
   * Divides the changes of an old group. Apply them in their order; the order between old groups
   * does not matter.
   *
   * @return by the numbers of all its {@linkplain #targetsOf targets}
   */
  public Map<Integer, Mutations> divide(Mutations changes, int source) {
    var setAside = Mutations.builder();
    var parts = divideData(changes, source, setAside);
    parts.replaceAll(
        (group, part) -> Mutations.builder().addAll(setAside.build()).addAll(part).build());
    return parts;
  }

  /**
   * Like {@link #divide}, but sorted keys stay sorted, as a table needs them.
   *
   * @param setAside gets the changes that all targets need besides
   */
  public Map<Integer, Mutations> divideData(
      Mutations changes, int source, Mutations.Builder setAside) {
    var parts = new TreeMap<Integer, Mutations.Builder>();
    targetsOf(source).forEach(group -> parts.put(group, Mutations.builder()));
    changes.forEach(
        (key, value) -> {
          if (isOfGroup(key)) {
            setAside.put(RegroupedGroupSetup.setAside(source, key), value);
          } else if (!RegroupedGroupSetup.isSetAside(key)) {
            partOf(sliceOf(key, value), parts).put(key, value);
          }
        },
        key -> {
          if (isOfGroup(key)) {
            setAside.delete(RegroupedGroupSetup.setAside(source, key));
          } else {
            partsWith(key, parts).forEach(part -> part.delete(key));
          }
        });
    // The erasure of a new group counts from this time, which is not after any of the deletions.
    var writeMarker = changes.writeMarkers().stream().findFirst();
    var divided = new TreeMap<Integer, Mutations>();
    parts.forEach(
        (group, part) -> {
          writeMarker.filter(it -> part.size() > 0).ifPresent(part::writeMarker);
          divided.put(group, part.build());
        });
    return divided;
  }

  /** The changes that make a new group ready to serve, once it has all keys. */
  public Mutations finish(ReadHandle handle, int group) {
    return RegroupedGroupSetup.read(handle).merge(this, group);
  }

  /**
   * The highest offset that the old groups of a new group can have assigned by a time. Unlike the
   * new group's own keys, this is known before {@link #finish}.
   */
  public static long offsetBound(ReadHandle handle, long nowMicros) {
    return RegroupedGroupSetup.read(handle).offsetBound(nowMicros);
  }

  private static int sliceOf(byte[] key, byte[] value) {
    return isIndexEntry(key) ? Slices.sliceOf(new RecordInput(value).text()) : Keys.sliceOf(key);
  }

  /** The parts that may have a key whose value is not known. */
  private Collection<Mutations.Builder> partsWith(
      byte[] key, Map<Integer, Mutations.Builder> parts) {
    if (!isIndexEntry(key)) {
      return List.of(partOf(Keys.sliceOf(key), parts));
    }
    // An imported offset has no slice, but is unique in its index.
    var offset = Keys.numberOf(key);
    return Offsets.isImported(offset)
        ? parts.values()
        : List.of(partOf(Offsets.sliceOf(offset), parts));
  }

  private Mutations.Builder partOf(int slice, Map<Integer, Mutations.Builder> parts) {
    var part = parts.get(to.numberOfSlice(slice));
    if (part == null) {
      throw new IllegalArgumentException(
          "A group has a key of slice " + slice + ", which belongs to another group.");
    }
    return part;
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
      case 'a', 'k', 'X', 'q', 'Q' -> false;
      default -> {
        if (!FeedIndex.hasKind(key[0])) {
          throw new IllegalArgumentException("A key has the unknown kind " + key[0] + ".");
        }
        yield true;
      }
    };
  }
}
