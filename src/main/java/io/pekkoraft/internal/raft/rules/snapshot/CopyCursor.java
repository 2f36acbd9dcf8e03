package io.pekkoraft.internal.raft.rules.snapshot;

import io.pekkoraft.internal.common.util.Bytes;

/**
 * How far a follower has got with a copy. Any leader can continue from it.
 *
 * @param position describes the data that the follower has; only the state machine reads it
 * @param keepAfter the follower may still need the changes after this one, also if it crashes
 * @param totalBytes an estimate of the size of the whole data on disk
 * @param missingBytes an estimate of the part of it that the follower lacks
 */
public record CopyCursor(Bytes position, long keepAfter, long totalBytes, long missingBytes) {
  /** The value of {@code keepAfter} when no copy needs any change. */
  public static final long KEEP_NONE = Long.MAX_VALUE;

  /** A cursor from which the copy begins again. Its position is empty. */
  public CopyCursor rewound() {
    return new CopyCursor(Bytes.EMPTY, 0, totalBytes, totalBytes);
  }

  /** The estimated fraction of the data that the follower has; less than 1. */
  public double progress() {
    return (double) (totalBytes - missingBytes) / (totalBytes + 1);
  }
}
