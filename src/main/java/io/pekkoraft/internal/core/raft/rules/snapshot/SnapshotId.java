package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.admin.LogPosition;
import java.util.Comparator;
import java.util.Locale;

/**
 * Identifies the content of a snapshot. Two peers may serialize the same state differently, so the
 * position alone is not enough: a transfer can be resumed only with a snapshot that also has the
 * same checksum.
 *
 * @param position the position of the last entry that the snapshot includes (§7)
 * @param checksum the CRC-32C of the whole content
 */
public record SnapshotId(LogPosition position, int checksum) implements Comparable<SnapshotId> {
  private static final Comparator<SnapshotId> OLDEST_FIRST =
      Comparator.<SnapshotId>comparingLong(id -> id.position().index().value())
          .thenComparingLong(id -> id.position().term().value())
          .thenComparingInt(SnapshotId::checksum);

  @Override
  public int compareTo(SnapshotId other) {
    return OLDEST_FIRST.compare(this, other);
  }

  @Override
  public String toString() {
    return String.format(Locale.ROOT, "%s#%08x", position, checksum);
  }
}
