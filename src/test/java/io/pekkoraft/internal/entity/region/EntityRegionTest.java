package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.common.util.GroupLayout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests how the region chooses the node for a command. The peer r1 runs on this node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityRegionTest {
  private static final PeerId R1 = PeerId.of("r1");
  private static final PeerId R2 = PeerId.of("r2");
  private static final PeerId R3 = PeerId.of("r3");
  private static final CommandStream STREAM_OPENING = new CommandStream(0, 7, true);
  private static final CommandStream STREAM_CONTINUATION = new CommandStream(0, 7, false);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  private TestProbe<GroupProcessor.Message> processor;
  private final Deque<CommandDelivery> delivered = new ArrayDeque<>();
  private ActorRef<EntityRegion.Message> region;
  private ManualRouter router;
  private int regionCount;
  private volatile boolean isTypeStarted;

  @BeforeEach
  void setUp() throws InterruptedException {
    failures.clear();
    isTypeStarted = true;
    processor = kit.createTestProbe(GroupProcessor.Message.class);
    spawnRegion();
    region.tell(new EntityRegion.Serve(new GroupLayout(0, 1)));
  }

  /**
   * Spawns a region for one group with a new name. The region has not received {@code Serve} yet.
   */
  private void spawnRegion() throws InterruptedException {
    router = new ManualRouter(R1, R2, R3);
    router.disconnect(R1); // R1 runs on this node.
    region =
        kit.spawn(
            EntityRegion.create(
                prefix(++regionCount), group -> processor.getRef(), router, any -> isTypeStarted));
    router.awaitStart();
  }

  @AfterEach
  void stopRegion() {
    kit.stop(region);
  }

  private static String prefix(int number) {
    return "T" + number + "-";
  }

  private void reportLeader(long term, PeerId leader) {
    var role = R1.equals(leader) ? Role.LEADER : Role.FOLLOWER;
    var event =
        new RoleChanged(prefix(regionCount) + 0, R1, role, Term.of(term), Optional.of(leader));
    kit.system().eventStream().tell(new EventStream.Publish<>(event));
  }

  /**
   * Reports that this node's peer leads, and requires that the region informs the group's
   * processor.
   */
  private void becomeLeader(long term) {
    reportLeader(term, R1);
    assertThat(processor.receiveMessage()).isEqualTo(new GroupProcessor.LeadershipGained(R1));
  }

  /**
   * Reports that another peer leads, and waits until the region names that leader in its refusal of
   * a command from another node.
   */
  private void learnLeader(long term, PeerId leader) throws Exception {
    reportLeader(term, leader);
    var reported = Optional.<PeerId>empty();
    for (var tries = 0; tries < 10_000 && !reported.equals(Optional.of(leader)); tries++) {
      arriveFromOtherNode("to be refused", STREAM_OPENING);
      reported = ((NotLeader) nextFailure()).leader();
    }
    assertThat(reported).contains(leader);
  }

  private void arriveFromOtherNode(String command, CommandStream stream) {
    var delivery = CommandDelivery.of("a", command, failures::add, Duration.ofSeconds(10));
    region.tell(new EntityRegion.FromOtherNode(delivery, stream));
  }

  private void requireLeadershipLost() {
    processor.expectMessage(new GroupProcessor.LeadershipLost());
  }

  /** Waits for the next command that fails, and returns the reason. */
  private Throwable nextFailure() throws InterruptedException {
    var failure = failures.poll(10, TimeUnit.SECONDS);
    assertThat(failure).as("the failure of a command within 10 s").isNotNull();
    return failure;
  }

  private void requireDecidedHere(String command) {
    var delivery = nextDelivery();
    assertThat(delivery.command()).isEqualTo(command);
    delivery.handled();
  }

  /** The next command that the processor receives. */
  private CommandDelivery nextDelivery() {
    if (delivered.isEmpty()) {
      var message = processor.expectMessageClass(GroupProcessor.Deliver.class);
      delivered.addAll(message.deliveries().take());
    }
    return delivered.removeFirst();
  }

  /**
   * Waits until the region has handled all messages so far, and requires that it has sent nothing.
   * This node must not lead the group.
   */
  private void requireNothingSent() throws InterruptedException {
    arriveFromOtherNode("to be refused", STREAM_OPENING);
    assertThat(nextFailure()).isInstanceOf(NotLeader.class);
    assertThat(router.sent()).isEmpty();
  }

  private void route(String command, Duration timeout) {
    route("a", command, timeout);
  }

  private void route(String entityId, Object command, Duration timeout) {
    region.tell(
        new EntityRegion.Route(CommandDelivery.of(entityId, command, failures::add, timeout)));
  }

  @Test
  @DisplayName(
      "each command to a stopped region becomes a dead letter instead of staying in a batch")
  void stoppedRegionKeepsNoCommands() {
    var deadLetters = kit.createDeadLetterProbe();
    var batcher = EntityRegion.batcherFor(region);
    kit.stop(region);

    for (var command : List.of("first", "second")) {
      batcher.tell(CommandDelivery.of("a", command, failures::add, Duration.ofSeconds(10)));
      deadLetters.fishForMessage(
          Duration.ofSeconds(10),
          letter ->
              letter.message() instanceof EntityRegion.RouteAll
                  ? FishingOutcomes.complete()
                  : FishingOutcomes.continueAndIgnore());
    }
  }

  @Test
  @DisplayName("a command is sent to the leader that this node's peer reports")
  void goesToTheLeader() throws Exception {
    becomeLeader(1);
    route("here", Duration.ofSeconds(10));
    requireDecidedHere("here");

    reportLeader(2, R3);
    requireLeadershipLost();
    route("there", Duration.ofSeconds(10));
    assertThat(router.next().command()).isEqualTo("there");
  }

  @Test
  @DisplayName("a new leader that does not know of its election yet gets the command again")
  void leaderUnawareOfElection() throws Exception {
    learnLeader(1, R2);
    route("a", Duration.ofSeconds(10));

    router.next().refused(null);
    var other = router.next();
    assertThat(other.to()).isEqualTo(R3);

    other.refused(R2);
    assertThat(router.next().to()).isEqualTo(R2);
  }

  @Test
  @DisplayName("a leader hint for an unreachable node is dropped")
  void unreachableHint() throws Exception {
    learnLeader(1, R2);
    route("a", Duration.ofSeconds(10));
    router.disconnect(R3);

    router.next().refused(R3);

    assertThat(router.next().to()).isEqualTo(R2);
  }

  @Test
  @DisplayName(
      "without a known leader, only one command is sent to find the leader, and all commands keep"
          + " their order")
  void oneCommandSearchesForLeader() throws Exception {
    router.disconnect(R2, R3);
    for (var i = 0; i < 5; i++) {
      route("c" + i, Duration.ofSeconds(20));
    }

    router.reconnect(R2, R3);
    var first = router.next();
    assertThat(first.command()).isEqualTo("c0");
    requireNothingSent();

    var leader = first.to().equals(R2) ? R3 : R2;
    first.refused(leader);
    for (var i = 0; i < 5; i++) {
      var next = router.next();
      assertThat(next.to()).isEqualTo(leader);
      assertThat(next.command()).isEqualTo("c" + i);
      next.handled();
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @DisplayName("after a peer has handled a command, all waiting commands are sent to it at once")
  void handledByALeader() throws Exception {
    for (var i = 0; i < 5; i++) {
      route("c" + i, Duration.ofSeconds(20));
    }
    var first = router.next();

    first.handled();

    for (var i = 1; i < 5; i++) {
      var next = router.next();
      assertThat(next.to()).isEqualTo(first.to());
      assertThat(next.command()).isEqualTo("c" + i);
    }
  }

  @Test
  @DisplayName(
      "a command does not overtake earlier ones to its entity that are still at a former leader")
  void keepsTheOrder() throws Exception {
    learnLeader(1, R2);
    route("c0", Duration.ofSeconds(20));
    router.next().handled();
    for (var i = 1; i < 5; i++) {
      route("c" + i, Duration.ofSeconds(20));
    }
    var old = List.of(router.next(), router.next(), router.next(), router.next());
    assertThat(old).allMatch(one -> one.to().equals(R2) && !one.stream().isFirst());

    learnLeader(2, R3);
    route("c5", Duration.ofSeconds(20));
    old.get(0).handled();
    old.get(2).refused(R3);
    old.get(1).refused(R3);
    requireNothingSent();

    old.get(3).refused(R3);
    var first = router.next();
    assertThat(first.command()).isEqualTo("c2");
    assertThat(first.stream().isFirst()).isTrue();
    requireNothingSent();

    first.handled();
    for (var i = 3; i < 6; i++) {
      var next = router.next();
      assertThat(next.to()).isEqualTo(R3);
      assertThat(next.command()).isEqualTo("c" + i);
    }
  }

  @Test
  @DisplayName(
      "when a former leader refuses many commands, the region does not scan its buffer for each"
          + " one")
  void manyRefusedCommands() throws Exception {
    var count = 3000;
    var clockReads = new AtomicLong(); // The region reads the clock for each command it checks.
    LongSupplier clock =
        () -> {
          clockReads.incrementAndGet();
          return System.nanoTime();
        };
    learnLeader(1, R2);
    route("first", Duration.ofSeconds(60));
    router.next().handled();
    var old = new ArrayList<ManualRouter.Sent>();
    for (var i = 0; i < count; i++) {
      region.tell(
          new EntityRegion.Route(
              CommandDelivery.of(clock, "a", i, failures::add, Duration.ofSeconds(60))));
      old.add(router.next());
    }
    learnLeader(2, R3);

    old.forEach(command -> command.refused(R3));
    router.next().handled();

    for (var i = 1; i < count; i++) {
      assertThat(router.next().command()).isEqualTo(i);
    }
    // A scan for each refusal would check about count * count / 2 commands.
    assertThat(clockReads.get()).as("checks of commands").isLessThan(count * count / 4);
  }

  @Test
  @DisplayName("a slow command shows the leader, although the search has gone on meanwhile")
  void slowCommandFindsLeader() throws Exception {
    learnLeader(1, R2);
    route("a", "slow", Duration.ofSeconds(20));
    var slow = router.next();
    route("b", "next probe", Duration.ofSeconds(20));
    assertThat(router.next().to()).isEqualTo(R3);

    slow.handled();
    route("c", "later", Duration.ofSeconds(20));

    var later = router.next();
    assertThat(later.to()).isEqualTo(R2);
    assertThat(later.stream()).isEqualTo(new CommandStream(0, slow.stream().id(), false));
  }

  @Test
  @DisplayName("a command that a former leader returns late is sent before later ones")
  void returnedLate() throws Exception {
    learnLeader(1, R2);
    route("c0", Duration.ofSeconds(20));
    router.next().handled();
    route("c1", Duration.ofSeconds(20));
    var old = router.next();
    learnLeader(2, R3);
    learnLeader(3, R2); // The first leader leads again.
    route("b", "b", Duration.ofSeconds(20));
    router.next().handled();

    old.refused(null);
    route("c2", Duration.ofSeconds(20));

    assertThat(router.next().command()).isEqualTo("c1");
    assertThat(router.next().command()).isEqualTo("c2");
  }

  @Test
  @DisplayName("while the send queue is full, commands wait and keep their order")
  void fullSendQueue() throws Exception {
    learnLeader(1, R2);
    route("c0", Duration.ofSeconds(20));
    router.next().handled();
    route("c1", Duration.ofSeconds(20));
    var first = router.next();

    router.setHasCapacity(false);
    for (var i = 2; i < 5; i++) {
      route("c" + i, Duration.ofSeconds(20));
    }
    requireNothingSent();

    router.setHasCapacity(true);
    first.handled();
    for (var i = 2; i < 5; i++) {
      assertThat(router.next().command()).isEqualTo("c" + i);
    }
  }

  @Test
  @DisplayName(
      "a command that can't be sent because the leader has just become unreachable is not"
          + " overtaken by later ones")
  void nodeUnreachableWhileSending() throws Exception {
    learnLeader(1, R2);
    route("c0", Duration.ofSeconds(20));
    router.next().handled();

    router.failNext();
    route("c1", Duration.ofSeconds(20));
    route("c2", Duration.ofSeconds(20));

    var first = router.next();
    assertThat(first.command()).isEqualTo("c1");
    first.handled();
    assertThat(router.next().command()).isEqualTo("c2");
  }

  @Test
  @DisplayName("an entity that waits for its earlier commands does not delay other entities")
  void otherEntities() throws Exception {
    learnLeader(1, R2);
    route("old", Duration.ofSeconds(20));
    var old = router.next();
    learnLeader(2, R3);
    route("new", Duration.ofSeconds(20));

    for (var i = 0; i < 2; i++) {
      route("b", i, Duration.ofSeconds(20));
      var other = router.next();
      assertThat(other.command()).isEqualTo(i);
      other.handled();
    }

    old.handled();
    assertThat(router.next().command()).isEqualTo("new");
  }

  @Test
  @DisplayName("commands that a processor returns are sent before later ones")
  void returnedCommandsFirst() throws Exception {
    becomeLeader(1);
    route("old", Duration.ofSeconds(20));
    var old = nextDelivery();

    reportLeader(2, R3);
    requireLeadershipLost();
    route("new", Duration.ofSeconds(20));
    requireNothingSent();

    old.fail(new NotLeader(Optional.empty()));

    var first = router.next();
    assertThat(first.command()).isEqualTo("old");
    first.handled();
    assertThat(router.next().command()).isEqualTo("new");
  }

  @Test
  @DisplayName("a node that leads again lets no command overtake one from its former term")
  void leadsAgain() throws Exception {
    becomeLeader(1);
    route("old", Duration.ofSeconds(20));
    var old = nextDelivery();
    reportLeader(2, R3);
    requireLeadershipLost();
    becomeLeader(3);
    route("new", Duration.ofSeconds(20));
    route("b", "other", Duration.ofSeconds(20));
    requireDecidedHere("other");

    old.fail(new NotLeader(Optional.empty()));

    requireDecidedHere("old");
    requireDecidedHere("new");
    assertThat(failures).isEmpty();
  }

  @Test
  @DisplayName(
      "a command stream that began before a loss of leadership is refused when this node leads"
          + " again")
  void refusesEarlierStreams() throws Exception {
    becomeLeader(1);
    arriveFromOtherNode("c1", STREAM_OPENING);
    requireDecidedHere("c1");
    arriveFromOtherNode("c2", STREAM_CONTINUATION);
    requireDecidedHere("c2");

    reportLeader(2, R3);
    requireLeadershipLost();
    reportLeader(3, R1);
    assertThat(processor.receiveMessage()).isEqualTo(new GroupProcessor.LeadershipGained(R1));

    arriveFromOtherNode("c3", STREAM_CONTINUATION);
    assertThat(nextFailure()).isInstanceOf(NotLeader.class);
    arriveFromOtherNode("c3", new CommandStream(0, 8, true));
    requireDecidedHere("c3");
  }

  @Test
  @DisplayName("a command does not overtake a change of the leadership on its way to the processor")
  void commandsStayBehindLeaderChange() {
    becomeLeader(1);
    route("before", Duration.ofSeconds(10));
    var notYetHandled = processor.expectMessageClass(GroupProcessor.Deliver.class);
    reportLeader(2, R3);
    requireLeadershipLost();
    becomeLeader(3);

    route("b", "after", Duration.ofSeconds(10));

    requireDecidedHere("after");
    assertThat(notYetHandled.deliveries().take())
        .extracting(CommandDelivery::command)
        .containsExactly("before");
  }

  @Test
  @DisplayName(
      "a hint that this node's peer leads is ignored while that peer reports another leader")
  void hintToLocalPeer() throws Exception {
    learnLeader(1, R2);
    route("a", Duration.ofSeconds(10));

    router.next().refused(R1);

    assertThat(router.next().to()).isEqualTo(R2);
  }

  @Test
  @DisplayName(
      "a leader on another node gets the commands, even if this node's peer has the same id")
  void sameIdElsewhere() throws Exception {
    router.reconnect(R1);

    for (var i = 0; i < 2; i++) {
      route("c" + i, Duration.ofSeconds(10));
      var next = router.next();
      assertThat(next.to()).isEqualTo(R1);
      next.handled();
    }
  }

  @Test
  @DisplayName("a peer that has failed no longer counts as leader")
  void localPeerFails() throws Exception {
    becomeLeader(1);

    var failed = new PeerFailed(prefix(regionCount) + 0, R1, "its disk", Optional.empty());
    kit.system().eventStream().tell(new EventStream.Publish<>(failed));
    requireLeadershipLost();

    route("a", Duration.ofSeconds(10));
    assertThat(router.next().to()).isIn(R2, R3);
  }

  @Test
  @DisplayName("a command that timed out before the groups started is not executed later")
  void timeoutBeforeStart() throws Exception {
    spawnRegion();
    route("late", Duration.ofNanos(-1));
    route("in time", Duration.ofSeconds(20));

    region.tell(new EntityRegion.Serve(new GroupLayout(0, 1)));

    assertThat(router.next().command()).isEqualTo("in time");
    assertThat(nextFailure()).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("if the node's data directory is refused after the start, later commands fail")
  void failureAfterStart() throws Exception {
    var refusal = new IllegalStateException("The directory is a copy.");

    region.tell(new EntityRegion.Refuse(refusal));
    region.tell(new EntityRegion.Serve(new GroupLayout(0, 1))); // A late report changes nothing.
    route("later", Duration.ofSeconds(20));

    assertThat(nextFailure()).isEqualTo(refusal);
    assertThat(router.sent()).isEmpty();
  }

  @Test
  @DisplayName(
      "if the node's data directory is refused after the start, commands that wait for a leader"
          + " fail")
  void failureWhileCommandsWait() throws Exception {
    var refusal = new IllegalStateException("The directory is a copy.");
    router.disconnect(R2, R3);
    route("waiting", Duration.ofSeconds(20));

    region.tell(new EntityRegion.Refuse(refusal));

    assertThat(nextFailure()).isEqualTo(refusal);
  }

  @Test
  @DisplayName("a command that times out before it is sent fails with NotLeader")
  void timeoutBeforeSending() throws Exception {
    router.disconnect(R2, R3);

    route("never", Duration.ofMillis(1));

    assertThat(nextFailure()).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a command that a leader without a quorum has returned times out with NotLeader")
  void timeoutAfterLossOfQuorum() throws Exception {
    becomeLeader(1);
    route("old", Duration.ofSeconds(20));
    var old = nextDelivery();
    router.disconnect(R2, R3);

    var steppedDown =
        new RoleChanged(prefix(regionCount) + 0, R1, Role.FOLLOWER, Term.of(1), Optional.empty());
    kit.system().eventStream().tell(new EventStream.Publish<>(steppedDown));
    requireLeadershipLost();
    old.fail(new NotLeader(Optional.empty()));
    requireNothingSent();

    assertThat(old.cancel()).containsInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a command that times out after it was sent fails with OutcomeUnknown")
  void timeoutAfterSending() throws Exception {
    route("lost", Duration.ofSeconds(10));

    router.next().reply().completeExceptionally(new TimeoutException());

    assertThat(nextFailure()).isInstanceOf(OutcomeUnknown.class);
  }

  @Test
  @DisplayName(
      "a command from another node is decided if this node leads, and refused with a leader hint"
          + " otherwise")
  void commandsFromOtherNodes() throws Exception {
    becomeLeader(1);
    arriveFromOtherNode("x", STREAM_OPENING);
    requireDecidedHere("x");

    reportLeader(2, R3);
    requireLeadershipLost();
    arriveFromOtherNode("y", STREAM_CONTINUATION);
    assertThat(nextFailure())
        .isInstanceOfSatisfying(NotLeader.class, it -> assertThat(it.leader()).contains(R3));
  }

  @Test
  @DisplayName("the region buffers as many commands as Pekko's, and reports each one that it drops")
  void buffersBurst() throws Exception {
    router.disconnect(R2, R3);
    var pekkoBufferSize =
        kit.system().settings().config().getInt("pekko.cluster.sharding.buffer-size");

    for (var i = 0; i <= pekkoBufferSize; i++) {
      route("a", i, Duration.ofMinutes(5));
    }

    assertThat(nextFailure()).isInstanceOf(Overloaded.class);
    kit.stop(region, Duration.ofSeconds(30));
    assertThat(failures.stream().filter(NotLeader.class::isInstance).count())
        .isEqualTo(pekkoBufferSize);
  }

  @Test
  @DisplayName(
      "commands from other nodes wait in order until the leader starts their type, but are refused"
          + " before their timeout")
  void holdsCommandsOfUnknownType() throws Exception {
    becomeLeader(1);
    isTypeStarted = false;
    arriveFromOtherNode("first", STREAM_OPENING);
    region.tell(
        new EntityRegion.FromOtherNode(
            CommandDelivery.of("a", "impatient", failures::add, Duration.ofMillis(1)),
            STREAM_CONTINUATION));
    assertThat(nextFailure()).hasMessageContaining("RaftSharding.init");

    isTypeStarted = true;
    arriveFromOtherNode("second", STREAM_CONTINUATION);

    requireDecidedHere("first");
    requireDecidedHere("second");
  }

  @Test
  @DisplayName(
      "among several peers on this node, the processor follows the leader of the latest term")
  void severalLocalPeers() {
    becomeLeader(2);
    var group = prefix(regionCount) + 0;

    for (var event :
        List.of(
            new RoleChanged(group, R2, Role.LEADER, Term.of(1), Optional.of(R2)),
            new RoleChanged(group, R2, Role.FOLLOWER, Term.of(2), Optional.of(R1)),
            new RoleChanged(group, R3, Role.LEADER, Term.of(3), Optional.of(R3)))) {
      kit.system().eventStream().tell(new EventStream.Publish<>(event));
    }

    requireLeadershipLost();
    processor.expectMessage(new GroupProcessor.LeadershipGained(R3));
  }
}
