package io.pekkoraft.internal.core.raft.feature.roundtrip;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.append;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.at;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entry;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.index;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.term;
import static io.pekkoraft.internal.core.raft.role.SnapshotDsl.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Check;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter.Take;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotChecked;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotRestorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Restorable;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.protocol.ClientMessage.Explain;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StateRoundTripsTest {
  private final PeerUnderTest follower =
      given().inTerm(1).withSettings("monitoring.round-trip.max-size = 8 MiB").follower();
  private long lastIndex;

  private void appliesCommand() {
    var previous = at(term(lastIndex == 0 ? 0 : 1), index(lastIndex));
    lastIndex++;
    follower.receives(append(1, P2, previous, lastIndex, entry(1, "a")));
  }

  private void receivesHeartbeat() {
    follower.receives(append(1, P2, at(term(1), index(lastIndex)), lastIndex));
  }

  private boolean beginsCheck() {
    return !follower.drainSnapshotWrites(Check.class).isEmpty();
  }

  private boolean reportsFault() {
    var reply = TestInbox.<Explanation>create();
    follower.receives(new Explain(reply.getRef()));
    return reply.receiveMessage().problems().stream()
        .anyMatch(problem -> problem.kind() == Problem.Kind.STATE_NOT_SERIALIZABLE);
  }

  @Test
  @DisplayName("a peer checks its state after the first command, and then at doubling intervals")
  void growingIntervals() {
    var checkedAtMillis = new ArrayList<Integer>();
    for (var millis = 0; millis < 400; millis += 10) {
      appliesCommand();
      if (beginsCheck()) {
        checkedAtMillis.add(millis);
        follower.receives(new Restorable(100));
      }
      follower.advanceTime(Duration.ofMillis(10));
    }
    assertThat(checkedAtMillis).isEqualTo(List.of(0, 10, 30, 70, 150, 310));
  }

  @Test
  @DisplayName("the last command is checked after the pause, which is longer for a large state")
  void pause() {
    appliesCommand();
    assertThat(beginsCheck()).isTrue();
    appliesCommand();
    assertThat(beginsCheck()).as("during a check").isFalse();
    follower.receives(new Restorable(1_000_000));

    follower.advanceTime(Duration.ofSeconds(9));
    receivesHeartbeat();
    assertThat(beginsCheck()).isFalse();
    follower.advanceTime(Duration.ofSeconds(1));
    receivesHeartbeat();
    assertThat(beginsCheck()).isTrue();

    follower.receives(new Restorable(1));
    follower.advanceTime(Duration.ofMinutes(1));
    receivesHeartbeat();
    assertThat(beginsCheck()).as("of an unchanged state").isFalse();
  }

  @Test
  @DisplayName("a state that was too large is left to the snapshots")
  void tooLarge() {
    appliesCommand();
    assertThat(beginsCheck()).isTrue();
    follower.receives(new NotChecked());
    follower.advanceTime(Duration.ofMinutes(1));
    appliesCommand();
    assertThat(beginsCheck()).isFalse();
  }

  @Test
  @DisplayName("a peer takes a snapshot of a large state that has been unchecked for an hour")
  void overdueSnapshot() {
    appliesCommand();
    assertThat(beginsCheck()).isTrue();
    follower.receives(new NotChecked());

    follower.advanceTime(Duration.ofMinutes(59));
    receivesHeartbeat();
    assertThat(follower.drainSnapshotWrites(Take.class)).isEmpty();

    follower.advanceTime(Duration.ofMinutes(1));
    receivesHeartbeat();
    assertThat(follower.drainSnapshotWrites(Take.class)).hasSize(1);
  }

  @Test
  @DisplayName("the checks in memory resume when a snapshot shows that the state is small again")
  void smallAgain() {
    appliesCommand();
    assertThat(beginsCheck()).isTrue();
    follower.receives(new NotChecked());
    follower.receives(new Taken(snapshot(at(term(1), index(1)), "a")));

    follower.advanceTime(Duration.ofHours(1));
    receivesHeartbeat();
    assertThat(follower.drainSnapshotWrites(Take.class)).isEmpty();
    appliesCommand();
    assertThat(beginsCheck()).isTrue();
  }

  @Test
  @DisplayName("a fault is in the status until a later check or a later snapshot succeeds")
  void fault() {
    appliesCommand();
    follower.receives(new NotRestorable(LogIndex.of(1), "on purpose"));
    assertThat(reportsFault()).isTrue();
    follower.receives(new Restorable(1));
    assertThat(reportsFault()).isFalse();

    follower.receives(new NotRestorable(LogIndex.of(1), "on purpose"));
    appliesCommand();
    follower.receives(new Taken(snapshot(at(term(1), index(2)), "a,a")));
    assertThat(reportsFault()).isFalse();
  }
}
