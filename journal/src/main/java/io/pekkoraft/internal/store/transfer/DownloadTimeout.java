package io.pekkoraft.internal.store.transfer;

import java.time.Duration;

/**
 * Defines how long a {@link CheckpointDownload}, which copies a replica from another node (the
 * source), waits before it gives up. The rule is that <b>a download waits about as long as it would
 * take to redo the work that it loses by giving up.</b> A short fixed timeout would discard an hour
 * of copying just because the source restarts, and a long one would leave a small group without a
 * quorum for minutes.
 *
 * <p>For example, a download that has fetched 10 GiB waits 325 s for a source that has failed,
 * whereas a download that has fetched nothing waits 5 s.
 *
 * <p>A download starts when the leader offers the local Raft peer a snapshot. The snapshot does not
 * contain the replica's data, so the peer requests that data from the download. The leader repeats
 * its offer until the peer has installed the snapshot. While the peer lacks the data, each offer
 * makes the peer repeat its request.
 *
 * <p>Two other timeouts discard no work when they expire, so they are always {@link #MIN}:
 *
 * <ul>
 *   <li>When a download has been failing for this long, it reports the problem and keeps trying. It
 *       also lets another download run, although a node normally runs only one at a time.
 *   <li>When the local replica has received the requested data, the download normally stays
 *       available for this long after the peer's last request, because a leader may still offer a
 *       newer snapshot.
 * </ul>
 *
 * In two situations, the timeout is always {@link #MAX}:
 *
 * <ul>
 *   <li>When the peer stops requesting the data before the replica has received it, a download with
 *       an unfinished copy waits this long for another request, and then discards the copied files.
 *   <li>When the disk is too small, the download waits up to this long for free space, and then
 *       starts a new attempt.
 * </ul>
 *
 * {@link ReplyTimeout} decides when a single request to the source counts as lost and is retried.
 */
final class DownloadTimeout {
  static final Duration MIN = Duration.ofSeconds(5);

  /**
   * The longest timeout. It equals the time for which the source keeps an unused checkpoint (the
   * snapshot of the source's database files that is being copied). After that time, the source has
   * normally deleted the checkpoint, and waiting is useless.
   */
  static final Duration MAX = CheckpointLeases.LONG;

  /** The delay between two attempts. Even the shortest timeout allows several attempts. */
  static final Duration RETRY_INTERVAL = MIN.dividedBy(10);

  /** The assumed speed at which another source would send the files again. */
  private static final long BYTES_PER_SECOND = 32 << 20;

  private DownloadTimeout() {}

  /**
   * Returns the timeout for a download that would have to fetch {@code bytesAtStake} bytes again if
   * it gave up.
   */
  static Duration of(long bytesAtStake) {
    var timeout = MIN.plusSeconds(bytesAtStake / BYTES_PER_SECOND);
    return timeout.compareTo(MAX) < 0 ? timeout : MAX;
  }
}
