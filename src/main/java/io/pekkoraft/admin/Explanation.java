package io.pekkoraft.admin;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Explains why a peer makes no progress or only slow progress, as far as the peer itself can tell.
 *
 * @param role empty if the peer did not answer
 * @param term the current term of the peer; 0 if it is unknown
 * @param diagnostics the facts about the peer's state; the {@linkplain Diagnostic#isObstacle
 *     obstacles} come first
 */
public record Explanation(
    PeerId peer,
    String group,
    Optional<RaftStatus.Role> role,
    Term term,
    List<Diagnostic> diagnostics) {
  public Explanation {
    diagnostics =
        diagnostics.stream()
            .sorted((a, b) -> Boolean.compare(b.isObstacle(), a.isObstacle()))
            .toList();
  }

  /**
   * Whether the peer works correctly: no diagnostic {@linkplain Diagnostic#isObstacle is an
   * obstacle}. The group may continue to commit even if this is false. For example, a group whose
   * peers' {@linkplain Diagnostic.StateDiverged states have diverged} still commits, although its
   * results may be wrong.
   */
  public boolean isProgressing() {
    return diagnostics.stream().noneMatch(Diagnostic::isObstacle);
  }

  /** The peer's name and role and all diagnostics, as one line of text. */
  public String description() {
    var name = role.map(known -> peer + " (" + known + ")").orElse(peer.value());
    return diagnostics.isEmpty()
        ? name + ": no problems found"
        : diagnostics.stream()
            .map(Diagnostic::description)
            .collect(Collectors.joining("; ", name + " ", ""));
  }
}
