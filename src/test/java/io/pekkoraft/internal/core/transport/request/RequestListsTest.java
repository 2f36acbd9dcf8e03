package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Seeds;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.StubTransport;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests both sides of the lists of requests between two nodes, without sockets or threads. */
class RequestListsTest {
  private static final Address CALLER = new Address("pekko", "kv", "127.0.0.1", 7401);
  private static final Address LEADER = new Address("pekko", "kv", "127.0.0.1", 7402);
  private static final PeerKey PEER = new PeerKey("kv", PeerId.of("p2"));
  private static final SerialNumber NUMBER = new SerialNumber(SessionId.of(3), 5, 4);

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load());

  private final ActorRef<Object> nobody = kit.system().ignoreRef();
  private final ClientMessageFormat format =
      new ClientMessageFormat(SerializationExtension.get(kit.system()));

  record Blob(String text) implements Command<Long>, CborSerializable {}

  private record Executed(
      ClientMessage request, Duration timeout, CompletableFuture<Object> reply) {
    void answer(Object result) {
      reply.complete(StatusReply.success(result));
    }
  }

  /** Two nodes whose tasks and messages wait until the test passes them on. */
  private final class Nodes implements NodeTransport, LocalPeers {
    final Deque<Runnable> tasks = new ArrayDeque<>();
    final List<ClientRequest> requests = new ArrayList<>();
    final List<Reply> replies = new ArrayList<>();
    final List<Executed> executed = new ArrayList<>();
    final ManualScheduler timers = new ManualScheduler();
    final DropCounters drops = new DropCounters();
    final OutboundRequests outbound;
    final OutboundLists lists;
    final InboundRequests inbound;
    Optional<NodeFormats> formats = NodeTransport.super.formatsOf(LEADER);
    GroupId callersGroup = GroupId.of(1);

    Nodes() {
      this(1000, 1000);
    }

    Nodes(int maxOutbound, int maxInbound) {
      outbound = new OutboundRequests(timers, this, format, maxOutbound);
      lists = new OutboundLists(outbound, this, format, this::callersPeers, drops, tasks::add);
      var back = new StubTransport(LEADER.toString(), 2, (_, it) -> replies.add((Reply) it));
      inbound = new InboundRequests(timers, tasks::add, back, format, maxInbound, drops);
      inbound.serve(this);
    }

    private LocalPeers callersPeers() {
      return callersGroup.equals(GroupId.of(1))
          ? this
          : new LocalPeers() {
            @Override
            public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
              return false;
            }

            @Override
            public GroupId groupIdOf(String group) {
              return callersGroup;
            }

            @Override
            public Optional<CompletionStage<Object>> askHere(
                String group, PeerId to, Function<ActorRef<Object>, ClientMessage> it, Duration t) {
              return Optional.empty();
            }
          };
    }

    CompletableFuture<Object> ask(PeerKey to, ClientMessage request, int seconds) {
      var outcome = new CompletableFuture<Object>();
      var isQueued =
          lists.offer(
              LEADER,
              to,
              request,
              Duration.ofSeconds(seconds),
              (reply, failure) ->
                  assertThat(outcome.complete(failure == null ? reply : failure)).isTrue());
      assertThat(isQueued).isTrue();
      return outcome;
    }

    CompletableFuture<Object> propose(Command<Long> command) {
      return ask(PEER, new Propose<>(command, nobody.narrow()), 5);
    }

    void runTasks() {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
    }

    /** Delivers the requests, and returns the number of messages that they have needed. */
    int deliverRequests() {
      return deliverRequests(UnaryOperator.identity());
    }

    int deliverRequests(UnaryOperator<byte[]> change) {
      runTasks();
      for (var it : requests) {
        inbound.onRequest(
            CALLER,
            new ClientRequest(
                it.from(),
                it.id(),
                it.group(),
                it.groupId(),
                it.deletedGroupId(),
                it.to(),
                it.timeoutMillis(),
                change.apply(it.request())));
      }
      var count = requests.size();
      requests.clear();
      return count;
    }

    int deliverReplies() {
      runTasks();
      replies.forEach(reply -> outbound.onReply(LEADER, reply, _ -> {}));
      var count = replies.size();
      replies.clear();
      return count;
    }

    List<Object> commands() {
      return executed.stream().map(it -> decoded(((Propose<?>) it.request()).command())).toList();
    }

    void assertIdle() {
      assertThat(outbound.size()).isZero();
      assertThat(inbound.hasRequestsInFlight()).isFalse();
      assertThat(timers.all()).allMatch(ManualScheduler.Timer::isCancelled);
    }

    @Override
    public Optional<CompletionStage<Object>> askHere(
        String group, PeerId to, Function<ActorRef<Object>, ClientMessage> request, Duration time) {
      if (!to.equals(PEER.peer())) {
        return Optional.empty();
      }
      executed.add(new Executed(request.apply(nobody), time, new CompletableFuture<>()));
      return Optional.of(executed.getLast().reply());
    }

    @Override
    public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
      return false;
    }

    @Override
    public GroupId groupIdOf(String group) {
      return GroupId.of(1);
    }

    @Override
    public Optional<NodeFormats> formatsOf(Address node) {
      return formats;
    }

    @Override
    public void send(Address node, NodeMessage message, int bytes) {
      requests.add((ClientRequest) message);
    }

    @Override
    public void start(Listener listener) {}

    @Override
    public String self() {
      return CALLER.toString();
    }

    @Override
    public long uid() {
      return 1;
    }

    @Override
    public int maxFrameBytes() {
      return 2 << 20;
    }

    @Override
    public void reconnect(Address node) {}
  }

  private Object decoded(Command<?> command) {
    return command instanceof SerializedCommand<?> it ? format.codec().decode(it.bytes()) : command;
  }

  private static Throwable errorOf(CompletableFuture<Object> outcome) {
    assertThat(outcome).isCompleted();
    return ((StatusReply<?>) outcome.resultNow()).getError();
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  @DisplayName("waiting requests share a message, and keep their order, timeouts and outcomes")
  void oneMessage() {
    var nodes = new Nodes();
    var read = new Read<>(new Get(), ReadConsistency.lease(), nobody.narrow());
    var atLeast = ReadConsistency.atLeast(LogIndex.of(9));
    var readWithIndex = new ReadWithIndex<>(new Get(), atLeast, nobody.narrow());
    var outcomes =
        List.of(
            nodes.ask(PEER, new Propose<>(new Add(1), nobody.narrow()), 1),
            nodes.ask(PEER, new ProposeOnce<>(NUMBER, new Add(2), nobody.narrow()), 4),
            nodes.ask(PEER, read, 2),
            nodes.ask(PEER, readWithIndex, 3));

    assertThat(nodes.deliverRequests()).isOne();
    var executed = nodes.executed;
    assertThat(executed).extracting(it -> it.timeout().toSeconds()).containsExactly(1L, 4L, 2L, 3L);
    assertThat(decoded(((Propose<?>) executed.get(0).request()).command())).isEqualTo(new Add(1));
    var once = (ProposeOnce<?>) executed.get(1).request();
    assertThat(List.of(once.number(), decoded(once.command()))).containsExactly(NUMBER, new Add(2));
    assertThat(executed.get(2).request()).isEqualTo(read);
    assertThat(executed.get(3).request()).isEqualTo(readWithIndex);

    var indexed = new IndexedResult<>(7L, LogIndex.of(11));
    executed.get(3).answer(indexed);
    executed.get(2).answer(6L);
    executed.get(1).reply().complete(StatusReply.error(new CommandFailed("No such key", null)));
    assertThat(nodes.deliverReplies()).isOne();
    assertThat(outcomes.get(0)).isNotDone();
    assertThat(errorOf(outcomes.get(1)))
        .isInstanceOf(CommandFailed.class)
        .hasMessage("No such key");
    assertThat(outcomes.get(2).resultNow()).isEqualTo(StatusReply.success(6L));
    assertThat(outcomes.get(3).resultNow()).isEqualTo(StatusReply.success(indexed));

    executed.get(0).answer(1L);
    nodes.deliverReplies();
    assertThat(outcomes.get(0).resultNow()).isEqualTo(StatusReply.success(1L));
    nodes.assertIdle();
  }

  @Test
  @DisplayName("a node that is not known to read lists gets single requests, in order")
  void olderNode() {
    var release040 = new NodeFormats(FormatVersions.OF_0_4_0, FormatVersions.OF_0_4_0);
    for (var formats : List.of(Optional.of(release040), Optional.<NodeFormats>empty())) {
      var nodes = new Nodes(2, 2);
      nodes.formats = formats;
      var outcomes = List.of(nodes.propose(new Add(1)), nodes.propose(new Add(2)));
      nodes.runTasks();

      assertThat(nodes.requests).hasSize(2).noneMatch(it -> RequestListFormat.isList(it.request()));
      nodes.deliverRequests();
      assertThat(nodes.commands()).containsExactly(new Add(1), new Add(2));
      nodes.executed.forEach(it -> it.answer(3L));
      nodes.deliverReplies();
      assertThat(outcomes).allMatch(it -> it.resultNow().equals(StatusReply.success(3L)));
      nodes.assertIdle();
    }
  }

  @Test
  @DisplayName("the requests of a list that a rolled-back node cannot read may be sent again")
  void rolledBackNode() {
    var nodes = new Nodes();
    var outcome = nodes.propose(new Add(1));

    nodes.deliverRequests(list -> {
      list[1] = '?';
      return list;
    });
    nodes.deliverReplies();

    assertThat(nodes.executed).isEmpty();
    assertThat(errorOf(outcome)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a list reaches neither another group of the same name nor a missing peer")
  void wrongReceiver() {
    var nodes = new Nodes();
    var other = new PeerKey("kv", PeerId.of("p3"));
    var toMissingPeer = nodes.ask(other, new Propose<>(new Add(1), nobody.narrow()), 5);
    nodes.deliverRequests();
    nodes.callersGroup = GroupId.of(2);
    var toOtherGroup = nodes.propose(new Add(1));
    nodes.deliverRequests();
    nodes.deliverReplies();

    assertThat(nodes.executed).isEmpty();
    assertThat(errorOf(toMissingPeer)).isInstanceOf(NotLeader.class);
    assertThat(errorOf(toOtherGroup)).isInstanceOf(NotLeader.class);
    nodes.assertIdle();
  }

  @Test
  @DisplayName("a repeated list is executed once, and a lost reply leaves only its outcome unknown")
  void unreliableNetwork() {
    var nodes = new Nodes();
    var lost = nodes.propose(new Add(1));
    var repeated = nodes.propose(new Add(2));
    nodes.runTasks();
    nodes.requests.add(nodes.requests.getFirst());
    nodes.deliverRequests();
    assertThat(nodes.commands()).containsExactly(new Add(1), new Add(2));

    nodes.executed.get(0).answer(1L);
    nodes.runTasks();
    nodes.replies.clear();
    nodes.executed.get(1).answer(3L);
    nodes.runTasks();
    nodes.replies.add(nodes.replies.getFirst());
    nodes.deliverReplies();
    assertThat(lost).isNotDone();
    nodes.outbound.failRequestsTo(LEADER, nodes.outbound.latestRequestNumber());

    assertThat(errorOf(lost)).isInstanceOf(OutcomeUnknown.class);
    assertThat(repeated.resultNow()).isEqualTo(StatusReply.success(3L));
    nodes.assertIdle();
  }

  @Test
  @DisplayName("the limits of both nodes count each request of a list, until it ends in any way")
  void limits() {
    var nodes = new Nodes(3, 2);
    for (var round = 0; round < 2; round++) {
      nodes.executed.clear();
      var outcomes = new ArrayList<CompletableFuture<Object>>();
      for (var i = 0; i < 4; i++) {
        outcomes.add(nodes.propose(new Add(i)));
      }
      assertThat(errorOf(outcomes.get(3))).hasMessageContaining("to other nodes");
      nodes.deliverRequests();
      nodes.deliverReplies();
      assertThat(errorOf(outcomes.get(2))).isInstanceOf(Overloaded.class);
      assertThat(nodes.commands()).containsExactly(new Add(0), new Add(1));

      nodes.executed.get(0).answer(1L);
      nodes.executed.get(1).reply().completeExceptionally(new TimeoutException());
      nodes.deliverReplies();
      nodes.timers.all().getLast().task().run();
      assertThat(outcomes.get(1).resultNow()).isInstanceOf(TimeoutException.class);
      nodes.assertIdle();
    }
  }

  @Test
  @DisplayName("a request or a result that is too large or not serializable fails alone")
  void largeValues() {
    var nodes = new Nodes();
    var first = nodes.propose(new Add(1));
    var tooLarge = nodes.propose(new Blob("x".repeat(2 << 20)));
    var large = nodes.propose(new Blob("x".repeat(1 << 20)));
    var last = nodes.propose(new Add(2));
    var alsoLast = nodes.propose(new Add(3));
    nodes.deliverRequests();
    assertThat(errorOf(tooLarge)).isInstanceOf(CommandRefused.class);
    assertThat(nodes.executed).hasSize(4);

    nodes.executed.get(0).answer("x".repeat(2 << 20));
    nodes.executed.get(1).answer(1L);
    nodes.executed.get(2).answer(new Object());
    nodes.executed.get(3).answer(2L);
    nodes.deliverReplies();

    assertThat(errorOf(first)).isInstanceOf(ResultLost.class);
    assertThat(large.resultNow()).isEqualTo(StatusReply.success(1L));
    assertThat(errorOf(last)).isInstanceOf(ResultLost.class);
    assertThat(alsoLast.resultNow()).isEqualTo(StatusReply.success(2L));
    nodes.assertIdle();
  }

  @Test
  @DisplayName("damaged lists and replies throw nothing, and leave no request behind")
  void fuzz() {
    var malformed = 0L;
    for (var seed = 1; seed <= 200 * Seeds.count(5); seed++) {
      var random = new SplittableRandom(seed);
      var nodes = new Nodes();
      var outcomes =
          List.of(
              nodes.propose(new Add(1)),
              nodes.ask(PEER, new ProposeOnce<>(NUMBER, new Add(2), nobody.narrow()), 5),
              nodes.ask(PEER, new Read<>(new Get(), nobody.narrow()), 5));
      var damagesList = random.nextBoolean();

      nodes.deliverRequests(list -> damagesList ? damaged(list, random) : list);
      nodes.executed.forEach(it -> it.answer(new IndexedResult<>(1L, LogIndex.of(1))));
      nodes.runTasks();
      if (!damagesList) {
        nodes.replies.replaceAll(
            it -> new Reply(it.from(), it.id(), damaged(it.content(), random)));
      }
      nodes.deliverReplies();
      nodes.timers.all().getFirst().task().run();

      assertThat(outcomes).as("seed %d", seed).allMatch(CompletableFuture::isDone);
      assertThat(nodes.drops.counters().failed()).as("seed %d", seed).isZero();
      nodes.assertIdle();
      malformed += nodes.drops.counters().malformed();
    }
    assertThat(malformed).isGreaterThan(50);
  }

  private static byte[] damaged(byte[] sample, SplittableRandom random) {
    var size = random.nextInt(4) == 0 ? random.nextInt(1, sample.length + 8) : sample.length;
    var bytes = Arrays.copyOf(sample, size);
    bytes[random.nextInt(size)] = (byte) random.nextInt();
    return bytes;
  }
}
