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
 * Redistributes the keys of an event store over a different number of event groups, as {@code
 * backup restore --groups} does. An event group is a Raft group that stores a share of the event
 * store's entities. Each key moves to the new group that owns the key's slice. The offsets of the
 * writes (their positions in the order of all writes) do not change, so queries and projections can
 * continue where they were.
 *
 * <p>The first byte of a key is a letter that identifies its kind. {@link Keys} lists the letters.
 * Most keys contain their slice. One exception is an <em>index entry</em>, by which queries find
 * data, for example an event by its tag (see {@link FeedIndex}). Its key ends with an offset, and
 * its value contains the persistence id, which determines the slice.
 *
 * <p>A few keys describe a whole group, such as its last offset. These keys are <em>set aside</em>:
 * they are copied, under a special prefix, to each new group that shares a slice with their old
 * group, and {@link #finish} merges them (see {@link RegroupedGroupSetup}). The copies are not
 * deleted afterward, so {@link #finish} can be repeated after a crash.
 *
 * <p>For example, when two groups become three, the new group 1 owns the slices 342 to 682. It
 * receives the keys of these slices from both old groups, and its last offset is the higher of the
 * old groups' last offsets.
 *
 * @param from the old assignment of slices to groups
 * @param to the new assignment of slices to groups
 */
public record Regrouping(GroupLayout from, GroupLayout to) {

  /** Returns the numbers of the old groups from which a new group receives keys. */
  public List<Integer> sourcesOf(int group) {
    return from.overlapping(to, group);
  }

  /** Returns the numbers of the new groups that receive keys from an old group. */
  public List<Integer> targetsOf(int source) {
    return to.overlapping(from, source);
  }

  /**
   * Divides changes of the old group {@code source} among the new groups. The changes of one old
   * group must be applied in their original order, but the order between different old groups does
   * not matter.
   *
   * @return the changes for each of the old group's {@linkplain #targetsOf targets}, by the number
   *     of the new group
   */
  public Map<Integer, Mutations> divide(Mutations changes, int source) {
    var setAside = Mutations.builder();
    var parts = divideData(changes, source, setAside);
    parts.replaceAll(
        (group, part) -> Mutations.builder().addAll(setAside.build()).addAll(part).build());
    return parts;
  }

  /**
   * Works like {@link #divide}, but returns the changes to group-wide keys separately. If the input
   * is sorted by key, each part therefore remains sorted, as is required to build an SST file from
   * it.
   *
   * @param setAside receives the changes to group-wide keys, which the caller must apply to every
   *     target in addition to the target's part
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
    // Copy the first write marker into each non-empty part. A write marker records the time of a
    // write. The new group must erase deleted data from its files within a fixed period after that
    // time. If the changes contain several writes, the first marker is the oldest, so using it
    // delays no erasure.
    var writeMarker = changes.writeMarkers().stream().findFirst();
    var divided = new TreeMap<Integer, Mutations>();
    parts.forEach((group, part) -> {
      writeMarker.filter(it -> part.size() > 0).ifPresent(part::writeMarker);
      divided.put(group, part.build());
    });
    return divided;
  }

  /**
   * Returns the changes that make a new group ready to serve requests. Call this method after the
   * group has received all keys from the old groups.
   */
  public Mutations finish(ReadHandle handle, int group) {
    return RegroupedGroupSetup.read(handle).merge(this, group);
  }

  /**
   * Returns a bound for the offsets of the old groups, for the new group that {@code handle} reads.
   * A restored cluster must start above the old groups' offsets, so that it does not reuse them.
   *
   * <p>The result covers the offsets in the backup. The cluster from which the backup was taken may
   * have kept writing until {@code nowMicros}. The result normally need not cover those later
   * writes: offsets are derived from the clock, so the restored cluster's offsets are higher
   * anyway. However, if the backup shows that a group's offsets stayed ahead of the actual time
   * after a clock fault, the result also covers the offsets that this group would reach by {@code
   * nowMicros} with the same lead.
   *
   * <p>The value is computed from the keys that were set aside, so it is available before {@link
   * #finish} has been called.
   */
  public static long offsetBound(ReadHandle handle, long nowMicros) {
    return RegroupedGroupSetup.read(handle).offsetBound(nowMicros);
  }

  private static int sliceOf(byte[] key, byte[] value) {
    return isIndexEntry(key) ? Slices.sliceOf(new RecordInput(value).text()) : Keys.sliceOf(key);
  }

  /**
   * Returns the parts of the new groups that may contain a key. This method is for deletions, where
   * the key's value is not available to determine the slice.
   */
  private Collection<Mutations.Builder> partsWith(
      byte[] key, Map<Integer, Mutations.Builder> parts) {
    if (!isIndexEntry(key)) {
      return List.of(partOf(Keys.sliceOf(key), parts));
    }
    // Take the slice from the entry's offset. An offset that this store has assigned encodes the
    // slice, but an offset that was imported from another journal does not. An entry with an
    // imported offset is therefore deleted in all target groups, which is safe because the offset
    // is unique within its index.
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

  /**
   * Returns true for the key of an index entry, and false for a key that contains a slice. Throws
   * for an unknown kind of key, because a regrouping might put such keys into the wrong group.
   */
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
