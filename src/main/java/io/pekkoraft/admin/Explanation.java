package io.pekkoraft.admin;

import io.pekkoraft.PeerId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * Explains why a peer makes no progress or only slow progress, as far as the peer itself can tell.
 * New versions may add components.
 *
 * @param status empty if the peer did not answer
 * @param problems the most severe first, and causes before their effects. A leader also reports
 *     problems of its followers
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

  /** The role of the peer; empty if it did not answer. */
  public Optional<RaftStatus.Role> role() {
    return status.map(RaftStatus::role);
  }

  /**
   * Whether the peer works correctly: no problem is an {@linkplain Problem.Severity#ERROR error}.
   * The group may continue to commit even if this is false, as it does with diverged states.
   */
  public boolean isProgressing() {
    return problems.stream().noneMatch(problem -> problem.severity() == Problem.Severity.ERROR);
  }

  /** The peer's name and role, its problems and the advice, as one line of text. */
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
