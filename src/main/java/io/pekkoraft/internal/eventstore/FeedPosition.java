package io.pekkoraft.internal.eventstore;

/**
 * An offset of a group, and the timeline in which it was assigned. Another cluster, or one that was
 * restored from an earlier backup, assigns the same offset in another timeline.
 */
public record FeedPosition(long offset, int timeline) {
  /** Before the first entry of any group. */
  public static final FeedPosition START = new FeedPosition(0, 0);

  public static final int TIMELINE_BITS = 24;
}
