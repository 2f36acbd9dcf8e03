package io.pekkoraft.internal.core.raft.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.settings.PeerSettings.Proposals;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PendingRepliesTest {
  private static final Proposals ANY_LIMITS = new Proposals(1, 1, 1);

  private final TestInbox<StatusReply<Object>> client = TestInbox.create();
  private final PendingReplies pending = new PendingReplies(ANY_LIMITS);

  @Test
  @DisplayName("a client receives only the outcome of its own entry")
  void repliesOnlyWithTheMatchingOutcome() {
    pending.add(LogIndex.of(5), 0, client.getRef(), LeaderCommands::reply);

    pending.applied(LogIndex.of(4), new Outcome("four", null));
    assertThat(client.hasMessages()).isFalse();

    pending.applied(LogIndex.of(5), new Outcome("five", null));
    assertThat(client.receiveMessage().getValue()).isEqualTo("five");
  }

  @Test
  @DisplayName(
      "applying a later entry before a client's entry is a SafetyViolation, and the client keeps"
          + " waiting for its own outcome")
  void laterEntryAppliedFirst() {
    pending.add(LogIndex.of(5), 0, client.getRef(), LeaderCommands::reply);

    assertThatThrownBy(() -> pending.applied(LogIndex.of(6), new Outcome("six", null)))
        .isInstanceOf(SafetyViolation.class)
        .hasMessageContaining("index 6 was applied, but not the one at index 5");
    assertThat(client.hasMessages()).isFalse();

    pending.applied(LogIndex.of(5), new Outcome("five", null));
    assertThat(client.receiveMessage().getValue()).isEqualTo("five");
  }
}
