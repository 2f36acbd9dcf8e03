package io.pekkoraft.javadsl;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.ProcessingSuccess;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Pekko's {@code ManualTime} drives the timers of peers and clients, so that an
 * application's tests can control the time.
 */
@FullTier
class ManualTimeTest {
  private static final Set<PeerId> THREE = PeerId.setOf("p1", "p2", "p3");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ManualTime.config()
              .withFallback(ConfigFactory.parseString("pekko-raft.temporary-data-dir = on")));
  private final ManualTime time = ManualTime.get(kit.system());
  private final Map<PeerId, ActorRef<ClientMessage>> peers = new TreeMap<>();

  record Increment() implements Command<Long>, CborSerializable {}

  record IncrementAfter(long minutes) implements Command<Instant>, CborSerializable {}

  record Get() implements Query<Long>, CborSerializable {}

  record Count(long value) implements CborSerializable {}

  static final class Counter extends StateMachine<Count> {
    @Override
    public Count emptyState() {
      return new Count(0);
    }

    @Override
    public CommandHandler<Count> commandHandler() {
      return (context, count, command) ->
          command instanceof IncrementAfter later
              ? Effect()
                  .none()
                  .thenStartTimer("later", Duration.ofMinutes(later.minutes()), new Increment())
                  .thenReply(context.timestamp())
              : Effect()
                  .persist(new Count(count.value() + 1))
                  .thenPublish(count.value() + 1)
                  .thenReply(count.value() + 1);
    }

    @Override
    public QueryHandler<Count> queryHandler() {
      return (count, query) -> count.value();
    }
  }

  @AfterEach
  void shutdown() {
    kit.shutdownTestKit();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @DisplayName("a group with default settings elects a leader, and serves a command and a session")
  void servesCommands(int size) {
    var ids = size == 1 ? PeerId.setOf("p1") : THREE;
    var group = RaftGroup.spawn(kit.system(), "counter", ids, Counter::new);
    var step = Duration.ofMillis(100);
    assertThat(whileTimePasses(step, group.propose(new Increment()))).isEqualTo(1);
    assertThat(whileTimePasses(step, RaftClient.start(group).propose(new Increment())))
        .isEqualTo(2);
  }

  @Test
  @DisplayName("peers with an election timeout of minutes elect a leader in minutes of manual time")
  void longTimeouts() {
    spawnThree("election-timeout { min = 1 minute, max = 2 minutes }");
    assertThat(awaitLeader(Duration.ofMinutes(2)).isLeader()).isTrue();
  }

  @Test
  @DisplayName("a healthy group keeps its leader and its term in jumps of any length")
  void keepsItsLeader() {
    spawnThree("");
    var before = awaitLeader(SECOND);
    for (var millis : new long[] {160, 290, 310, 1_000, 60_000, 86_400_000, 200}) {
      time.timePasses(Duration.ofMillis(millis));
    }
    var replies = kit.<StatusReply<Long>>createTestProbe();
    peers.get(before.id()).tell(new ClientMessage.Propose<>(new Increment(), replies.ref()));
    replies.expectMessage(StatusReply.success(1L));
    assertThat(peers.keySet()).allMatch(id -> status(id).term().equals(before.term()));
  }

  @Test
  @DisplayName("the other peers elect a new leader when the leader has stopped")
  void replacesItsLeader() {
    spawnThree("");
    var before = awaitLeader(SECOND);
    kit.stop(peers.remove(before.id()));
    assertThat(awaitLeader(SECOND).term()).isGreaterThan(before.term());
  }

  @Test
  @DisplayName("a leader whose followers have stopped steps down in one jump")
  void checkQuorum() {
    spawnThree("");
    var leader = awaitLeader(SECOND).id();
    THREE.stream().filter(id -> !id.equals(leader)).map(peers::remove).forEach(kit::stop);
    time.timePasses(Duration.ofMillis(250));
    assertThat(status(leader).isLeader()).isTrue();
    time.timePasses(SECOND);
    eventually(() -> assertThat(status(leader).isLeader()).isFalse());
  }

  @Test
  @DisplayName("a machine's timer fires by manual time, not earlier, and its timestamps follow")
  void machineTimer() {
    spawnThree("");
    var leader = awaitLeader(SECOND).id();
    Instant started =
        ask(leader, replyTo -> new ClientMessage.Propose<>(new IncrementAfter(60), replyTo));
    Supplier<Long> count =
        () -> ask(leader, replyTo -> new ClientMessage.Read<>(new Get(), replyTo));
    time.timePasses(Duration.ofMinutes(59));
    assertThat(count.get()).isZero();
    eventually(() -> {
      time.timePasses(Duration.ofMinutes(1));
      return assertThat(count.get()).isEqualTo(1);
    });
    Instant now =
        ask(leader, replyTo -> new ClientMessage.Propose<>(new IncrementAfter(1), replyTo));
    assertThat(now).isAfterOrEqualTo(started.plus(Duration.ofHours(1)));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @DisplayName("a subscriber outlasts jumps that exceed its timeout, and gets a timer's value")
  void subscriberOutlastsJumps(int size) {
    var ids = size == 1 ? PeerId.setOf("p1") : THREE;
    var group = RaftGroup.spawn(kit.system(), "counter", ids, Counter::new);
    var step = Duration.ofMillis(100);
    whileTimePasses(step, group.propose(new IncrementAfter(10)));
    var subscription =
        group.subscribe(Long.class).toMat(Sink.head(), Keep.both()).run(kit.system());
    whileTimePasses(step, subscription.first());

    var notification = whileTimePasses(Duration.ofMinutes(1), subscription.second());

    assertThat(notification.values()).containsExactly(1L);
  }

  @Test
  @DisplayName("a subscription outlasts the jumps that fire a timer, and gets its value")
  void subscriptionOutlastsJumps() {
    var group = RaftGroup.spawn(kit.system(), "counter", THREE, Counter::new);
    var step = Duration.ofMillis(100);
    var first = group.subscribe(Long.class).runWith(Sink.head(), kit.system());
    whileTimePasses(step, group.propose(new IncrementAfter(600)));

    for (var i = 0; i < 10; i++) {
      time.timePasses(Duration.ofHours(1));
    }

    assertThat(whileTimePasses(step, first).values()).containsExactly(1L);
  }

  @Test
  @DisplayName("a subscription to a stopped group fails by manual time")
  void subscriptionTimesOut() {
    var group = RaftGroup.spawn(kit.system(), "counter", THREE, Counter::new);
    var step = Duration.ofMillis(100);
    var all = group.subscribe(Long.class).runWith(Sink.ignore(), kit.system());
    whileTimePasses(step, group.propose(new Increment()));
    whileTimePasses(step, group.stop());

    assertThatThrownBy(() -> whileTimePasses(Duration.ofMinutes(1), all))
        .hasCauseInstanceOf(RaftException.SubscriptionFailed.class);
  }

  @Test
  @DisplayName("a journal works in real time, so manual time does not make its disk look stalled")
  void diskIsNotStalled() {
    var inMemory =
        ActorTestKit.create(ManualTime.config().withFallback(PersistenceTestKitPlugin.config()));
    var manual = ManualTime.get(inMemory.system());
    var isWriting = new CompletableFuture<Void>();
    var mayFinish = new CompletableFuture<Void>();
    try {
      var p1 = PeerId.of("p1");
      var behavior = Raft.create("counter", p1, Set.of(p1), Counter::new);
      var peer = inMemory.spawn(behavior, DispatcherSelector.fromConfig("pekko-raft.dispatcher"));
      var statuses = inMemory.<RaftStatus>createTestProbe();
      Supplier<RaftStatus> afterAStep =
          () -> {
            manual.timePasses(Duration.ofMillis(100));
            peer.tell(new ClientMessage.GetStatus(statuses.ref()));
            return statuses.receiveMessage();
          };
      eventually(() -> assertThat(afterAStep.get().lastApplied().value()).isPositive());

      PersistenceTestKit.create(inMemory.system())
          .withPolicy((id, operation) -> {
            isWriting.complete(null);
            mayFinish.join();
            return ProcessingSuccess.getInstance();
          });
      var replies = inMemory.<StatusReply<Long>>createTestProbe();
      peer.tell(new ClientMessage.Propose<>(new Increment(), replies.ref()));
      assertThat(isWriting).succeedsWithin(Duration.ofSeconds(40));

      for (var i = 0; i < 20; i++) {
        assertThat(afterAStep.get().diskStalled()).isFalse();
      }
    } finally {
      mayFinish.complete(null);
      inMemory.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a session expires after 10 minutes of manual time")
  void sessionExpires() {
    spawnThree("");
    var leader = awaitLeader(SECOND).id();
    SessionId session = ask(leader, ClientMessage.OpenSession::new);
    var replies = kit.<StatusReply<SessionId>>createTestProbe();
    var keepAlive = new ClientMessage.KeepAlive(session, 1, replies.ref());
    time.timePasses(Duration.ofMinutes(9));
    peers.get(leader).tell(keepAlive);
    replies.expectMessage(StatusReply.success(session));
    time.timePasses(Duration.ofMinutes(11));
    peers.get(leader).tell(keepAlive);
    assertThat(replies.receiveMessage().getError())
        .isInstanceOf(RaftException.SessionExpired.class);
  }

  @Test
  @DisplayName("an idle RaftClient goes on after a jump in which its session has expired")
  void clientOutlivesItsSession() {
    var client = RaftClient.start(RaftGroup.spawn(kit.system(), "counter", THREE, Counter::new));
    var step = Duration.ofMillis(100);
    whileTimePasses(step, client.propose(new Increment()));
    time.timePasses(Duration.ofHours(1));
    assertThat(whileTimePasses(step, client.propose(new Increment()))).isEqualTo(2);
  }

  @Test
  @DisplayName("a transfer to a stopped peer ends by manual time")
  void transferTimesOut() {
    spawnThree("");
    var leader = awaitLeader(SECOND).id();
    var stopped = THREE.stream().filter(id -> !id.equals(leader)).findFirst();
    kit.stop(peers.remove(stopped.orElseThrow()));
    var replies = kit.<StatusReply<PeerId>>createTestProbe();
    peers.get(leader).tell(new ClientMessage.TransferLeadership(stopped, replies.ref()));
    replies.expectNoMessage();
    time.timePasses(Duration.ofMinutes(1));
    assertThat(replies.receiveMessage().isError()).isTrue();
  }

  @Test
  @DisplayName("the requests of a RaftGroup and of a RaftClient time out by manual time")
  void clientsTimeOut() {
    var group = RaftGroup.of(kit.system(), "absent", THREE, settings("client.timeout = 1 hour"));
    var direct = group.propose(new Increment()).toCompletableFuture();
    var inSession = RaftClient.start(group).propose(new Increment()).toCompletableFuture();
    time.timePasses(Duration.ofMinutes(1));
    assertThat(direct).isNotDone();
    assertThat(inSession).isNotDone();
    for (var result : List.of(direct, inSession)) {
      assertThatThrownBy(() -> whileTimePasses(Duration.ofMinutes(30), result))
          .hasCauseInstanceOf(RaftException.class);
    }
  }

  @Test
  @DisplayName("a timeout with a fraction of a millisecond ends")
  void fractionOfAMillisecond() {
    var silent = kit.<ActorRef<String>>createTestProbe().ref();
    var reply =
        LocalAsk.<ActorRef<String>, String>ask(
            kit.system(), silent, replyTo -> replyTo, Duration.ofNanos(1_500_000));
    time.timePasses(Duration.ofMillis(2));
    assertThatThrownBy(() -> reply.get(15, SECONDS)).hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  @DisplayName("an overdue request runs no timers on its thread, which could set the time back")
  void overdueRequest() {
    var hasRun = timerThatIsDue();
    var silent = kit.<ActorRef<String>>createTestProbe().ref();

    var reply =
        LocalAsk.<ActorRef<String>, String>ask(kit.system(), silent, it -> it, Duration.ZERO);

    assertThat(hasRun).isNotDone();
    assertThatThrownBy(() -> whileTimePasses(SECOND, reply))
        .hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  @DisplayName("a single voter leads at once, and runs no timers on its thread")
  void singleVoter() {
    var hasRun = timerThatIsDue();
    var id = PeerId.of("p1");

    var behavior = Raft.create("counter", id, Set.of(id), Counter::new);
    peers.put(id, kit.spawn(behavior, DispatcherSelector.fromConfig("pekko-raft.dispatcher")));

    eventually(() -> assertThat(status(id).isLeader()).isTrue());
    assertThat(hasRun).isNotDone();
  }

  /** The scheduler counts milliseconds, so this timer is due without any time passing. */
  private CompletableFuture<Void> timerThatIsDue() {
    var hasRun = new CompletableFuture<Void>();
    var system = kit.system();
    system
        .scheduler()
        .scheduleOnce(Duration.ofNanos(1), () -> hasRun.complete(null), system.executionContext());
    return hasRun;
  }

  private RaftSettings settings(String overrides) {
    return RaftSettings.create(kit.system(), ConfigFactory.parseString(overrides));
  }

  private void spawnThree(String overrides) {
    for (var id : THREE) {
      var behavior = Raft.create("counter", id, THREE, Counter::new, settings(overrides));
      peers.put(id, kit.spawn(behavior, DispatcherSelector.fromConfig("pekko-raft.dispatcher")));
    }
  }

  /** Lets time pass until all running peers know the same leader, and returns its status. */
  private RaftStatus awaitLeader(Duration step) {
    return eventually(() -> {
      time.timePasses(step);
      var all = peers.keySet().stream().map(this::status).toList();
      var leader = all.stream().filter(RaftStatus::isLeader).findAny().orElseThrow();
      assertThat(all).allMatch(status -> status.leader().equals(leader.leader()));
      return leader;
    });
  }

  private <R> R ask(PeerId id, Function<ActorRef<StatusReply<R>>, ClientMessage> request) {
    var replies = kit.<StatusReply<R>>createTestProbe();
    peers.get(id).tell(request.apply(replies.ref()));
    return replies.receiveMessage().getValue();
  }

  private RaftStatus status(PeerId id) {
    var replies = kit.<RaftStatus>createTestProbe();
    peers.get(id).tell(new ClientMessage.GetStatus(replies.ref()));
    return replies.receiveMessage();
  }

  private <T> T whileTimePasses(Duration step, CompletionStage<T> stage) {
    var result = stage.toCompletableFuture();
    eventually(() -> {
      time.timePasses(step);
      return assertThat(result).isDone();
    });
    return result.join();
  }

  private <T> T eventually(Supplier<T> assertion) {
    return kit.createTestProbe()
        .awaitAssert(Duration.ofSeconds(40), Duration.ofMillis(10), assertion::get);
  }
}
