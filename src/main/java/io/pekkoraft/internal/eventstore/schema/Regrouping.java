package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.OffsetGaps.Gap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Distributes the keys of all groups over another number of groups. Each key goes to the group of
 * its slice. Offsets and their gaps stay as they are, so readers continue, or are refused, as
 * before.
 */
public final class Regrouping {
  private final int oldGroups;
  private final int groups;
  private final BiConsumer<Integer, Mutations> target;
  private final Map<Integer, Mutations.Builder> pending = new TreeMap<>();

  private final List<List<Gap>> oldGaps;
  private final long[] oldLastOffsets;

  private long ceiling;
  private int formatVersion;

  /**
   * @param target gets the number of a new group, and the next changes of that group
   */
  public Regrouping(int oldGroups, int groups, BiConsumer<Integer, Mutations> target) {
    this.oldGroups = oldGroups;
    this.oldGaps = Stream.<List<Gap>>generate(ArrayList::new).limit(oldGroups).toList();
    this.oldLastOffsets = new long[oldGroups];
    this.groups = groups;
    this.target = target;
  }

  /** Takes the next keys of an old group, in ascending order. */
  public void add(int oldGroup, Mutations puts) {
    puts.forEach((key, value) -> move(oldGroup, key, value), key -> {});
    pending.forEach((group, changes) -> target.accept(group, changes.build()));
    pending.clear();
  }

  public void finish() {
    var lastOffset = Arrays.stream(oldLastOffsets).max().orElseThrow();
    var gaps =
        IntStream.range(0, oldGroups).boxed().flatMap(old -> gapsOf(old, lastOffset)).toList();
    for (var group = 0; group < groups; group++) {
      var changes = Mutations.builder().addAll(WriterHandover.raiseCeiling(ceiling));
      WriterHandover.putLastOffset(changes, lastOffset);
      for (var gap : gaps) {
        gap.within(group, groups).ifPresent(part -> part.putIn(changes));
      }
      if (formatVersion > 0) {
        changes.addAll(WriterHandover.beginFormat(formatVersion));
      }
      target.accept(group, changes.build());
    }
  }

  /** The new groups all end at {@code lastOffset}, which adds a gap after the old group's end. */
  private Stream<Gap> gapsOf(int oldGroup, long lastOffset) {
    var end = oldLastOffsets[oldGroup];
    return Stream.concat(
            oldGaps.get(oldGroup).stream().filter(gap -> gap.after() < end),
            Stream.of(new Gap(end, lastOffset)).filter(gap -> end < lastOffset))
        .flatMap(gap -> gap.within(oldGroup, oldGroups).stream());
  }

  private void move(int oldGroup, byte[] key, byte[] value) {
    switch (key[0]) {
      case 'h', 'e', 'd', 's', 'p', 'g', 'u', 'r' -> put(key, value);

      case 'n' -> oldLastOffsets[oldGroup] = new RecordInput(value).number();
      case 't' -> copyToAll(TimeMark.decode(value), oldLastOffsets[oldGroup]);
      case 'c' -> ceiling = Math.max(ceiling, new RecordInput(value).number());
      case 'v' -> formatVersion = Math.max(formatVersion, WriterHandover.supportedVersion(value));
      case 'l' -> oldGaps.get(oldGroup).add(Gap.decode(value));
      case 'f' -> {} // The new groups belong to a new cluster, which has other nodes.
      default -> moveIndexEntry(key, value);
    }
  }

  private void copyToAll(TimeMark mark, long lastOfOldGroup) {
    for (var group = 0; group < groups; group++) {
      mark.putClosed(lastOfOldGroup, changesOf(Slices.firstSliceOf(group, groups)));
    }
  }

  private void moveIndexEntry(byte[] key, byte[] value) {
    if (Arrays.stream(Index.values()).noneMatch(index -> index.kind() == key[0])) {
      throw new IllegalArgumentException("A key has the unknown kind " + key[0] + ".");
    }
    changesOf(Slices.sliceOf(new RecordInput(value).text())).put(key, value);
  }

  private void put(byte[] key, byte[] value) {
    changesOf(Keys.sliceOf(key)).put(key, value);
  }

  private Mutations.Builder changesOf(int slice) {
    return pending.computeIfAbsent(
        Slices.groupOfSlice(slice, groups), group -> Mutations.builder());
  }
}
