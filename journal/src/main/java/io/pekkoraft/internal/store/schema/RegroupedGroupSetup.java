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
 * Prepares a new event group for its first write after a {@link Regrouping}, which redistributes
 * the keys of a store over a different number of groups. An event group is a Raft group that stores
 * a share of the event store's entities. An offset is the position of a write in the order of all
 * writes.
 *
 * <p>Some keys describe a whole group rather than a persistence id, such as the group's last
 * offset, its {@link OffsetGaps}, its {@link TimeMark}s and its {@link FencedNodes}. If a new group
 * receives data from two old groups, these keys would overwrite each other. They are therefore
 * <em>set aside</em>, which means that they are stored under a prefix that contains the number of
 * the old group. This class then merges them, so that the new group accepts and rejects the same
 * query offsets as the old groups did, and rejects the nodes that any of them had fenced.
 */
final class RegroupedGroupSetup {

  private static final int ORIGINAL_START = 1 + Integer.BYTES;

  private final Map<Integer, Source> sources = new TreeMap<>();

  /** The decoded group-wide keys of one old group. */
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

    /**
     * Returns the gaps of this old group, which are the ranges of offsets from which no query may
     * resume. {@code end} is the last offset of the new group.
     *
     * <p>If the old group's last offset is lower than {@code end}, the range between the two is an
     * additional gap. The old group rejected a query that resumed above its last offset, because
     * such an offset may belong to a write that was lost when the group was restored from a backup.
     * The new group's last offset is higher, so it needs the gap to keep rejecting these offsets
     * for the old group's slices.
     */
    Stream<Gap> gapsUpTo(long end) {
      return Stream.concat(
          gaps.stream().filter(gap -> gap.after() < lastOffset),
          Stream.of(new Gap(lastOffset, end)).filter(gap -> lastOffset < end));
    }
  }

  private RegroupedGroupSetup() {}

  /**
   * Returns the key under which a new group stores a group-wide key of the old group with the
   * number {@code source}.
   */
  static byte[] setAside(int source, byte[] key) {
    return ByteBuffer.allocate(ORIGINAL_START + key.length)
        .put(Keys.SET_ASIDE)
        .putInt(source)
        .put(key)
        .array();
  }

  /**
   * Returns true if a key was created by {@link #setAside}. In an old group, such a key is left
   * over from an earlier regrouping, and is not copied.
   */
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

  /**
   * Returns the mutations that merge the keys that were set aside into the group-wide keys of the
   * new group with the given number.
   */
  Mutations merge(Regrouping regrouping, int group) {
    if (sources.isEmpty()) {
      return Mutations.NONE;
    }
    var end = highest(it -> it.lastOffset);
    var changes = Mutations.builder();
    var fenced = FencedNodes.NONE;
    for (var old : regrouping.sourcesOf(group)) {
      // An old group that was never written to may have no keys.
      var source = sources.getOrDefault(old, new Source());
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

  /**
   * Returns the offset above which a cluster that is restored from a backup must start, so that it
   * does not reuse offsets of the old groups. The old groups belong to the cluster from which the
   * backup was taken. That cluster may have kept writing until {@code nowMicros}.
   *
   * <p>The result covers the offsets in the backup. It normally need not cover the later writes:
   * offsets are derived from the time of their write, so the restored cluster's offsets are higher
   * anyway.
   *
   * <p>After a clock fault, however, a group's offsets may stay ahead of the actual time. If the
   * backup shows such a lead, the result also covers the offsets that the group would reach by
   * {@code nowMicros} with the same lead (see {@link TimeMark#boundAt}).
   *
   * @param nowMicros the time in microseconds since 1970
   */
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
