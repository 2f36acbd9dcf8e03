package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.DiskMap;
import io.pekkoraft.FullTier;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.KeyedMachine.Writes;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.CommandRefused.Reason;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests {@link RaftGroup#localState} in one actor system. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class LocalStateTest {
  private static final ReadConsistency LATEST = ReadConsistency.linearizable();

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.client.timeout = 40s")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  record Add() implements Command<Integer>, CborSerializable {}

  static final class Cell {
    int value;
    final AtomicInteger releases = new AtomicInteger();

    Cell(int value) {
      this.value = value;
    }
  }

  /** Changes its state in place, and says so by freezing it into a copy. */
  static final class InPlace extends StateMachine<Cell> {
    @Override
    public Cell emptyState() {
      return new Cell(0);
    }

    @Override
    public CommandHandler<Cell> commandHandler() {
      return (context, cell, command) -> Effect().persist(cell).thenReply(++cell.value);
    }

    @Override
    public QueryHandler<Cell> queryHandler() {
      return (cell, query) -> cell.value;
    }

    @Override
    public SnapshotFormat<Cell> snapshotFormat(Serialization serialization) {
      return new SnapshotFormat<>() {
        @Override
        public void write(Cell cell, OutputStream out) throws IOException {
          new DataOutputStream(out).writeInt(cell.value);
        }

        @Override
        public Cell read(InputStream in) throws IOException {
          return new Cell(new DataInputStream(in).readInt());
        }

        @Override
        public Cell freeze(Cell cell) {
          return new Cell(cell.value);
        }

        @Override
        public void release(Cell frozen) {
          frozen.releases.incrementAndGet();
        }
      };
    }
  }

  record Items(List<String> items) implements CborSerializable {}

  /** Changes its state in place without saying so. */
  static final class Mutating extends StateMachine<Items> {
    @Override
    public Items emptyState() {
      return new Items(new ArrayList<>());
    }

    @Override
    public CommandHandler<Items> commandHandler() {
      return (context, state, command) -> {
        state.items().add("item");
        return Effect().persist(state).thenReply(state.items().size());
      };
    }

    @Override
    public QueryHandler<Items> queryHandler() {
      return (state, query) -> state.items().size();
    }
  }

  private static void assertRefused(CompletionStage<?> request, Reason reason, String text) {
    assertThatThrownBy(() -> await(request))
        .cause()
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(
            CommandRefused.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Test
  @DisplayName("the state is the peer's own object, has its index, and stays as it is")
  void immutable() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "plain", PeerId.setOf("p1"), KeyedMachine::new);
    assertThat(await(group.localState(Writes.class, LATEST)).state().count()).isZero();
    await(group.propose(Write.of("a")));
    var published =
        await(group.subscribe(Object.class, LogIndex.ZERO).runWith(Sink.head(), kit.system()));
    var first = await(group.localState(Writes.class, LATEST));
    assertThat(first.index()).isGreaterThanOrEqualTo(published.index());

    for (var level :
        List.of(
            ReadConsistency.lease(),
            ReadConsistency.follower(),
            ReadConsistency.session(),
            ReadConsistency.stale(Duration.ofHours(1)),
            ReadConsistency.atLeast(first.index()))) {
      assertThat(await(group.localState(Writes.class, level)).state()).isSameAs(first.state());
    }
    await(group.propose(Write.of("b")));

    var second = await(group.localState(Writes.class, LATEST));
    assertThat(List.of(first.state(), second.state()))
        .containsExactly(new Writes(1), new Writes(2));
    assertThat(second.index()).isGreaterThan(first.index());
    assertRefused(
        group.localState(Writes.class, ReadConsistency.atLeast(second.index().plus(100))),
        Reason.NO_SUCH_INDEX,
        "has not committed");
    assertThatThrownBy(() -> await(group.localState(String.class, LATEST)))
        .cause()
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Writes, not a java.lang.String");
  }

  @Test
  @DisplayName("a state that is changed in place is handed out frozen, and is released once")
  void frozen() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "frozen", PeerId.setOf("p1"), InPlace::new);
    await(group.propose(new Add()));
    var local = await(group.localState(Cell.class, LATEST));
    var cell = local.state();
    await(group.propose(new Add()));
    assertThat(cell.value).isOne();
    assertThat(cell.releases).hasValue(0);

    local.close();
    local.close();

    assertThat(cell.releases).hasValue(1);
    assertThatThrownBy(local::state).hasMessageContaining("is closed");
  }

  @Test
  @DisplayName("a view of a state on disk outlasts a flush, and a watch from it outlasts a restart")
  void onDisk() throws Exception {
    var peers = PeerId.setOf("p1");
    var group = RaftGroup.spawn(kit.system(), "disk", peers, KeyedMachine.OnDisk::new);
    await(group.propose(Write.of("/a/1")));
    var local = await(group.localState(DiskMap.class, LATEST));
    await(group.propose(Write.of("/a/2", "/b")));
    // The request is refused while the peer takes a snapshot of its own accord.
    awaitUntil(() ->
        await(
            group
                .admin()
                .takeSnapshot(peers.first(), Duration.ofSeconds(40))
                .handle((_, failure) -> failure == null)));
    assertThat(local.state().entries(new byte[0])).hasSize(1);

    await(group.stop());
    var restarted = RaftGroup.spawn(kit.system(), "disk", peers, KeyedMachine.OnDisk::new);

    var next = restarted.subscribe(Changed.class, Keys.prefix("/a/"), local.index());
    assertThat(await(next.runWith(Sink.head(), kit.system())).values())
        .extracting(Changed::key)
        .containsExactly("/a/2");
    assertThatThrownBy(() -> local.state().entries(new byte[0]).toList())
        .as("the view of the closed store")
        .isInstanceOf(IllegalStateException.class);
    local.close();
  }

  @Test
  @DisplayName("a state that a handler was seen to mutate is refused")
  void mutated() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "mutated", PeerId.setOf("p1"), Mutating::new);
    await(group.propose(new Add()));
    assertRefused(group.localState(Items.class, LATEST), Reason.NO_LOCAL_STATE, "Items.items");
  }

  @Test
  @DisplayName("a node on which no peer starts in time says that it has none")
  void noPeer() {
    var settings =
        RaftSettings.create(kit.system(), ConfigFactory.parseString("client.timeout = 50ms"));
    var group = RaftGroup.of(kit.system(), "absent", PeerId.setOf("p1"), settings);
    assertRefused(group.localState(Writes.class, LATEST), Reason.NO_LOCAL_STATE, "runs no peer");
  }

  @Test
  @DisplayName("a request beyond the caller's limit is refused at once")
  void burst() {
    var limit = ConfigFactory.parseString("limits-for-tests.client.max-pending = 1");
    var settings = RaftSettings.create(kit.system(), limit);
    var group = RaftGroup.of(kit.system(), "absent", PeerId.setOf("p1"), settings);
    var first = group.localState(Writes.class, LATEST).toCompletableFuture();

    assertThat(group.localState(Writes.class, LATEST))
        .failsWithin(Duration.ZERO)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(RaftException.Overloaded.class);

    first.cancel(false);
    assertThat(group.localState(Writes.class, LATEST)).isNotDone();
  }
}
