package io.pekkoraft.internal.store.transfer;

import java.time.Duration;

/**
 * The rule for all waits of a {@link CheckpointDownload}: <b>it waits about as long as it would
 * take to redo the work that it loses by giving up.</b> A fixed timeout would either discard an
 * hour of copying because the source restarts, or keep a small group without a quorum for minutes.
 *
 * <p>Example: a download that has fetched 10 GiB waits 325 s for a source that has failed, and one
 * that has fetched nothing waits 5 s. Two cases mark the ends of this range:
 *
 * <ul>
 *   <li>If giving up loses nothing, the timeout is {@link #MIN}. This applies to reporting a
 *       problem, to passing the turn on, and to ending a download that has delivered its data.
 *   <li>If only somebody else can end the wait, the timeout is {@link #MAX}. This applies to a peer
 *       that has stopped asking for unfinished files, and to a disk that is too small.
 * </ul>
 *
 * <p>{@link ReplyTimeout} decides when a single request counts as lost and is repeated.
 */
final class DownloadTimeout {
  static final Duration MIN = Duration.ofSeconds(5);

  /** A longer wait is useless, because the source has deleted its checkpoint by then. */
  static final Duration MAX = CheckpointLeases.LONG;

  /** The pause between two attempts, of which even the shortest wait allows several. */
  static final Duration RETRY_INTERVAL = MIN.dividedBy(10);

  /** The assumed speed at which another source would send the files again. */
  private static final long BYTES_PER_SECOND = 32 << 20;

  private DownloadTimeout() {}

  /** The timeout of a wait after which the download would have to fetch so many bytes again. */
  static Duration of(long bytesAtStake) {
    var timeout = MIN.plusSeconds(bytesAtStake / BYTES_PER_SECOND);
    return timeout.compareTo(MAX) < 0 ? timeout : MAX;
  }
}
