package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.OutsideClients.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.FullTier;
import io.pekkoraft.KeyedMachine;
import io.pekkoraft.KeyedMachine.Changed;
import io.pekkoraft.KeyedMachine.Write;
import io.pekkoraft.Keys;
import io.pekkoraft.Notification;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.OutsideClients;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.core.group.OutsidePeers;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.SessionId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link RaftClient#connect} against nodes on the loopback interface. */
@FullTier
class OutsideClientTest {
  private static final PeerId N1 = PeerId.of("n1");
  private static final PeerId N2 = PeerId.of("n2");

  @TempDir Path directory;
  @AutoClose private final OutsideClients clients = new OutsideClients();
  @AutoClose private OnePortNodes nodes;
  private ActorSystem<Void> outside;

  record Count() implements Query<Long>, CborSerializable {}

  record Unbound() implements Query<Long> {}

  record Notify(ActorRef<String> listener) implements Command<Long>, CborSerializable {}

  @BeforeEach
  void start() {
    nodes = new OnePortNodes(directory, "");
    outside = clients.start("");
  }

  private Map<PeerId, RaftGroup> spawn(
      String name, Map<PeerId, Address> addresses, Supplier<? extends StateMachine<?>> machine) {
    var groups = new TreeMap<PeerId, RaftGroup>();
    addresses.forEach((id, address) -> {
      var running = nodes.system(id.value());
      var system = running == null ? nodes.start(id.value(), address, "") : running;
      groups.put(
          id, RaftGroup.spawn(system, name, id, addresses, machine, RaftSettings.create(system)));
    });
    return groups;
  }

  @Test
  @DisplayName("a command's own timeout includes its wait for a subscription that is being opened")
  void timeoutBehindSubscription() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1");
    var client = RaftClient.connect(outside, "sum", seed(addresses.get(N1)));
    var opened = client.subscribe(Changed.class).to(Sink.ignore()).run(outside);
    var patient = client.withTimeout(Duration.ofMinutes(1)).propose(new Add(2));

    assertThatThrownBy(() -> await(client.withTimeout(Duration.ofMillis(50)).propose(new Add(1))))
        .hasMessageContaining("had no effect");
    assertThat(opened.toCompletableFuture()).isNotDone();

