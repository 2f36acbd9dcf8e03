package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import io.pekkoraft.internal.eventstore.schema.OffsetGaps.Gap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Prepares a new group of a regrouping for its first write. Some keys describe a whole group
 * instead of a persistence id: its last offset, its unused offsets, its time marks and the nodes
 * that it refuses. If two old groups merge, these keys would overwrite each other. So the copy sets
 * them aside for each old group, and this class combines them. Readers and nodes are then accepted
 * or refused as in the old groups.
 */
public final class Opening {

  private final Map<Integer, CopyPosition> positions = new TreeMap<>();
  private final Map<Integer, Source> sources = new TreeMap<>();

  /** The keys without a slice of one old group. */
  private static final class Source {
    final List<Gap> gaps = new ArrayList<>();
    final List<TimeMark> marks = new ArrayList<>();
    List<Long> fenced = List.of();
    long lastOffset;
    int formatVersion;

    void add(byte[] key, byte[] value) {
      switch (key[0]) {
        case 'n' -> lastOffset = new RecordInput(value).number();
        case 't' -> marks.add(TimeMark.decode(value));
        case 'v' -> formatVersion = WriterHandover.supportedVersion(value);
        case 'l' -> gaps.add(Gap.decode(value));
        case 'f' -> fenced = new RecordInput(value).list(RecordInput::number);
        default -> {} // The ceiling: the table has the highest of all old groups.
      }
    }

    /** The new group ends at {@code end}, which adds a gap after the end of this one. */
    Stream<Gap> gapsUpTo(long end) {
      return Stream.concat(
          gaps.stream().filter(gap -> gap.after() < lastOffset),
          Stream.of(new Gap(lastOffset, end)).filter(gap -> lastOffset < end));
    }
  }

  /** Of a group that is not being filled. */
  static final Opening NONE = new Opening();

  private Opening() {}

  static Opening read(StoreView view) {
    var read = new Opening();
    view.scan(
        RegroupingKeys.POSITIONS,
        Keys.endOf(RegroupingKeys.POSITIONS),
        (key, value) -> {
          read.positions.put(RegroupingKeys.sourceOf(key), CopyPosition.decode(value));
          return true;
        });
    view.scan(
        RegroupingKeys.SET_ASIDE,
        Keys.endOf(RegroupingKeys.SET_ASIDE),
        (key, value) -> {
          read.sources
              .computeIfAbsent(RegroupingKeys.sourceOf(key), number -> new Source())
              .add(RegroupingKeys.originalOf(key), value);
          return true;
        });
    return read;
  }

  /** By the numbers of the old groups. */
  public Map<Integer, CopyPosition> positions() {
    return Map.copyOf(positions);
  }

  /**
   * The steps that must precede the group's first write. They may be interrupted and repeated.
   *
   * @param number of this group in {@code to}
   * @param floor no old group has assigned or promised a higher offset
   */
  public List<Mutations> steps(GroupLayout from, GroupLayout to, int number, long floor) {
    var end = sources.values().stream().mapToLong(it -> it.lastOffset).max().orElse(0);
    var steps = new ArrayList<Mutations.Builder>();
    var fenced = FencedNodes.NONE;
    var format = 0;
    for (var old : from.overlapping(to, number)) {
      var source = sources.getOrDefault(old, new Source()); // It may never have had a write.

      source
          .gapsUpTo(end)
          .flatMap(gap -> gap.within(from, old).stream())
          .flatMap(gap -> gap.within(to, number).stream())
          .forEach(gap -> gap.putIn(next(steps)));
      source.marks.forEach(mark -> mark.putClosed(source.lastOffset, next(steps)));
      fenced = fenced.with(source.fenced);
      format = Math.max(format, source.formatVersion);
    }
    if (format > 0) {
      next(steps).addAll(WriterHandover.beginFormat(format));
    }
    next(steps).addAll(fenced.toStep());
    WriterHandover.putLastOffset(next(steps).addAll(WriterHandover.raiseCeiling(floor)), end);
    return steps.stream().map(Mutations.Builder::build).toList();
  }

  private static Mutations.Builder next(List<Mutations.Builder> steps) {
    steps.add(Mutations.builder());
    return steps.get(steps.size() - 1);
  }
}
