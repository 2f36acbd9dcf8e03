package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.StateMachine;
import io.pekkoraft.testkit.StateMachineTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/**
 * Tests that queries and their results behave the same on the leader's node as on another node,
 * where they have to cross the network.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class ResultsTest {
  sealed interface Phase {}

  record Running(String worker) implements Phase {}

  enum Ended implements Phase {
    DONE
  }

  record Page<T>(List<T> items) implements CborSerializable {}

  interface Open {}

  record Unreadable() implements Open {}

  private static final List<Phase> PHASES = List.of(new Running("w"), Ended.DONE);

  /** A command and a query whose result is a constant. */
  interface Request<R> extends Command<R>, Query<R>, CborSerializable {
    R result();
  }

  record GetEnum() implements Request<Ended> {
    @Override
    public Ended result() {
      return Ended.DONE;
    }
  }

  record GetList() implements Request<List<Phase>> {
    @Override
    public List<Phase> result() {
      return PHASES;
    }
  }

  record GetOptional() implements Request<Optional<Phase>> {
    @Override
    public Optional<Phase> result() {
      return Optional.of(PHASES.get(0));
    }
  }

  record GetPage() implements Request<Page<Phase>> {
    @Override
    public Page<Phase> result() {
      return new Page<>(PHASES);
    }
  }

  record GetObject() implements Request<Object> {
    @Override
    public Object result() {
      return PHASES.get(0);
    }
  }

  record GetOpen() implements Request<Open> {
    @Override
    public Open result() {
      return new Unreadable();
    }
  }

  record GetLarge() implements Request<String> {
    @Override
    public String result() {
      return "x".repeat(2 << 20);
    }
  }

  record Unmarked() implements Query<Long> {}

  record GetState() implements Query<PVector<Phase>>, CborSerializable {}

  private static final List<Request<?>> ORDINARY =
      List.of(new GetEnum(), new GetList(), new GetOptional(), new GetPage());

  /** Its state is a collection, which can't have the marker. */
  private static final class Machine extends StateMachine<PVector<Phase>> {
    @Override
    public PVector<Phase> emptyState() {
      return TreePVector.empty();
    }

    @Override
    public CommandHandler<PVector<Phase>> commandHandler() {
      return (context, state, command) ->
          Effect().persist(state.plusAll(PHASES)).thenReply(((Request<?>) command).result());
    }

    @Override
    public QueryHandler<PVector<Phase>> queryHandler() {
      return (state, query) -> query instanceof Request<?> request ? request.result() : state;
    }
  }

  @AutoClose private ConnectedNodes nodes;

  /** One of them runs on the leader's node, and the other does not. */
  private final List<RaftGroup> groups = new ArrayList<>();

  private final List<RaftClient> clients = new ArrayList<>();

  @BeforeAll
  void start() {
    nodes =
        new ConnectedNodes(
            """
            pekko-raft {
              election-timeout { min = 3s, max = 4s }
              client.timeout = 60s
              node.tcp.max-frame-size = 2 MiB
            }
            """,
            "p1",
            "p2");
    for (var id : List.of("p1", "p2")) {
      var system = nodes.system(id);
      var settings = RaftSettings.create(system);
      var group =
          RaftGroup.spawn(system, "jobs", PeerId.of(id), nodes.addresses(), Machine::new, settings);
      groups.add(group);
      clients.add(RaftClient.start(group));
    }
  }

  /** All ways to send a request: from each node, with and without a session, and as a query. */
  private <R> List<Supplier<CompletionStage<R>>> waysToSend(Request<R> request) {
    var ways = new ArrayList<Supplier<CompletionStage<R>>>();
    for (var group : groups) {
      ways.add(() -> group.propose(request));
      ways.add(() -> group.read(request));
    }
    for (var client : clients) {
      ways.add(() -> client.propose(request));
      ways.add(() -> client.read(request));
    }
    return ways;
  }

  @Test
  @DisplayName("an enum, a list, an Optional and a generic record are results without a marker")
  void ordinaryResults() throws Exception {
    var kit = StateMachineTestKit.create(nodes.system("p1"), new Machine());
    for (var request : ORDINARY) {
      for (var way : waysToSend(request)) {
        assertThat(await(way.get())).isEqualTo(request.result());
      }
      assertThat(kit.run(request).result()).isEqualTo(request.result());
      assertThat(kit.query(request)).isEqualTo(request.result());
    }
  }

  @Test
  @DisplayName("a result that can't cross the network is lost on every node, with its class named")
  void lostResults() {
    assertLost(new GetObject(), Running.class.getName(), "Declare the exact type");
    assertLost(new GetOpen(), Open.class.getName());
    assertLost(new GetLarge(), "java.lang.String", "max-frame-size");
  }

  private void assertLost(Request<?> request, String... parts) {
    for (var way : waysToSend(request)) {
      assertThatThrownBy(() -> await(way.get()))
          .hasCauseInstanceOf(ResultLost.class)
          .hasMessageContainingAll(parts);
    }
  }

  @Test
  @DisplayName("a query without a serializer is rejected on every node")
  void unmarkedQuery() throws Exception {
    for (var group : groups) {
      assertThatThrownBy(() -> await(group.read(new Unmarked())))
          .hasCauseInstanceOf(CommandRefused.class)
          .hasMessageContaining(Unmarked.class.getName());
    }
  }

  @Test
  @DisplayName("a state that is a collection survives a snapshot and a restart")
  void collectionAsState() throws Exception {
    await(clients.get(0).propose(new GetList()));
    var state = await(groups.get(0).read(new GetState()));

    for (var i = 0; i < groups.size(); i++) {
      var peer = PeerId.of("p" + (i + 1));
      await(groups.get(i).admin().takeSnapshot(peer, Duration.ofSeconds(60)));
      await(groups.get(i).admin().restartPeer(peer));
    }

    assertThat(await(groups.get(0).read(new GetState()))).isNotEmpty().isEqualTo(state);
  }
}
