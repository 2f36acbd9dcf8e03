package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.leader.FollowerTracker;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The versions of the state machine that a leader's followers have reported. */
final class ReportedVersions {
  private final FollowerTracker followers;
  private final SortedMap<PeerId, Report> reports = new TreeMap<>();

  private record Report(int version, long round) {}

  ReportedVersions(FollowerTracker followers) {
    this.followers = followers;
  }

  /** Ignores a late reply, which may come from a release that the follower no longer runs. */
  void record(PeerId follower, int version, long round) {
    if (round >= followers.rounds().answeredBy(follower)
        && !followers.isOutdatedRound(follower, round)) {
      reports.put(follower, new Report(version, round));
    }
  }

  /** The version in the follower's reply to the last round that it has answered; 0 if unknown. */
  int current(PeerId follower) {
    return reportOf(follower)
        .filter(report -> report.round() >= followers.rounds().answeredBy(follower))
        .map(Report::version)
        .orElse(0);
  }

  /** Whether the last version that the follower has reported is lower than {@code required}. */
  boolean isOlderThan(PeerId follower, int required) {
    return reportOf(follower).filter(report -> report.version() < required).isPresent();
  }

  /** A report no longer counts after the follower was removed, or its replication was restarted. */
  private Optional<Report> reportOf(PeerId follower) {
    return Optional.ofNullable(reports.get(follower))
        .filter(
            report ->
                followers.contains(follower)
                    && !followers.isOutdatedRound(follower, report.round()));
  }
}
