package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state machine versions that a leader's followers have reported in their replies to {@code
 * AppendEntries}. {@link LeaderVersion} uses the reports to decide when the group can switch to a
 * new version. The leader numbers its heartbeats in <em>rounds</em>, and a reply normally repeats
 * the number of the round that it answers. Each report is stored with the round that the reply
 * answered, so that an outdated report is recognized after a follower has restarted with another
 * release.
 */
final class ReportedVersions {
  private final FollowerTracker followers;
  private final SortedMap<PeerId, Report> reports = new TreeMap<>();

  private record Report(int version, long round) {}

  ReportedVersions(FollowerTracker followers) {
    this.followers = followers;
  }

  /**
   * Records the version that {@code follower} reported in its reply to the heartbeat round {@code
   * round}. A late reply is ignored, because it may come from a release that the follower no longer
   * runs.
   */
  void record(PeerId follower, int version, long round) {
    if (round >= followers.rounds().answeredBy(follower)
        && !followers.isOutdatedRound(follower, round)) {
      reports.put(follower, new Report(version, round));
    }
  }

  /**
   * Returns the version that {@code follower} reported for the latest heartbeat round that it has
   * answered, or 0 if it reported no version for that round.
   */
  int current(PeerId follower) {
    return reportOf(follower)
        .filter(report -> report.round() >= followers.rounds().answeredBy(follower))
        .map(Report::version)
        .orElse(0);
  }

  /**
   * Returns whether the last version that {@code follower} reported is lower than {@code required}.
   * Returns false if {@link #reportOf} finds no report.
   */
  boolean isOlderThan(PeerId follower, int required) {
    return reportOf(follower).filter(report -> report.version() < required).isPresent();
  }

  /**
   * Returns the last report of {@code follower}. Returns empty if there is no report, if the leader
   * no longer tracks the follower, or if the leader has since restarted replication to the follower
   * (see {@link FollowerTracker#isOutdatedRound}).
   */
  private Optional<Report> reportOf(PeerId follower) {
    return Optional.ofNullable(reports.get(follower))
        .filter(report ->
            followers.contains(follower) && !followers.isOutdatedRound(follower, report.round()));
  }
}
