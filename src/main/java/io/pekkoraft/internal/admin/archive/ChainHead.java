package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Where the archive ends. A chain is a sequence of segments without a gap.
 *
 * @param chain the offset at which the chain begins, which also identifies it
 * @param through the chain has all writes up to this offset
 * @param positions for each group, the last batch that the chain has as a whole
 * @param newest the newest restorable instant. While nothing is written, only this value advances
 */
record ChainHead(
    int format, long chain, long through, List<BatchPosition> positions, Optional<Instant> newest) {
  static final Comparator<ChainHead> ORDER =
      Comparator.comparingLong(ChainHead::chain)
          .thenComparingLong(ChainHead::through)
          .thenComparingLong(ChainHead::batches)
          .thenComparing(head -> head.newest.orElse(Instant.MIN));

  /** Group ids are random, and change with each restore or recovery. So they identify a history. */
  static String clusterOf(List<BatchPosition> positions) {
    return HexFormat.of().toHexDigits(positions.stream().mapToLong(BatchPosition::group).sum());
  }

  String cluster() {
    return clusterOf(positions);
  }

  long batches() {
    return positions.stream().mapToLong(BatchPosition::batch).sum();
  }

  ChainHead after(Segment segment) {
    return new ChainHead(
        segment.format(),
        chain,
        segment.to(),
        segment.tails().stream().map(tail -> tail.positionAt(segment.to())).toList(),
        newest);
  }

  ChainHead withNewest(Optional<Instant> instant) {
    return new ChainHead(format, chain, through, positions, instant);
  }
}
