package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.OffsetGaps.Gap;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Prepares a new group of a {@link Regrouping} for its first write. Some keys describe a whole
 * group instead of a persistence id: its last offset, its unused offsets, its time marks and the
 * nodes that it refuses. If two old groups merge, these keys would overwrite each other. So they
 * are set aside for each old group, and this class combines them. Readers and nodes are then
 * accepted or refused as in the old groups.
 */
final class RegroupedGroupSetup {

  private static final int ORIGINAL_START = 1 + Integer.BYTES;

  private final Map<Integer, Source> sources = new TreeMap<>();

  /** The keys without a slice of one old group. */
  private static final class Source {
    final List<Gap> gaps = new ArrayList<>();
    final List<TimeMark> marks = new ArrayList<>();
    List<Long> fenced = List.of();
    long lastOffset;
    long ceiling;
    int formatVersion;

    void add(byte[] key, byte[] value) {
      switch (key[0]) {
        case 'n' -> lastOffset = new RecordInput(value).number();
        case 't' -> marks.add(TimeMark.decode(value));
        case 'v' -> formatVersion = WriterHandover.supportedVersion(value);
        case 'l' -> gaps.add(Gap.decode(value));
        case 'f' -> fenced = new RecordInput(value).list(RecordInput::number);
        case 'c' -> ceiling = new RecordInput(value).number();
        default -> throw new IllegalArgumentException("No key of kind " + key[0] + " is merged.");
      }
    }

    /** The new group ends at {@code end}, which adds a gap after the end of this one. */
    Stream<Gap> gapsUpTo(long end) {
      return Stream.concat(
          gaps.stream().filter(gap -> gap.after() < lastOffset),
          Stream.of(new Gap(lastOffset, end)).filter(gap -> lastOffset < end));
    }
  }

  private RegroupedGroupSetup() {}

  /** The key under which a new group keeps a key without a slice. */
  static byte[] setAside(int source, byte[] key) {
    return ByteBuffer.allocate(ORIGINAL_START + key.length)
        .put(Keys.SET_ASIDE)
        .putInt(source)
        .put(key)
        .array();
  }

  /** Such a key of an old group is left from an earlier regrouping, and is dropped. */
  static boolean isSetAside(byte[] key) {
    return key[0] == Keys.SET_ASIDE[0];
  }

  static RegroupedGroupSetup read(ReadHandle handle) {
    var read = new RegroupedGroupSetup();
    handle.scan(
        Keys.SET_ASIDE,
        Keys.endOf(Keys.SET_ASIDE),
        (key, value) -> {
          read.sources
              .computeIfAbsent(ByteBuffer.wrap(key).getInt(1), number -> new Source())
              .add(Arrays.copyOfRange(key, ORIGINAL_START, key.length), value);
          return true;
        });
    return read;
  }

  /** Combines the keys that are set aside into those of the new group with a number. */
  Mutations merge(Regrouping regrouping, int group) {
    if (sources.isEmpty()) {
      return Mutations.NONE;
    }
    var end = highest(it -> it.lastOffset);
    var changes = Mutations.builder();
    var fenced = FencedNodes.NONE;
    for (var old : regrouping.sourcesOf(group)) {
      var source = sources.getOrDefault(old, new Source()); // It may never have had a write.
      source
          .gapsUpTo(end)
          .flatMap(gap -> gap.within(regrouping.from(), old).stream())
          .flatMap(gap -> gap.within(regrouping.to(), group).stream())
          .forEach(gap -> gap.putIn(changes));
      source.marks.forEach(mark -> mark.putClosed(source.lastOffset, changes));
      fenced = fenced.with(source.fenced);
    }
    var format = (int) highest(it -> it.formatVersion);
    if (format > 0) {
      changes.addAll(WriterHandover.beginFormat(format));
    }
    changes.addAll(fenced.toStep()).addAll(WriterHandover.raiseCeiling(highest(it -> it.ceiling)));
    WriterHandover.putLastOffset(changes, end);
    return changes.build();
  }

  /** The highest offset that any of the old groups can have assigned by a time. */
  long offsetBound(long nowMicros) {
    var bound = 0L;
    for (var source : sources.values()) {
      var lastMark = source.marks.stream().max(Comparator.comparingLong(TimeMark::last));
      bound = Math.max(bound, Math.max(source.lastOffset, source.ceiling));
      bound = Math.max(bound, lastMark.map(mark -> mark.boundAt(nowMicros)).orElse(0L));
    }
    return bound;
  }

  private long highest(ToLongFunction<Source> number) {
    return sources.values().stream().mapToLong(number).max().orElseThrow();
  }
}
