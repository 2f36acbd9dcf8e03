package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.PeerId;
import java.util.SortedMap;
import java.util.TreeMap;

/** The versions of the state machine that a leader's followers have reported. */
public final class ReportedVersions {
  private final HeartbeatRounds rounds;
  private final SortedMap<PeerId, Report> reports = new TreeMap<>();

  private record Report(int version, long round) {}

  public ReportedVersions(HeartbeatRounds rounds) {
    this.rounds = rounds;
  }

  /** Ignores a late reply, which may come from a release that the follower no longer runs. */
  public void record(PeerId follower, int version, long round) {
    if (round >= rounds.answeredBy(follower)) {
      reports.put(follower, new Report(version, round));
    }
  }

  public void forget(PeerId follower) {
    reports.remove(follower);
  }

  /** The version in the follower's reply to the last round that it has answered; 0 if unknown. */
  public int current(PeerId follower) {
    var report = reports.get(follower);
    return report != null && report.round() >= rounds.answeredBy(follower) ? report.version() : 0;
  }

  /** Whether the last version that the follower has reported is lower than {@code required}. */
  public boolean isOlderThan(PeerId follower, int required) {
    var report = reports.get(follower);
    return report != null && report.version() < required;
  }
}
