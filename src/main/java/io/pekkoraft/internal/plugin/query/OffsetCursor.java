package io.pekkoraft.internal.plugin.query;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.persistence.RaftOffset;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.pekko.persistence.query.Offset;

/**
 * The content of a {@link RaftOffset}, which one stream advances. All fields have a fixed length,
 * so an offset that fits its column once always fits.
 *
 * <pre>
 * bytes
 *   1    version
 *   3    hash of the feed's kind and name
 *   2    number of groups of the cluster
 *   2+2  first and last slice
 * and for each group that has one of these slices:
 *   6+3  offset and timeline of the last delivered entry
 *   2    the delivered parts of that entry, if an adapter has split it; 0 for all
 * </pre>
 */
public final class OffsetCursor {
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 10;
  private static final int GROUP_BYTES = 11;

  private final int firstGroup;
  private final int lastGroup;
  private final ByteBuffer buffer;

  /**
   * @throws IllegalArgumentException if {@code start} is not an offset of this feed, or of the same
   *     feed with more slices
   */
  OffsetCursor(Feed feed, int groups, Offset start) {
    firstGroup = Slices.groupOfSlice(feed.minSlice(), groups);
    lastGroup = Slices.groupOfSlice(feed.maxSlice(), groups);
    buffer = ByteBuffer.allocate(indexOf(lastGroup + 1));
    put(VERSION, 1)
        .put(hashOf(feed), 3)
        .put(groups, 2)
        .put(feed.minSlice(), 2)
        .put(feed.maxSlice(), 2);
    if (start instanceof RaftOffset own) {
      copy(ByteBuffer.wrap(own.toBytes()), feed, groups);
    } else if (!Offset.noOffset().equals(start)) {
      throw refusal(feed, start + " comes from another read journal or kind of query");
    }
  }

  /** The offset after the given position of each group. */
  public static RaftOffset offsetAt(Feed feed, int groups, IntFunction<FeedPosition> positions) {
    var cursor = new OffsetCursor(feed, groups, Offset.noOffset());
    cursor
        .groups()
        .forEach(group -> cursor.advance(group, new Progress(positions.apply(group), 0)));
    return new RaftOffset(cursor.buffer.array());
  }

  private void copy(ByteBuffer start, Feed feed, int groups) {
    if (start.remaining() < HEADER_BYTES || get(start, 1) != VERSION) {
      throw refusal(feed, "its format is unknown");
    }
    if (get(start, 3) != hashOf(feed)) {
      throw refusal(feed, "it comes from a query for another tag or entity type");
    }
    var itsGroups = start.getChar();
    if (itsGroups != groups) {
      throw refusal(
          feed,
          "it comes from a cluster with "
              + (int) itsGroups
              + " groups, and this one has "
              + groups);
    }
    int minSlice = start.getChar();
    int maxSlice = start.getChar();
    if (minSlice > feed.minSlice() || maxSlice < feed.maxSlice()) {
      throw refusal(feed, "it covers only the slices " + minSlice + " to " + maxSlice);
    }
    var itsFirstGroup = Slices.groupOfSlice(minSlice, groups);
    if (start.remaining()
        != (Slices.groupOfSlice(maxSlice, groups) - itsFirstGroup + 1) * GROUP_BYTES) {
      throw refusal(feed, "its length is wrong; its column may have cut it off");
    }
    buffer.put(
        start.array(),
        HEADER_BYTES + (firstGroup - itsFirstGroup) * GROUP_BYTES,
        buffer.remaining());
  }

  static IllegalArgumentException refusal(Feed feed, String reason) {
    return new IllegalArgumentException(
        "The query for \""
            + feed.name()
            + "\" can't continue from its offset: "
            + reason
            + ". Clear the offset and what was built from it, and read from the beginning.");
  }

  /** The most groups whose offset has at most {@code length} characters in base64. */
  static int groupsThatFit(int length) {
    return (length / 4 * 3 - HEADER_BYTES) / GROUP_BYTES;
  }

  List<Integer> groups() {
    return IntStream.rangeClosed(firstGroup, lastGroup).boxed().toList();
  }

  /**
   * @param parts how many parts of the entry were delivered; 0 for all
   */
  record Progress(FeedPosition position, int parts) {
    long nextOffset() {
      return parts == 0 ? position.offset() + 1 : position.offset();
    }
  }

  Progress progressOf(int group) {
    buffer.position(indexOf(group));
    return new Progress(new FeedPosition(get(buffer, 6), (int) get(buffer, 3)), buffer.getChar());
  }

  RaftOffset advance(int group, Progress progress) {
    buffer.position(indexOf(group));
    put(progress.position().offset(), 6)
        .put(progress.position().timeline(), 3)
        .put(progress.parts(), 2);
    return new RaftOffset(buffer.array());
  }

  private int indexOf(int group) {
    return HEADER_BYTES + (group - firstGroup) * GROUP_BYTES;
  }

  private static int hashOf(Feed feed) {
    return (31 * feed.name().hashCode() + feed.kind().ordinal()) & 0xffffff;
  }

  private OffsetCursor put(long value, int bytes) {
    Objects.checkIndex(value, 1L << bytes * Byte.SIZE);
    for (var i = bytes - 1; i >= 0; i--) {
      buffer.put((byte) (value >>> i * Byte.SIZE));
    }
    return this;
  }

  private static long get(ByteBuffer from, int bytes) {
    var value = 0L;
    for (var i = 0; i < bytes; i++) {
      value = value << Byte.SIZE | Byte.toUnsignedLong(from.get());
    }
    return value;
  }
}
