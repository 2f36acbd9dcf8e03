package io.pekkoraft.internal.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.common.values.RaftStatusValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A new group of s1, s2 and s3, which s1 leads. */
class OpeningCheckTest {
  private static final List<PeerId> VOTERS = List.copyOf(PeerId.setOf("s1", "s2", "s3"));

  private final OpeningCheck check = new OpeningCheck(null, null);

  /**
   * @param applied by the first peers; the others do not answer
   */
  private boolean passes(int term, long... applied) {
    Map<PeerId, RaftStatus> statuses = new HashMap<>();
    for (var i = 0; i < applied.length; i++) {
      statuses.put(
          VOTERS.get(i),
          RaftStatusValue.recovering(VOTERS.get(i), "events-1")
              .withRole(i == 0 ? Role.LEADER : Role.FOLLOWER)
              .withTerm(Term.of(term))
              .withLastIndex(LogIndex.of(applied[i]))
              .withLastApplied(LogIndex.of(applied[i])));
    }
    return check.passes(VOTERS, statuses);
  }

  @Test
  @DisplayName("a replica that stalls or does not answer keeps the old groups, one that lags not")
  void stalledReplica() {
    assertThat(passes(1, 10, 10)).isFalse();
    assertThat(passes(1, 20, 20, 9)).isFalse();
    assertThat(passes(1, 30, 25, 10)).isTrue();
  }

  @Test
  @DisplayName("the log of a later leader counts, because it may be shorter")
  void laterLeader() {
    assertThat(passes(1, 10, 8, 8)).isFalse();
    assertThat(passes(2, 9, 9, 9)).isTrue();
  }
}
