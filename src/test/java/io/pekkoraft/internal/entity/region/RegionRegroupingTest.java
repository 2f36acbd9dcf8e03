package io.pekkoraft.internal.entity.region;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests a region whose groups are replaced. The peer r1 of each group runs on this node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RegionRegroupingTest {
  private static final PeerId R1 = PeerId.of("r1");
  private static final PeerId R2 = PeerId.of("r2");
  private static final PeerId R3 = PeerId.of("r3");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final GroupLayout OLD = new GroupLayout(0, 1);
  private static final GroupLayout NEW = new GroupLayout(1, 2);
  private static final String IN_1 = idIn(1);
  private static final String IN_2 = idIn(2);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  private List<TestProbe<GroupProcessor.Message>> processors;
  private ActorRef<EntityRegion.Message> region;
  private ManualRouter router;
  private String prefix = "T";
  private volatile boolean isTypeStarted;

  private static String idIn(int group) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "Account|e" + i)
        .filter(id -> NEW.numberOfId(id) == group)
        .findFirst()
        .orElseThrow();
  }

  @BeforeEach
  void start() throws InterruptedException {
    failures.clear();
    isTypeStarted = true;
    prefix += "-";
    processors =
        Stream.generate(() -> kit.createTestProbe(GroupProcessor.Message.class)).limit(4).toList();
    router = new ManualRouter(R1, R2, R3);
    router.disconnect(R1);
    region =
        kit.spawn(
            EntityRegion.create(
                prefix, group -> processors.get(group).getRef(), router, any -> isTypeStarted));
    router.awaitStart();
  }

  @AfterEach
  void stop() {
    kit.stop(region);
  }

  @Test
  @DisplayName("a command does not overtake those that the old group has yet to answer")
  void waitsForOldGroup() throws Exception {
    learnLeader(0, R2);
    learnLeader(1, R3);
    learnLeader(2, R2);
    serve(OLD);
    route(IN_1, "c0");
    router.next().handled();
    List.of("c1", "c2", "c3").forEach(command -> route(IN_1, command));
    var old = List.of(router.next(), router.next(), router.next());

    serve(NEW);
    route(IN_1, "c4");
    route(IN_2, "to another entity");
    requireSent(2, R2, "to another entity");
    old.get(0).handled();
    old.get(2).refused(null);
    requireNothingSent();
    old.get(1).refused(null);

    for (var command : List.of("c2", "c3", "c4")) {
      requireSent(1, R3, command);
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @DisplayName("commands that wait for a leader keep their order through two regroupings")
  void waitingCommandsMove() throws Exception {
    learnLeader(0, R2);
    learnLeader(3, R3);
    serve(OLD);
    route(IN_1, "c0");
    var old = router.next();
    route(IN_1, "c1");
    serve(NEW);
    route(IN_1, "c2");
    serve(new GroupLayout(3, 1));
    route(IN_1, "c3");
    requireNothingSent();

    old.refused(null);

    for (var command : List.of("c0", "c1", "c2", "c3")) {
      requireSent(3, R3, command);
    }
  }

  @Test
  @DisplayName("a node that starts after a regrouping sends nothing to the first group")
  void startsWithLaterLayout() throws Exception {
    learnLeader(0, R1);
    learnLeader(2, R3);
    route(IN_2, "early");
    requireNothingSent();

    serve(NEW);

    requireSent(2, R3, "early");
    processors.get(0).expectNoMessage(Duration.ZERO);
  }

  @Test
  @DisplayName(
      "the old processor is stopped, and a peer that was elected before the switch gets its"
          + " commands")
  void leadsBothGroups() throws Exception {
    learnLeader(1, R1);
    leadOldGroup();
    route(IN_1, "c0");
    var old = deliveredTo(0);

    serve(NEW);
    route(IN_1, "c1");

    processors.get(0).expectMessage(new GroupProcessor.LeadershipLost());
    processors.get(0).expectMessage(new GroupProcessor.Stop());
    processors.get(1).expectMessage(new GroupProcessor.LeadershipGained(R1));
    old.get(0).fail(new NotLeader(Optional.empty()));
    var commands = new ArrayList<Object>();
    while (commands.size() < 2) {
      deliveredTo(1).forEach(delivery -> commands.add(delivery.command()));
    }
    assertThat(commands).containsExactly("c0", "c1");
  }

  @Test
  @DisplayName("a command from another node runs only in a group that serves and has its slice")
  void otherTables() throws Exception {
    learnLeader(1, R1);
    learnLeader(2, R1);
    leadOldGroup();
    refusalOf(IN_1, 1); // The sender has the newer table.

    serve(NEW);

    refusalOf(IN_1, 0);
    refusalOf(IN_1, 2);
    arrive(IN_1, new CommandStream(1, 7, true));
    processors.get(1).expectMessage(new GroupProcessor.LeadershipGained(R1));
    assertThat(deliveredTo(1)).hasSize(1);
  }

  @Test
  @DisplayName("a table with the same layout, as after a lifted seal, leaves the streams open")
  void sameLayout() throws Exception {
    leadOldGroup();
    arrive(IN_1, new CommandStream(0, 7, true));
    deliveredTo(0);

    serve(OLD);
    arrive(IN_1, new CommandStream(0, 7, false));

    assertThat(deliveredTo(0)).hasSize(1);
  }

  @Test
  @DisplayName("a command that waits in the old group for its type returns to its sender")
  void unknownType() throws Exception {
    leadOldGroup();
    isTypeStarted = false;
    arrive(IN_1, new CommandStream(0, 7, true));

    serve(NEW);

    assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName("a processor stops when its running command has returned, and not before")
  void processorStops() throws Exception {
    var limits = new EntityLimits(EntitySettings.of(kit.system()), /* heapBytes= */ 0);
    var requests = new LinkedBlockingQueue<BiConsumer<Object, Throwable>>();
    var events =
        new EventGroup() {
          @Override
          @SuppressWarnings("unchecked")
          public <R> void submit(EventRequest<R> request, BiConsumer<R, Throwable> callback) {
            requests.add((BiConsumer<Object, Throwable>) callback);
          }
        };
    var processor =
        kit.spawn(
            GroupProcessor.create(
                id -> Account.entity(),
                new EntityEnvironment(kit.system(), events, Runnable::run, System::nanoTime),
                limits));
    var local = new LocalLeader();
    local.leaderChanged(Optional.of(role(0, R1)));
    local.open(processor);
    local.deliver(delivery(IN_1, new Account.Get(kit.system().ignoreRef())));
    local.deliver(delivery(IN_1, new Account.Get(kit.system().ignoreRef())));
    var load = requests.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

    local.close();
    assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isInstanceOf(NotLeader.class);
    load.accept(null, new NotLeader(Optional.empty()));

    kit.createTestProbe().expectTerminated(processor, TIMEOUT);
    assertThat(failures).singleElement().isInstanceOf(NotLeader.class);
  }

  private void serve(GroupLayout layout) {
    region.tell(new EntityRegion.Serve(layout));
  }

  private void leadOldGroup() throws Exception {
    learnLeader(0, R1);
    serve(OLD);
    processors.get(0).expectMessage(new GroupProcessor.LeadershipGained(R1));
  }

  private RoleChanged role(int group, PeerId leader) {
    var role = leader.equals(R1) ? Role.LEADER : Role.FOLLOWER;
    return new RoleChanged(prefix + group, R1, role, Term.of(1), Optional.of(leader));
  }

  /** For a group that does not serve yet. Waits until the region names the leader in a refusal. */
  private void learnLeader(int group, PeerId leader) throws Exception {
    kit.system().eventStream().tell(new EventStream.Publish<>(role(group, leader)));
    awaitValue(() -> refusalOf(IN_1, group).leader(), Optional.of(leader)::equals);
  }

  private CommandDelivery delivery(String id, Object command) {
    return CommandDelivery.of(id, command, failures::add, TIMEOUT);
  }

  private void route(String id, String command) {
    region.tell(new EntityRegion.Route(delivery(id, command)));
  }

  private void arrive(String id, CommandStream stream) {
    region.tell(new EntityRegion.FromOtherNode(delivery(id, "from another node"), stream));
  }

  private NotLeader refusalOf(String id, int group) throws InterruptedException {
    arrive(id, new CommandStream(group, 1, true));
    var failure = failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(failure).isInstanceOf(NotLeader.class);
    return (NotLeader) failure;
  }

  private List<CommandDelivery> deliveredTo(int group) {
    return processors
        .get(group)
        .expectMessageClass(GroupProcessor.Deliver.class, TIMEOUT)
        .deliveries()
        .take();
  }

  private void requireSent(int group, PeerId leader, String command) throws InterruptedException {
    var sent = router.next();
    assertThat(List.of(sent.stream().group(), sent.to(), sent.command()))
        .containsExactly(group, leader, command);
    sent.handled();
  }

  /** The refusal shows that the region has handled all earlier messages. */
  private void requireNothingSent() throws InterruptedException {
    refusalOf(IN_1, 99);
    assertThat(router.sent()).isEmpty();
  }
}
