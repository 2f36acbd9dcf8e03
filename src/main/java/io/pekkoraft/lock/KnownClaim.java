package io.pekkoraft.lock;

import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.lock.LockProtocol.Status;

/**
 * What the client knows about one claim (one caller's request for a lock). The {@link Claimant}
 * uses this record to decide when to renew the claim, and how long the caller may rely on the lock.
 * That <em>validity period</em> starts at {@code renewedAt}, and is somewhat shorter than the time
 * to live (see {@link TimeToLive}).
 *
 * <p>The Raft group reports the claim's status in its replies to the commands that add or renew the
 * claim, and in a notification (a message to its subscribers) when another command grants the lock
 * to the claim. Replies and notifications can overtake each other, so their log indexes decide
 * which report is the latest. Times are in nanoseconds of the client's monotonic clock. This record
 * is immutable.
 *
 * @param latest the report with the highest log index
 * @param renewedAt the time at which the last confirmed request to add or renew the claim was sent,
 *     or at which the claim was created. The group starts to count the time to live only later,
 *     after the request has reached its leader
 */
record KnownClaim(TimeToLive timeToLive, Report latest, long renewedAt) {
  /** Returns the state of a claim whose first request has not been sent yet. */
  static KnownClaim initial(String claim, TimeToLive timeToLive, long now) {
    return new KnownClaim(timeToLive, new Report(claim, Status.WAITS, 0, 0), now);
  }

  /**
   * Returns the state after a notification from the group. A notification does not extend the
   * validity of the claim, because it may have been delayed for any length of time.
   */
  KnownClaim notified(Report report) {
    return report.index() > latest.index() ? new KnownClaim(timeToLive, report, renewedAt) : this;
  }

  KnownClaim answered(Report reply, long sentAt) {
    var hasRenewed = reply.status() == Status.HOLDS || reply.status() == Status.WAITS;
    return new KnownClaim(timeToLive, notified(reply).latest, hasRenewed ? sentAt : renewedAt);
  }

  long renewAt() {
    return renewedAt + timeToLive.renewAfterNanos();
  }

  long validUntil() {
    return renewedAt + timeToLive.validNanos();
  }

  /**
   * Returns true if the claim holds the lock and more than half of its validity period remains. An
   * older grant would expire too soon to be useful, so the claim is renewed before the application
   * receives the lock.
   */
  boolean isFreshGrant(long now) {
    return latest.status() == Status.HOLDS && now - renewedAt < timeToLive.validNanos() / 2;
  }
}
