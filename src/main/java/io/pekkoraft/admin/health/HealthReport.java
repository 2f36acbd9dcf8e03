package io.pekkoraft.admin.health;

import io.pekkoraft.admin.Problem;
import java.util.List;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The result of one of the health checks that {@link Health} runs on a node. This class is
 * immutable.
 */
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

  /**
   * Creates a report for the given number of checked peers. The report keeps only the first {@link
   * #MAX_PROBLEMS} of the given problems.
   */
  public static HealthReport of(int peers, List<Problem> problems) {
    return new HealthReport(peers, problems.stream().limit(MAX_PROBLEMS).toList());
  }

  /** Whether the check has found no problems. */
  public boolean isHealthy() {
    return problems.isEmpty();
  }

  /** Returns the number of peers (Raft group members on this node) that were checked. */
  public int peers() {
    return peers;
  }

  /**
   * Returns the problems that made the check fail. One fault, such as a full disk, can cause the
   * same problem in several Raft groups on this node. If the affected peers have the same id, such
   * a problem is listed once, and names their groups.
   */
  public List<Problem> problems() {
    return problems;
  }

  @Override
  public String toString() {
    return isHealthy() ? "healthy" : problems.toString();
  }
}
