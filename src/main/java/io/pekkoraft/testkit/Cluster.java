package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.protocol.ClientMessage.Explain;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.RaftMessage;
import io.pekkoraft.testkit.linearizability.History;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A simulated group of peers, which {@link Simulation#run} passes to a test. All times are virtual.
 * An unknown peer id causes an {@link IllegalArgumentException}. Only the test's thread may use
 * this class.
 */
public final class Cluster {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final World world;
  private final Oracles oracles;
  private final Network network;
  private final PeerProcesses processes;
  private final Clients clients;
  private final ReplayedLog replayedLog;
  private final SimulatedClient.Shared shared;
  private final List<SimulatedClient> simulatedClients = new ArrayList<>();
  private final List<GroupClient> groupClients = new ArrayList<>();
  private final List<SimulatedSubscriber<?>> subscribers = new ArrayList<>();
  private final SplittableRandom random;
  private final SortedSet<PeerId> ids;

  Cluster(
      long seed,
      Trace trace,
      SortedSet<PeerId> ids,
      Supplier<? extends StateMachine<?>> machine,
      Config overrides,
      Function<Node, ActorSystemSetup> setup,
      boolean awaitsGroupFormation) {
    this.world = new World(seed, trace);
    this.ids = new TreeSet<>(ids);
    var coverage = new Coverage();
    var founders = Configuration.of(ids);
    this.oracles = new Oracles(founders, world::fail, coverage, trace.keepsLines());
    this.network = new Network(world, trace, oracles, this.ids);
    this.random = world.random();
    var config = overrides.withFallback(NodeConfig.COMPLETE.getConfig("pekko-raft"));
    var settings = PeerSettings.create(InternalLimits.allowedIn(config));
    // A leader appends one no-op for each state check. The oracle's limit on no-ops is higher,
    // because several peers may act as leaders at once and clocks may run fast.
    var checkNanos = settings.limits().stateCheckInterval().toNanos();
    oracles.allowNoOps(() -> ids.size() * (1 + 2 * world.now() / checkNanos));
    this.processes =
        new PeerProcesses(world, trace, oracles, network, founders, machine, config, setup);
    this.replayedLog = new ReplayedLog(machine.get());
    this.shared =
        new SimulatedClient.Shared(
            world,
            trace,
            coverage,
            oracles,
            network,
            processes,
            List.copyOf(ids),
            settings,
            new MonotonicReads(replayedLog),
            new History(),
            new ArrayList<>());
    this.clients = new Clients(shared);
    oracles.onFirstApplied(
        applied -> {
          replayedLog.apply(applied, shared.history().position());
          shared.monotonicReads().applied(applied);
        });
    ids.forEach(processes::start);
    if (awaitsGroupFormation) {
      await("the group is founded", () -> oracles.joinedPeers().containsAll(ids));
    }
  }

  // Processes.

  /** Starts the process of a peer unless it is already running. The peer recovers from its disk. */
  public void start(PeerId id) {
    processes.start(network.requirePeer(id));
  }

  /**
   * Kills the process, like kill -9. Of the writes in progress, a random prefix survives in the
   * operating system's cache; the rest is lost.
   */
  public void crash(PeerId id) {
    processes.kill(network.requirePeer(id));
  }

  /**
   * Simulates a power loss of the peer's machine. Of the writes that were not synced, a random
   * prefix survives; the rest is lost.
   */
  public void losePower(PeerId id) {
    processes.losePower(network.requirePeer(id));
  }

  /** Kills the process, like {@link #crash}, and starts it again. */
  public void restart(PeerId id) {
    crash(id);
    start(id);
  }

  /**
   * Starts a new peer, which is not a member of the group until it is added to the configuration.
   *
   * @param id an id that no peer of this cluster has
   * @throws IllegalArgumentException if a peer already has this id
   */
  public void join(PeerId id) {
    if (!ids.add(id)) {
      throw new IllegalArgumentException(
          id + " is a peer of this cluster already: join needs a new id.");
    }
    processes.addEmptyDisk(id);
    processes.start(id);
  }

  /**
   * Simulates the loss of the peer's machine with its disk. When the peer is started again, its
   * disk is empty.
   */
  public void loseDisk(PeerId id) {
    processes.losePower(network.requirePeer(id));
    processes.addEmptyDisk(id);
    oracles.diskLost(id);
    shared.record(id, "has lost its disk");
  }

  /**
   * Simulates a power loss that also destroys synced writes at the end of the peer's journal. The
   * journal detects the loss when the peer is started again.
   *
   * @param writes the most writes to lose; the peer always remembers its group
   */
  public void loseEndOfLog(PeerId id, int writes) {
    restoreOldCopy(id, writes);
    disk(id).detectLoss();
  }

  /**
   * Like {@link #loseEndOfLog}, but the journal does not detect the loss. The group loses
   * acknowledged commands if the peer votes before its leader has noticed the loss.
   */
  public void restoreOldCopy(PeerId id, int writes) {
    losePower(id);
    disk(id).loseEnd(writes);
    shared.record(id, "has lost up to " + writes + " synced writes");
  }

  /** Simulates a power loss after which the peer can't read any of its snapshots. */
  public void loseSnapshots(PeerId id) {
    losePower(id);
    disk(id).snapshots().retain(List.of());
    shared.record(id, "has lost its snapshots");
  }

  /**
   * Starts a failure detector on each node, as between real nodes. Followers can then notice that
   * their leader's process has stopped, and start an election before their election timeout
   * expires. Until this method is called, only timeouts start elections. {@link Chaos} calls it in
   * half of its runs.
   */
  public void startFailureDetectors() {
    processes.startFailureDetectors();
  }

  /** Pauses the process, as with SIGSTOP, and continues it after {@code duration}. */
  public void pause(PeerId id, Duration duration) {
    processes.pause(network.requirePeer(id), duration);
  }

  /**
   * Keeps the actors of a process busy for {@code duration}: timers expire and messages arrive, but
   * none is handled until that time has passed.
   */
  public void busy(PeerId id, Duration duration) {
    processes.keepBusy(network.requirePeer(id), duration);
  }

  /**
   * From now on, the command handler of this peer takes {@code duration} of virtual time for each
   * command. By default, it takes no time.
   */
  public void slowHandler(PeerId id, Duration duration) {
    processes.slowHandler(network.requirePeer(id), duration);
  }

  /**
   * Changes the speed of a process's clock.
   *
   * @param rate the speed relative to virtual time, above 0; at 1.01 the clock runs 1% fast
   */
  public void drift(PeerId id, double rate) {
    if (!(rate > 0)) {
      throw new IllegalArgumentException("The rate of a clock must be positive, but it is " + rate);
    }
    processes.setClockRate(network.requirePeer(id), rate);
  }

  /**
   * Lets the wall clock of a process jump. A restart corrects it.
   *
   * @param error how far the clock is ahead of the true time from now on; negative if it is behind
   */
  public void skewWallClock(PeerId id, Duration error) {
    processes.setWallClockError(network.requirePeer(id), error);
  }

  /**
   * Restarts a peer with another release of the state machine, as a rolling deployment or a
   * rollback does. All releases of a simulation must have the same classes for their state and
   * commands.
   */
  public void deploy(PeerId id, Supplier<? extends StateMachine<?>> machine) {
    var release = machine.get();
    processes.deploy(network.requirePeer(id), machine);
    replayedLog.deployed(release);
    shared.record(id, "gets version " + release.version() + " of the state machine");
    restart(id);
  }

  /** See {@link Oracles#tolerateUnserializableEffects}. */
  void tolerateUnserializableEffects() {
    oracles.tolerateUnserializableEffects();
  }

  /**
   * Changes the settings of one peer from its next start on, as in a rolling restart with new
   * settings.
   *
   * @param settings the settings that differ from those of the simulation, without the prefix
   *     {@code pekko-raft}
   */
  public void settings(PeerId id, String settings) {
    processes.changeSettings(network.requirePeer(id), ConfigFactory.parseString(settings));
    shared.record(id, "uses these settings from its next start on: " + settings);
  }

  /**
   * Restarts all processes. From now on, each of them also runs {@code application}, which is
   * called at each start of a process.
   */
  public void runInEachProcess(Consumer<PeerProcess> application) {
    processes.runInEachProcess(node -> application.accept(new PeerProcess(node, shared)));
    ids.forEach(this::restart);
  }

  /**
   * Makes a stopped peer the only member of a new group that keeps the peer's data, as an operator
   * does after the loss of a quorum.
   */
  void forceNewGroup(PeerId id) {
    processes.forceNewGroup(network.requirePeer(id), GroupId.of(random.nextLong() | 1));
    shared.record(id, "is the only peer of a new group");
  }

  /**
   * Delivers messages of another group to this peer, which must ignore them. The peers of that
   * group have the same ids as those of this cluster.
   */
  public void receiveFromOtherGroup(PeerId id) {
    var node = processes.reachable(network.requirePeer(id));
    if (node.isPresent()) {
      shared.record(id, "receives messages of another group");
      var messages = new OtherGroupMessages(random, network.others(id)).messages();
      world.runAs(node.get(), () -> messages.forEach(processes.reference(node.get())::tell));
    }
  }

  // Network and disks.

  /** Cuts all links from and to this peer. */
  public void isolate(PeerId id) {
    network.isolate(id);
  }

  /** Restores all links from and to this peer, except those to isolated peers. */
  public void heal(PeerId id) {
    network.heal(id);
  }

  /** Restores all links. */
  public void heal() {
    network.heal();
  }

  /** The links between the peers, and their faults. */
  public Network network() {
    return network;
  }

  /** The disk of a peer, for injecting faults. */
  public Disk disk(PeerId id) {
    return processes.disk(network.requirePeer(id));
  }

  /** From now on, a sync of any disk takes between {@code min} and three times {@code min}. */
  public void slowDisks(Duration min) {
    var slow = Disk.Conditions.FAST.withMinLatency(min).withMaxLatency(min.multipliedBy(3));
    ids.forEach(id -> disk(id).conditions(slow));
  }

  // Clients.

  /** Sends a command to one peer and does not wait. */
  public <R> Request<R> propose(PeerId id, Command<R> command) {
    return clients.propose(network.requirePeer(id), command);
  }

  /** Sends a linearizable query to one peer and does not wait. */
  public <R> Request<R> read(PeerId id, Query<R> query) {
    return read(id, query, ReadConsistency.linearizable());
  }

  /**
   * Sends a query to one peer and does not wait.
   *
   * @param consistency decides how the result is checked: {@link ReadConsistency.Stale} and {@link
   *     ReadConsistency.AtLeast} may miss writes, all others must be linearizable
   */
  public <R> Request<R> read(PeerId id, Query<R> query, ReadConsistency consistency) {
    return clients.read(network.requirePeer(id), query, consistency);
  }

  /** Starts a separate process that uses the production {@link io.pekkoraft.javadsl.RaftClient}. */
  public SimulatedClient newClient() {
    var client = new SimulatedClient(PeerId.of("c" + (simulatedClients.size() + 1)), shared);
    simulatedClients.add(client);
    return client;
  }

  /** Starts a separate process that uses the production {@link io.pekkoraft.javadsl.RaftGroup}. */
  public GroupClient newGroupClient() {
    var client = new GroupClient(PeerId.of("g" + (groupClients.size() + 1)), shared);
    groupClients.add(client);
    return client;
  }

  /** Starts a separate process that subscribes to the values of a type, from now on. */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type) {
    return subscribe(type, Optional.empty());
  }

  /** Starts a separate process that subscribes to the values of a type after a log index. */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type, LogIndex after) {
    return subscribe(type, Optional.of(after));
  }

  private <T> SimulatedSubscriber<T> subscribe(Class<T> type, Optional<LogIndex> after) {
    var name = PeerId.of("s" + (subscribers.size() + 1));
    var subscriber = new SimulatedSubscriber<>(name, shared, () -> List.copyOf(ids), type, after);
    subscribers.add(subscriber);
    return subscriber;
  }

  /** Ends the faults of all subscribers, and waits until each has all values or an error. */
  void awaitSubscribers() {
    subscribers.forEach(SimulatedSubscriber::reconnect);
    subscribers.forEach(SimulatedSubscriber::resume);
    await(
        "each subscriber has all published values, or an error",
        Duration.ofMinutes(1),
        () -> subscribers.stream().allMatch(SimulatedSubscriber::isSettled));
  }

  /** Stops all clients. */
  void stopClients() {
    subscribers.forEach(SimulatedSubscriber::crash);
    groupClients.forEach(GroupClient::crash);
    simulatedClients.forEach(SimulatedClient::crash);
  }

  /** Returns an object that sends the requests of an operator, such as membership changes. */
  public SimulatedAdmin admin() {
    return new SimulatedAdmin(this, shared);
  }

  /**
   * Sends a message to a peer and does not wait.
   *
   * @return the process of the peer; empty if it does not run
   */
  <A> Optional<Node> ask(
      PeerId id, Function<ActorRef<A>, RaftMessage> message, Consumer<A> onReply) {
    var node = processes.reachable(network.requirePeer(id));
    node.ifPresent(
        process -> {
          var replyTo = StubActorRef.of(process, onReply);
          world.runAs(process, () -> processes.reference(process).tell(message.apply(replyTo)));
        });
    return node;
  }

  /**
   * The number of requests sent with {@link #propose} or {@link #read} that a peer has not
   * answered.
   */
  public int pending(PeerId id) {
    return clients.pending(network.requirePeer(id));
  }

  /** The requests of all clients so far, in order. */
  public List<Request<?>> requests() {
    return Collections.unmodifiableList(shared.requests());
  }

  /** The highest log index of a command that was sent with {@link #propose} and acknowledged. */
  public LogIndex latestAcknowledged() {
    return LogIndex.of(clients.latestAcknowledged());
  }

  /** The calls and results of all clients so far. */
  History history() {
    return shared.history();
  }

  /** The results and states that the applied commands lead to. */
  ReplayedLog replayedLog() {
    return replayedLog;
  }

  // The group.

  /** All peers, including those that are stopped or are not members of the group. */
  public SortedSet<PeerId> peers() {
    return Collections.unmodifiableSortedSet(ids);
  }

  /** All peers except these. */
  public List<PeerId> others(PeerId... except) {
    return network.others(except);
  }

  /** Whether the peer's process is alive, even if it is paused or isolated. */
  public boolean isRunning(PeerId id) {
    return processes.isRunning(network.requirePeer(id));
  }

  /** The peers that {@linkplain #isRunning are running}, sorted by id. */
  public List<PeerId> running() {
    return ids.stream().filter(this::isRunning).toList();
  }

  /** The peers that are running and are not isolated. */
  public List<PeerId> connected() {
    return running().stream().filter(id -> !network.isIsolated(id)).toList();
  }

  /** The status of a peer; empty if the peer is stopped or does not reply at once. */
  public Optional<RaftStatus> status(PeerId id) {
    var replies = new ArrayList<RaftStatus>();
    if (this.<RaftStatus>ask(id, GetStatus::new, replies::add).isPresent()) {
      world.runUntil(() -> !replies.isEmpty(), world.now());
    }
    replies.forEach(oracles::reported);
    return replies.stream().findFirst();
  }

  /** The problems of a peer; empty if the peer does not answer at once. */
  Optional<Explanation> explain(PeerId id) {
    var replies = new ArrayList<Explanation>();
    if (this.<Explanation>ask(id, Explain::new, replies::add).isPresent()) {
      world.runUntil(() -> !replies.isEmpty(), world.now());
    }
    return replies.stream().findFirst();
  }

  /** The status of the connected leader with the newest term. */
  Optional<RaftStatus> leaderStatus() {
    return connected().stream()
        .map(this::status)
        .flatMap(Optional::stream)
        .filter(RaftStatus::isLeader)
        .max((a, b) -> a.term().compareTo(b.term()));
  }

  /** The newest term of the running peers. */
  Term newestTerm() {
    return running().stream()
        .flatMap(id -> status(id).stream())
        .map(RaftStatus::term)
        .max(Term::compareTo)
        .orElseThrow();
  }

  /** The connected leader with the newest term, if all connected members follow it. */
  public Optional<PeerId> leader() {
    return leaderStatus()
        .filter(leader -> connected().stream().allMatch(id -> followsOrIsNoMember(id, leader)))
        .map(RaftStatus::id);
  }

  private boolean followsOrIsNoMember(PeerId id, RaftStatus leader) {
    return !leader.configuration().configuration().contains(id)
        || status(id).map(RaftStatus::incarnationMismatch).orElse(false)
        || status(id).flatMap(RaftStatus::leader).equals(Optional.of(leader.id()));
  }

  /** Waits for a leader that all connected members follow, for up to five virtual seconds. */
  public PeerId awaitLeader() {
    await("all members follow one leader", Duration.ofSeconds(5), () -> leader().isPresent());
    return leader().orElseThrow();
  }

  /** The most recently elected leader, by term. It may have stopped or stepped down since. */
  public Optional<PeerId> lastLeader() {
    return oracles.elections().lastLeader();
  }

  /** The configuration of the leader with the newest term; empty if there is no leader. */
  public Optional<VersionedConfiguration> members() {
    return leaderStatus().map(RaftStatus::configuration);
  }

  /**
   * The running members of the leader's configuration, without those that report an incarnation
   * mismatch.
   */
  public List<PeerId> runningMembers() {
    var members = members();
    return running().stream()
        .filter(id -> members.map(m -> m.configuration().contains(id)).orElse(false))
        .filter(id -> !status(id).map(RaftStatus::incarnationMismatch).orElse(false))
        .toList();
  }

  /** The commands that led to the current state of a peer, oldest first. */
  public List<Command<?>> applied(PeerId id) {
    return processes.appliedCommands(id);
  }

  /** The number of running peers that have applied the command. */
  public long appliedBy(Command<?> command) {
    return running().stream().filter(id -> applied(id).contains(command)).count();
  }

  /**
   * Proposes the command to the current leader until {@code count} peers have applied it, for up to
   * ten virtual seconds. Because of these retries, the command may be applied more than once.
   *
   * @throws AssertionError if fewer peers have applied the command by then
   */
  public void replicate(Command<?> command, int count) {
    var deadline = world.now() + DEFAULT_TIMEOUT.toNanos();
    while (appliedBy(command) < count) {
      var attempts =
          connected().stream()
              .filter(id -> status(id).map(RaftStatus::isLeader).orElse(false))
              .map(id -> propose(id, command))
              .toList();
      var retryAt = Math.min(deadline, world.now() + Duration.ofSeconds(2).toNanos());
      while (world.now() < retryAt
          && appliedBy(command) < count
          && !attempts.isEmpty()
          && !attempts.stream().allMatch(r -> r.outcome() == Request.Outcome.REFUSED)) {
        runFor(Duration.ofMillis(5));
      }
      if (appliedBy(command) < count) {
        runFor(Duration.ofMillis(20));
      }
      if (world.now() >= deadline && appliedBy(command) < count) {
        throw new AssertionError(
            "%sNot applied by %d peers within %s of virtual time: %s"
                .formatted(
                    applyFailures(),
                    count,
                    DEFAULT_TIMEOUT,
                    attempts.isEmpty()
                        ? command + ", because there is no leader"
                        : attempts.get(0)));
      }
    }
  }

  /**
   * Waits until all running members have applied the same commands. Timers may fire for ever, so
   * while one is pending, it waits only for the commands that a peer had applied before this call.
   */
  public void awaitAgreement() {
    var last = oracles.lastCommandIndex();
    await(
        "all members have applied the same commands",
        () ->
            oracles.timers().hasPending()
                ? haveMembersApplied(last)
                : runningMembers().stream().map(this::applied).map(List::copyOf).distinct().count()
                    == 1);
  }

  /** The time on the wall clock that is furthest behind. */
  Instant earliestWallClock() {
    return processes.earliestWallClock();
  }

  private boolean haveMembersApplied(LogIndex index) {
    var members = runningMembers();
    return !members.isEmpty()
        && members.stream()
            .allMatch(id -> status(id).filter(it -> it.lastApplied().isAtLeast(index)).isPresent());
  }

  /** Whether so many disks are lost that the group can never commit anything again. */
  public boolean hasLostQuorumPermanently() {
    return oracles.configurations().hasLostQuorumPermanently();
  }

  // Time and random numbers.

  /** Virtual time since the start. */
  public Duration time() {
    return Duration.ofNanos(world.now());
  }

  /** Advances virtual time. */
  public void runFor(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("A duration must not be negative: " + duration);
    }
    world.runUntil(() -> false, world.now() + duration.toNanos());
  }

  /** Runs {@code action} after {@code delay}, unless the test has ended by then. */
  public void later(Duration delay, Runnable action) {
    world.after(delay.toNanos(), action);
  }

  /** Waits until {@code condition} holds, for up to ten virtual seconds. */
  public void await(String description, BooleanSupplier condition) {
    await(description, DEFAULT_TIMEOUT, condition);
  }

  /**
   * Waits until {@code condition} holds.
   *
   * @param description describes the condition, for the error message
   * @param timeout in virtual time
   * @throws AssertionError if the condition does not hold within the timeout
   */
  public void await(String description, Duration timeout, BooleanSupplier condition) {
    var deadline = world.now() + timeout.toNanos();
    var step = Duration.ofMillis(5).toNanos();
    while (!condition.getAsBoolean()) {
      if (world.now() >= deadline) {
        throw new AssertionError(
            "%sNot reached within %s of virtual time: %s"
                .formatted(applyFailures(), timeout, description));
      }
      world.runUntil(() -> false, Math.min(deadline, world.now() + step));
    }
  }

  /**
   * A prefix for error messages, with one line for each peer that can't apply its log, and the
   * reason.
   */
  private String applyFailures() {
    return oracles.applyFailures().entrySet().stream()
        .map(failed -> failed.getKey() + " " + failed.getValue() + "\n")
        .collect(Collectors.joining());
  }

  /** A new source of random numbers that is determined by the seed of the run. */
  public SplittableRandom random() {
    return random.split();
  }

  // The end of a run.

  private void endFaults() {
    network.conditions(Network.Conditions.RELIABLE);
    ids.forEach(id -> disk(id).recover());
    ids.forEach(id -> slowHandler(id, Duration.ZERO));
    heal();
  }

  /**
   * Ends all network faults, disk faults and {@link #slowHandler} delays. Then starts all peers and
   * waits for a leader. A process that stops later because of an earlier disk failure is restarted.
   */
  public void recover() {
    endFaults();
    processes.restartAfterEarlierFailures();
    await(
        "all peers run and one leads",
        () -> {
          ids.forEach(this::start);
          return leader().isPresent();
        });
  }

  /**
   * Ends all faults, starts all peers, and requires that none is leader five virtual seconds later.
   * This check is for a group that has lost so many disks that no quorum is left.
   */
  void requireNoLeader() {
    endFaults();
    for (var i = 0; i < 5; i++) {
      ids.forEach(this::start);
      runFor(Duration.ofSeconds(1));
    }
    var leader = leaderStatus();
    if (leader.isPresent()) {
      throw new AssertionError(
          "Too few disks are left for a quorum, but there is a leader: " + leader.get());
    }
  }

  /** Requires that running peers which have applied the same commands hold equal states. */
  void compareStates() {
    running().forEach(processes::compareFinalState);
    runFor(Duration.ZERO); // Throws an AssertionError if a comparison has failed.
  }

  /** The initial settings of all peers. */
  PeerSettings settings() {
    return shared.settings();
  }

  Oracles oracles() {
    return oracles;
  }

  Coverage coverage() {
    return shared.coverage();
  }
}
