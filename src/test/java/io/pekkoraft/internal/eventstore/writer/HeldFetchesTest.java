package io.pekkoraft.internal.eventstore.writer;

import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static io.pekkoraft.internal.eventstore.TestEvents.failureOf;
import static io.pekkoraft.internal.eventstore.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GroupId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.FeedPosition;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NewStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeldFetchesTest {
  private final ScriptedGroup group = new ScriptedGroup();
  private final ScriptedGroup.Node one = group.new Node();

  @BeforeEach
  void electOne() {
    group.elect(one, 0);
    group.settle();
  }

  private static Fetch fetch(Kind kind, String name) {
    return new Fetch(0, new Feed(kind, name), FeedPosition.START, 1, Long.MAX_VALUE, true);
  }

  @Test
  @DisplayName("a commit answers the fetches that it concerns at once, and no others")
  void pushes() {

    var concerned =
        Stream.of(
                fetch(Kind.EVENTS_BY_TAG, "a"),
                fetch(Kind.EVENTS_BY_TYPE, "A"),
                fetch(Kind.EVENTS_BY_ID, "A|1"),
                fetch(Kind.IDS, ""),
                fetch(Kind.STATES_BY_TAG, "t"),
                fetch(Kind.STATES_BY_TYPE, "S"))
            .map(one::submit)
            .toList();
    var other = one.submit(fetch(Kind.EVENTS_BY_TAG, "other"));
    one.submit(append("A|1", 1, 1));
    one.submit(new SaveState("S|1", state(1, 1, 1)));
    group.decide();
    assertThat(concerned).noneMatch(CompletableFuture::isDone);

    group.settle();

    assertThat(concerned).allMatch(page -> page.isDone() && page.join().entries().size() == 1);
    assertThat(other).isNotDone();
  }

  @Test
  @DisplayName("a fetch is not held if a commit has overtaken its read")
  void overtaken() {

    one.submit(append("A|1", 1, 1));
    group.decide();
    var page = one.submit(fetch(Kind.IDS, ""));
    group.host.runTasks();

    group.commitOne();
    group.settle();

    assertThat(page).isCompleted();
  }

  @Test
  @DisplayName("an idle fetch ends with an empty page, and asks nothing of the Raft group")
  void idle() {

    var page = one.submit(fetch(Kind.IDS, ""));
    group.decide();

    group.host.pass(HeldFetches.MAX_HOLD);

    assertThat(page).isCompletedWithValue(new FeedPage(List.of(), FeedPosition.START, 0));
    assertThat(group.fenceReads).isZero();
    assertThat(group.uncommitted).isEmpty();
  }

  @Test
  @DisplayName("a deposed leader refuses the fetches that it holds")
  void deposed() {

    var page = one.submit(fetch(Kind.IDS, ""));
    group.decide();

    group.elect(group.new Node(), 0);
    one.writer.leadershipLost();
    group.settle();

    assertThat(failureOf(page)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a leader that has stopped holds no fetch")
  void stopped() {

    one.isStopped = true;
    group.elect(group.new Node(), 0);
    group.settle();

    assertThat(failureOf(one.run(fetch(Kind.IDS, "")))).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName(
      "a new group with a copy of the data accepts the positions up to the copy, and never a later"
          + " one")
  void restored() {

    var first = fetch(Kind.EVENTS_BY_TYPE, "A").withoutWaiting();
    one.run(append("A|1", 1, 2));
    var inBackup = first.after(one.run(first).join());
    var backup = Mutations.builder();
    group.data.scan(new byte[0], new byte[] {-1}, (key, value) -> backup.put(key, value) != null);
    one.run(append("A|1", 3, 3));
    var afterBackup = first.after(one.run(first).join());

    var restored = new ScriptedGroup();
    restored.data.write(backup.build());
    restored.fence = NewStore.fenceOf(GroupId.of(1));
    restored.host.pass(Duration.ofHours(1));
    var leader = restored.new Node();
    restored.elect(leader, 0);

    assertThat(failureOf(leader.run(afterBackup)))
        .hasMessageContaining("position 3 of a group that ends at 2");
    leader.run(append("A|2", 1, 5));
    assertThat(failureOf(leader.run(afterBackup))).hasMessageContaining("another history");
    assertThat(leader.run(inBackup).join().entries()).hasSize(5);
  }
}
