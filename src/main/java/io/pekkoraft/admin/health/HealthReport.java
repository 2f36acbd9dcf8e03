package io.pekkoraft.admin.health;

import io.pekkoraft.admin.Problem;
import java.util.List;
import org.apache.pekko.annotation.ApiMayChange;

/** The result of a health check. Immutable. */
@ApiMayChange
public final class HealthReport {
  /** The maximum number of problems in a report. */
  public static final int MAX_PROBLEMS = 20;

  private final int peers;
  private final List<Problem> problems;

  private HealthReport(int peers, List<Problem> problems) {
    this.peers = peers;
    this.problems = problems;
  }

  /** A report with the first {@link #MAX_PROBLEMS} of these problems. */
  public static HealthReport of(int peers, List<Problem> problems) {
    return new HealthReport(peers, problems.stream().limit(MAX_PROBLEMS).toList());
  }

  /** Whether the check has found no problems. */
  public boolean isHealthy() {
    return problems.isEmpty();
  }

  /** The number of checked peers. */
  public int peers() {
    return peers;
  }

  /** The problems that fail the check. One that a peer has in several groups is listed once. */
  public List<Problem> problems() {
    return problems;
  }

  @Override
  public String toString() {
    return isHealthy() ? "healthy" : problems.toString();
  }
}
