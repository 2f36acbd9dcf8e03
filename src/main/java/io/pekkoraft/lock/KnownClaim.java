package io.pekkoraft.lock;

import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.lock.LockProtocol.Status;

/**
 * What a client knows of its claim. Replies and notifications overtake each other, so their log
 * indexes decide which is the latest. Times are nanoseconds of the client's clock. Immutable.
 *
 * @param latest the report with the highest index
 * @param renewedAt a time at which the claim's present timer had not started yet
 */
record KnownClaim(TimeToLive timeToLive, Report latest, long renewedAt) {
  /** What is known of a claim whose first request is not sent yet. */
  static KnownClaim initial(String claim, TimeToLive timeToLive, long now) {
    return new KnownClaim(timeToLive, new Report(claim, Status.WAITS, 0, 0), now);
  }

  /** A notification may be of any age, so it extends nothing. */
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

  /** Whether the lock is granted for long enough to be of use. If not, a renewal comes first. */
  boolean isFreshGrant(long now) {
    return latest.status() == Status.HOLDS && now - renewedAt < timeToLive.validNanos() / 2;
  }
}