    spawn("sum", addresses, SumMachine::new);
    assertThat(await(patient)).isEqualTo(2);
    assertThat(await(client.propose(new Add(10)))).isEqualTo(12);
  }

  @Test
  @DisplayName("a command with an ActorRef is refused, and the error names the cause")
  void actorRef() {
    var addresses = OnePortNodes.freeAddresses("n1");
    spawn("sum", addresses, SumMachine::new);
    var client = RaftClient.connect(outside, "sum", seed(addresses.get(N1)));

    assertThatThrownBy(() -> await(client.propose(new Notify(outside.ignoreRef()))))
        .hasMessageContaining("An outside client cannot send or receive an ActorRef");
  }

  @Test
  @DisplayName("one handle has commands, reads, subscriptions and locks, and opens no port")
  void oneHandle() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1");
    spawn("keys", addresses, KeyedMachine::new);
    spawn("locks", addresses, Locks::stateMachine);
    var client = RaftClient.connect(outside, "keys", seed(addresses.get(N1)));

    assertThat(await(client.propose(Write.of("/a/0")))).isEqualTo(1);
    var state = await(client.readWithIndex(new Count()));
    await(client.propose(Write.of("/b/1", "/a/1")));
    var watched =
        client
            .subscribe(Changed.class, Keys.prefix("/a/"), state.index())
            .runWith(Sink.head(), outside);
    var all =
        client.subscribe(Changed.class).map(Notification::values).runWith(Sink.head(), outside);
    await(client.propose(Write.of("/c")));

    assertThat(state.result()).isEqualTo(1);
    assertThat(await(watched).values()).containsExactly(new Changed("/a/1", "v0"));
    assertThat(await(all)).containsExactly(new Changed("/c", "v0"));
    for (var consistency :
        List.of(ReadConsistency.session(), ReadConsistency.follower(), ReadConsistency.lease())) {
      assertThat(await(client.read(new Count(), consistency))).isEqualTo(3);
    }
    var stale = ReadConsistency.stale(Duration.ofDays(1));
    awaitValue(() -> await(client.read(new Count(), stale)), count -> count == 3);

    var locks = Locks.start(outside, RaftClient.connect(outside, "locks", seed(addresses.get(N1))));
    var first = await(locks.acquire("job"));
    var second = locks.acquire("job");
    awaitValue(() -> await(locks.contenders("job")), contenders -> contenders.size() == 2);
    first.release();
    assertThat(await(second).token()).isGreaterThan(first.token());
    await(second).release();
    assertThat(RaftNode.find(outside)).isEmpty();

    var open = client.subscribe(Changed.class, state.index()).runWith(Sink.ignore(), outside);
    await(client.close());
    assertThatThrownBy(() -> await(open)).hasCauseInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> await(client.read(new Count()))).hasMessageContaining("is closed");
  }

  @Test
  @DisplayName("a client that knows one node applies each command once, in order, through a crash")
  void crashOfLeader() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1", "n2", "n3");
    var admin = spawn("sum", addresses, SumMachine::new).get(N1).admin();
    var leader = awaitValue(() -> await(admin.leader()), it -> it.isPresent()).orElseThrow().id();
    var client = RaftClient.connect(outside, "sum", seed(addresses.get(leader)));
    await(client.propose(new Add(0)));

    var sums = new ArrayList<CompletionStage<Long>>();
    for (var i = 0; i < 2000; i++) {
      sums.add(client.propose(new Add(1)));
    }
    await(sums.get(100));
    RaftNode.get(nodes.system(leader.value())).disconnect();

    for (var i = 0; i < sums.size(); i++) {
      assertThat(await(sums.get(i))).isEqualTo(i + 1);
    }
    assertThat(await(client.propose(new Add(1)))).isEqualTo(2001);
  }

  @Test
  @DisplayName("a client follows its group to a node that it was never told of")
  void replacedMember() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1", "n2");
    var founder = Map.of(N1, addresses.get(N1));
    nodes.start("n1", addresses.get(N1), "pekko-raft.node.accept-newcomers = on");
    var admin = spawn("sum", founder, SumMachine::new).get(N1).admin();
    var client = RaftClient.connect(outside, "sum", seed(addresses.get(N1)));
    await(client.propose(new Add(1)));

    var second = nodes.start("n2", addresses.get(N2), "");
    RaftGroup.join(second, "sum", N2, addresses, SumMachine::new, RaftSettings.create(second));
    await(admin.changeMembership(await(admin.members()).change().add(N2).remove(N1)));
    assertThat(await(client.propose(new Add(1)))).isEqualTo(2);
    nodes.stop("n1");

    assertThat(await(client.propose(new Add(1)))).isEqualTo(3);
  }

  @Test
  @DisplayName("a group that replaces the client's group gets none of its requests")
  void replacedGroup() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1");
    spawn("keys", addresses, KeyedMachine::new);
    var client = RaftClient.connect(outside, "keys", seed(addresses.get(N1)));
    var watch = client.subscribe(Changed.class).runWith(Sink.ignore(), outside);
    await(client.propose(Write.of("a")));

    nodes.stop("n1");
    var other = nodes.start("other disk", addresses.get(N1), "");
    RaftGroup.spawn(other, "keys", N1, addresses, KeyedMachine::new, RaftSettings.create(other));

    assertThatThrownBy(() -> await(watch))
        .cause()
        .hasFieldOrPropertyWithValue("reason", SubscriptionFailed.Reason.OTHER_GROUP);
    for (var request : List.of(client.read(new Count()), client.propose(Write.of("b")))) {
      assertThatThrownBy(() -> await(request))
          .cause()
          .hasFieldOrPropertyWithValue("reason", CommandRefused.Reason.OTHER_GROUP)
          .hasMessageContaining("connect a new one");
    }
    await(client.close());
    var next = RaftClient.connect(outside, "keys", seed(addresses.get(N1)));
    assertThat(await(next.read(new Count()))).isZero();
  }

  @Test
  @DisplayName("a client cannot derive the session of another client from its own")
  void unrelatedSessions() throws Exception {
    var addresses = OnePortNodes.freeAddresses("n1");
    spawn("sum", addresses, SumMachine::new);
    var peers = OutsidePeers.connect(outside, "sum", seed(addresses.get(N1)));
    var ids = new ArrayList<Long>();
    awaitValue(
        () -> {
          var reply = new CompletableFuture<StatusReply<SessionId>>();
          if (peers.<SessionId>ask(N1, OpenSession::new, Duration.ofMinutes(1), reply::complete)
              && await(reply).isSuccess()) {
            ids.add(await(reply).getValue().value());
          }
          return ids.size();
        },
        count -> count == 2);

    assertThat(Math.abs(ids.getFirst() - ids.getLast())).isGreaterThan(1L << 32);
  }

  @Test
  @DisplayName("a node with remoting serves clients, and each mistake gets an error that names it")
  void mistakes() throws Exception {
    var port = OnePortNodes.freeAddress().getPort().orElseThrow();
    var address = new Address("pekko", "nodes", "127.0.0.1", port);
    spawn("keys", Map.of(N1, address), KeyedMachine::new);
    var client = RaftClient.connect(outside, "keys", seed(address));

    assertThatThrownBy(() -> await(client.propose(Write.of("x".repeat(200_000)))))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining("max-command-size");
    assertThatThrownBy(() -> await(client.read(new Unbound())))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining("Unbound");
    assertThat(await(client.propose(Write.of("a")))).isEqualTo(1);

    var misspelled = RaftClient.connect(outside, "kyes", seed(address));
    var impatient = misspelled.withTimeout(Duration.ofMillis(50));
    var patient = misspelled.propose(Write.of("a"));
    awaitValue(
        () -> await(impatient.propose(Write.of("b")).handle((_, failure) -> failure)),
        failure ->
            failure instanceof NotLeader
                && failure.getMessage().contains("The timeout is 50ms.")
                && failure
                    .getMessage()
                    .contains(seed(address).getFirst() + ": The node runs no peer"));
    assertThat(patient.toCompletableFuture()).isNotDone();

    for (var addresses : List.of(List.<String>of(), List.of("n1"), List.of("raft://nodes@n1:1"))) {
      assertThatThrownBy(() -> RaftClient.connect(outside, "keys", addresses))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(() -> client.withTimeout(Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
