package io.pekkoraft.internal.placement.plan;

import java.util.Optional;

/**
 * What a storing node reports so that regroupings can be planned. Its sizes are rounded down,
 * because each change of a report is sent to all nodes.
 *
 * @param storeBytes the size of one copy of all data, as estimated from the node's replicas; empty
 *     if it has none, or has not measured them yet
 * @param spareBytes the free bytes of its disk beyond the reserve; negative if the disk is full
 * @param hasFailedReplica whether one of its replicas has failed, and knows no leader yet
 */
public record StoreReport(
    GroupCountRule rule,
    Optional<Long> storeBytes,
    long spareBytes,
    boolean hasFailedReplica,
    boolean hasArchiveProblem) {

  private static final int SIGNIFICANT_BITS = 6;

  public StoreReport {
    storeBytes = storeBytes.map(StoreReport::rounded);
    spareBytes = rounded(spareBytes);
  }

  /** By at most 3 %. */
  private static long rounded(long bytes) {
    var dropped = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(bytes) - SIGNIFICANT_BITS);
    return bytes < 0 ? -1 : bytes >> dropped << dropped;
  }
}
