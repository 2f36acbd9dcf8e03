package io.pekkoraft.admin;

import io.pekkoraft.PeerId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * Explains why a peer (a member of a Raft group) makes no progress or only slow progress, as far as
 * the peer itself can determine. For example, the explanation may report that the peer's disk is
 * stalled or that the peer has no leader. New versions may add record components.
 *
 * @param status the status of the peer, or empty if the peer did not respond
 * @param problems the problems that were found, with the most severe first. A leader also reports
 *     the problems of its followers
 */
@ApiMayChange
public record Explanation(
    String group, PeerId peer, Optional<RaftStatus> status, List<Problem> problems) {

  @InternalApi
  public Explanation {
    problems =
        problems.stream()
            .map(problem -> problem.ofPeer(group, problem.peer().orElse(peer)))
            .sorted(Comparator.comparing(Problem::severity))
            .toList();
  }

  /** Returns the role of the peer, or empty if the peer did not respond. */
  public Optional<RaftStatus.Role> role() {
    return status.map(RaftStatus::role);
  }

  /**
   * Returns true if the peer works correctly, which means that none of the problems is an
   * {@linkplain Problem.Severity#ERROR error}. The group may continue to commit entries even if the
   * result is false, for example when the states of the peers have diverged.
   */
  public boolean isProgressing() {
    return problems.stream().noneMatch(problem -> problem.severity() == Problem.Severity.ERROR);
  }

  /**
   * Returns the peer's name and role, its problems, and the advice for the operator, normally as
   * one line of text.
   */
  public String description() {
    var name = role().map(known -> peer + " (" + known + ")").orElse(peer.value());
    if (problems.isEmpty()) {
      return name + ": no problems found";
    }
    var texts = problems.stream().map(this::text).collect(Collectors.joining("; ", name + " ", ""));
    var advice = problems.stream().flatMap(problem -> problem.advice().stream()).toList();
    return advice.isEmpty() ? texts : texts + ". " + String.join(" ", advice);
  }

  private String text(Problem problem) {
    var follower = problem.peer().filter(other -> !other.equals(peer));
    return follower.map(id -> "has a follower " + id + " that ").orElse("") + problem.text();
  }
}
