package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.Keys;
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
import io.pekkoraft.internal.core.common.util.ContentEquality;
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
 * A simulated Raft group, which {@link Simulation#run} passes to a test. The test uses this class
 * to send requests, inject faults, advance time, and inspect the peers (the Raft servers). Each
 * peer runs in its own simulated process, with its own simulated disk.
 *
 * <p>All times are virtual: time advances only in methods such as {@link #runFor} and {@link
 * #await}. A method that injects a fault or sends a request throws an {@link
 * IllegalArgumentException} if it is given an unknown peer id. Only the test's thread may use this
 * class.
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
  private Optional<ClientRoute> clientRoute = Optional.empty();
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
    // The oracles (the checkers that observe the run) fail the run if a log has more entries than
    // they can account for. So tell them about the no-op entry that a leader appends for each state
    // check, which is a periodic comparison of the peers' states. Allow more than one no-op per
    // check interval, because several peers may act as leaders at once and clocks may run fast.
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
    oracles.onFirstApplied(applied -> {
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
   * Kills the process of a peer, like {@code kill -9}. A random prefix of the disk writes in
   * progress survives in the operating system's cache, and the remaining writes are lost.
   */
  public void crash(PeerId id) {
    processes.kill(network.requirePeer(id));
  }

  /**
   * Simulates a power loss of the peer's machine. A random prefix of the writes that were not
   * synced survives, and the remaining unsynced writes are lost.
   */
  public void losePower(PeerId id) {
    processes.losePower(network.requirePeer(id));
  }

  /** Kills the process of a peer, like {@link #crash}, and starts it again. */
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
   * Simulates a power loss that also destroys synced writes at the end of the peer's journal, which
   * stores its Raft log. The journal detects the loss when the peer is started again.
   *
   * @param writes the maximum number of writes to lose. The first writes, which record that the
   *     peer was created and has joined its group, are never lost
   */
  public void loseEndOfLog(PeerId id, int writes) {
    restoreOldCopy(id, writes);
    disk(id).detectLoss();
  }

  /**
   * Destroys synced writes like {@link #loseEndOfLog}, but so that the journal does not detect the
   * loss, as if the disk had been replaced with an older copy. The group can lose acknowledged
   * commands if the peer votes before its leader has noticed the loss.
   */
  public void restoreOldCopy(PeerId id, int writes) {
    losePower(id);
    disk(id).loseEnd(writes);
    shared.record(id, "has lost up to " + writes + " synced writes");
  }

  /** Simulates a power loss after which the peer cannot read any of its snapshots. */
  public void loseSnapshots(PeerId id) {
    losePower(id);
    disk(id).snapshots().retain(List.of());
    shared.record(id, "has lost its snapshots");
  }

  /**
   * Starts a simulated failure detector for each peer's process. Followers can then notice that
   * their leader's process has stopped, and start an election before their election timeout
   * expires. Until this method is called, followers notice this only through that timeout. {@link
   * Chaos} calls this method in about half of its runs.
   */
  public void startFailureDetectors() {
    processes.startFailureDetectors();
  }

  /** Pauses the process of a peer, as with SIGSTOP, and resumes it after {@code duration}. */
  public void pause(PeerId id, Duration duration) {
    processes.pause(network.requirePeer(id), duration);
  }

  /**
   * Keeps the actors of a peer's process busy for {@code duration}. The actors' timers expire and
   * messages arrive during this time, but the actors handle them only afterward.
   */
  public void busy(PeerId id, Duration duration) {
    processes.keepBusy(network.requirePeer(id), duration);
  }

  /**
   * Makes the state machine of a peer take {@code duration} of virtual time to apply each command
   * from now on. The peer itself keeps answering meanwhile. By default, applying a command takes no
   * time.
   */
  public void slowHandler(PeerId id, Duration duration) {
    processes.slowHandler(network.requirePeer(id), duration);
  }

  /**
   * Changes the speed of the monotonic clock of a peer's process.
   *
   * @param rate the speed relative to virtual time, which must be positive. At 1.01, the clock runs
   *     1% fast
   */
  public void drift(PeerId id, double rate) {
    if (!(rate > 0)) {
      throw new IllegalArgumentException("The rate of a clock must be positive, but it is " + rate);
    }
    processes.setClockRate(network.requirePeer(id), rate);
  }

  /**
   * Makes the wall clock of a peer's process jump. Restarting the process corrects the clock.
   *
   * @param error how far the clock is ahead of the true time from now on, or a negative duration if
   *     it is behind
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

  /**
   * Lets the run continue when the state machine publishes a value to its subscribers or schedules
   * a command for later, and that value or command cannot be serialized. A test can then check how
   * the peers handle this.
   */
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
   * Restarts the processes of all peers, and runs application code in each of them. From now on,
   * {@code application} is called each time that a peer's process starts.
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
   * Delivers messages from a different Raft group to a peer, which must ignore them. The peers of
   * the other group have the same ids as the peers of this cluster.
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

  /**
   * Cuts the network links between a peer and all other peers, in both directions. Clients can
   * still reach the peer.
   */
  public void isolate(PeerId id) {
    network.isolate(id);
  }

  /**
   * Restores the network links between a peer and the other peers, except the links to peers that
   * are isolated.
   */
  public void heal(PeerId id) {
    network.heal(id);
  }

  /** Restores all network links. */
  public void heal() {
    network.heal();
  }

  /** Returns the simulated network between the peers, for injecting faults. */
  public Network network() {
    return network;
  }

  /** Returns the simulated disk of a peer, for injecting faults. */
  public Disk disk(PeerId id) {
    return processes.disk(network.requirePeer(id));
  }

  /**
   * Slows down the disks of all peers, so that each sync takes between {@code min} and three times
   * {@code min} from now on.
   */
  public void slowDisks(Duration min) {
    var slow = Disk.Conditions.FAST.withMinLatency(min).withMaxLatency(min.multipliedBy(3));
    ids.forEach(id -> disk(id).conditions(slow));
  }

  // Clients.

  /** Sends a command to one peer, and returns without waiting for the reply. */
  public <R> Request<R> propose(PeerId id, Command<R> command) {
    return clients.propose(network.requirePeer(id), command);
  }

  /** Sends a linearizable query to one peer, and returns without waiting for the reply. */
  public <R> Request<R> read(PeerId id, Query<R> query) {
    return read(id, query, ReadConsistency.linearizable());
  }

  /**
   * Sends a query to one peer, and returns without waiting for the reply.
   *
   * @param consistency the consistency of the read, which also determines how the simulation checks
   *     the result. {@link ReadConsistency.Stale} and {@link ReadConsistency.AtLeast} may miss
   *     recent writes, and all other reads must be linearizable
   */
  public <R> Request<R> read(PeerId id, Query<R> query, ReadConsistency consistency) {
    return clients.read(network.requirePeer(id), query, consistency);
  }

  /** Starts a separate process that uses the production {@link io.pekkoraft.javadsl.RaftClient}. */
  public SimulatedClient newClient() {
    var client =
        new SimulatedClient(PeerId.of("c" + (simulatedClients.size() + 1)), shared, clientRoute);
    simulatedClients.add(client);
    return client;
  }

  /** Sets how the clients and subscribers that start from now on reach the peers. */
  void routeClients(ClientRoute route) {
    clientRoute = Optional.of(route);
  }

  SimulatedClient.Shared shared() {
    return shared;
  }

  /** Starts a separate process that uses the production {@link io.pekkoraft.javadsl.RaftGroup}. */
  public GroupClient newGroupClient() {
    var client = new GroupClient(PeerId.of("g" + (groupClients.size() + 1)), shared);
    groupClients.add(client);
    return client;
  }

  /**
   * Starts a separate process that subscribes to the values of the given type that the state
   * machine publishes after the subscription has opened. A command handler publishes a value with
   * {@code thenPublish}.
   */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type) {
    return subscribe(type, Keys.all());
  }

  /**
   * Starts a separate process that subscribes to the values of the given type that the state
   * machine publishes after the log index {@code after}.
   */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type, LogIndex after) {
    return subscribe(type, Keys.all(), after);
  }

  /** Starts a subscriber like {@link #subscribe(Class)}, but only for the values of some keys. */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type, Keys keys) {
    return subscribe(type, keys, Optional.empty());
  }

  /** Starts a subscriber for the values of some keys after the log index {@code after}. */
  public <T> SimulatedSubscriber<T> subscribe(Class<T> type, Keys keys, LogIndex after) {
    return subscribe(type, keys, Optional.of(after));
  }

  private <T> SimulatedSubscriber<T> subscribe(Class<T> type, Keys keys, Optional<LogIndex> after) {
    var name = PeerId.of("s" + (subscribers.size() + 1));
    var subscriber =
        new SimulatedSubscriber<>(
            name, shared, () -> List.copyOf(ids), type, keys, after, clientRoute);
    subscribers.add(subscriber);
    return subscriber;
  }

  /**
   * Calls {@link SimulatedSubscriber#reconnect} and {@link SimulatedSubscriber#resume} on all
   * subscribers, and waits up to one virtual minute until each subscriber has received all
   * published values, has failed, or has crashed.
   */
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
   * Sends a message to a peer, and returns without waiting for the reply.
   *
   * @return the process of the peer, or empty if the process is not running or the peer's actor has
   *     not started yet
   */
  <A> Optional<Node> ask(
      PeerId id, Function<ActorRef<A>, RaftMessage> message, Consumer<A> onReply) {
    var node = processes.reachable(network.requirePeer(id));
    node.ifPresent(process -> {
      var replyTo = StubActorRef.of(process, onReply);
      world.runAs(process, () -> processes.reference(process).tell(message.apply(replyTo)));
    });
    return node;
  }

  /**
   * Returns the number of requests that were sent to a peer with {@link #propose} or {@link #read}
   * since its last start and that are still unanswered. Returns 0 if the peer is stopped.
   */
  public int pending(PeerId id) {
    return clients.pending(network.requirePeer(id));
  }

  /** Returns the requests that all clients have sent so far, in order. */
  public List<Request<?>> requests() {
    return Collections.unmodifiableList(shared.requests());
  }

  /**
   * Returns the highest log index of a command that was sent with {@link #propose} and
   * acknowledged. If equal commands were applied several times, only the first index counts.
   */
  public LogIndex latestAcknowledged() {
    return LogIndex.of(clients.latestAcknowledged());
  }

  /**
   * Returns the history of the calls that the clients have made so far, with their results. It
   * omits the reads that need not be linearizable.
   */
  History history() {
    return shared.history();
  }

  /**
   * Returns the model that replays the applied commands to compute the expected results and states.
   */
  ReplayedLog replayedLog() {
    return replayedLog;
  }

  // The group.

  /** Returns all peers, including peers that are stopped or are not members of the group. */
  public SortedSet<PeerId> peers() {
    return Collections.unmodifiableSortedSet(ids);
  }

  /** Returns all peers except the given peers. */
  public List<PeerId> others(PeerId... except) {
    return network.others(except);
  }

  /** Returns true if the peer's process is alive, even if it is paused or isolated. */
  public boolean isRunning(PeerId id) {
    return processes.isRunning(network.requirePeer(id));
  }

  /** Returns the peers that {@linkplain #isRunning are running}, sorted by id. */
  public List<PeerId> running() {
    return ids.stream().filter(this::isRunning).toList();
  }

  /** Returns the peers that are running and are not {@linkplain #isolate isolated}. */
  public List<PeerId> connected() {
    return running().stream().filter(id -> !network.isIsolated(id)).toList();
  }

  /**
   * Returns the status of a peer, or empty if the peer is stopped or does not reply immediately.
   */
  public Optional<RaftStatus> status(PeerId id) {
    var replies = new ArrayList<RaftStatus>();
    if (this.<RaftStatus>ask(id, GetStatus::new, replies::add).isPresent()) {
      world.runUntil(() -> !replies.isEmpty(), world.now());
    }
    replies.forEach(oracles::reported);
    return replies.stream().findFirst();
  }

  /**
   * Returns a peer's explanation of its current problems, or empty if the peer does not reply
   * immediately.
   */
  Optional<Explanation> explain(PeerId id) {
    var replies = new ArrayList<Explanation>();
    if (this.<Explanation>ask(id, Explain::new, replies::add).isPresent()) {
      world.runUntil(() -> !replies.isEmpty(), world.now());
    }
    return replies.stream().findFirst();
  }

  /**
   * Returns the status of the {@linkplain #connected connected} leader with the highest term, or
   * empty if no connected peer reports in its {@link #status} that it is a leader.
   */
  Optional<RaftStatus> leaderStatus() {
    return connected().stream()
        .map(this::status)
        .flatMap(Optional::stream)
        .filter(RaftStatus::isLeader)
        .max((a, b) -> a.term().compareTo(b.term()));
  }

  /** Returns the highest term among the peers that report their {@link #status}. */
  Term newestTerm() {
    return running().stream()
        .flatMap(id -> status(id).stream())
        .map(RaftStatus::term)
        .max(Term::compareTo)
        .orElseThrow();
  }

  /**
   * Returns the {@linkplain #connected connected} leader with the highest term, provided that all
   * connected members follow it according to their {@link #status}. Otherwise the result is empty.
   * A member does not have to follow the leader if it reports an incarnation mismatch, which means
   * that it has lost the disk with which it became a member.
   */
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

  /**
   * Waits up to five virtual seconds for a leader that all {@linkplain #connected connected}
   * members follow, and returns that leader.
   */
  public PeerId awaitLeader() {
    await("all members follow one leader", Duration.ofSeconds(5), () -> leader().isPresent());
    return leader().orElseThrow();
  }

  /**
   * Returns the leader that was elected in the highest term so far. That peer may have stopped or
   * stepped down since its election.
   */
  public Optional<PeerId> lastLeader() {
    return oracles.elections().lastLeader();
  }

  /**
   * Returns the configuration of the {@linkplain #connected connected} leader with the highest
   * term, or empty if no connected peer reports in its {@link #status} that it is a leader.
   */
  public Optional<VersionedConfiguration> members() {
    return leaderStatus().map(RaftStatus::configuration);
  }

  /**
   * Returns the running peers that are members of the leader's configuration. A peer is excluded if
   * it reports an incarnation mismatch, which means that it has lost the disk with which it became
   * a member.
   */
  public List<PeerId> runningMembers() {
    var members = members();
    return running().stream()
        .filter(id -> members.map(m -> m.configuration().contains(id)).orElse(false))
        .filter(id -> !status(id).map(RaftStatus::incarnationMismatch).orElse(false))
        .toList();
  }

  /** Returns the commands that led to the current state of a peer, oldest first. */
  public List<Command<?>> applied(PeerId id) {
    return processes.appliedCommands(id);
  }

  /** Returns the number of running peers that have applied the command. */
  public long appliedBy(Command<?> command) {
    return running().stream()
        .filter(id ->
            applied(id).reversed().stream().anyMatch(it -> ContentEquality.areEqual(it, command)))
        .count();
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
   * Waits up to ten virtual seconds until all running members have applied the same commands. While
   * a timer of the state machine (a command that it has scheduled for later) is pending, the method
   * waits only for the commands that some peer had applied before this call, because timers may
   * keep issuing new commands forever.
   */
  public void awaitAgreement() {
    var last = oracles.lastCommandIndex();
    await(
        "all members have applied the same commands",
        () ->
            oracles.timers().hasPending()
                ? haveMembersApplied(last)
                : runningMembers().stream()
                        .map(this::applied)
                        .map(ContentEquality.Key::new)
                        .distinct()
                        .count()
                    == 1);
  }

  /** Returns the time on the wall clock that is furthest behind among the running peers. */
  Instant earliestWallClock() {
    return processes.earliestWallClock();
  }

  private boolean haveMembersApplied(LogIndex index) {
    var members = runningMembers();
    return !members.isEmpty()
        && members.stream()
            .allMatch(id -> status(id).filter(it -> it.lastApplied().isAtLeast(index)).isPresent());
  }

  /**
   * Returns true if so many peers have lost their disk or the end of their log that the remaining
   * peers are too few for a quorum. Such a group is normally unable to elect a leader again.
   */
  public boolean hasLostQuorumPermanently() {
    return oracles.configurations().hasLostQuorumPermanently();
  }

  // Time and random numbers.

  /** Returns the virtual time that has elapsed since the start of the simulation. */
  public Duration time() {
    return Duration.ofNanos(world.now());
  }

  /** Runs the simulation for {@code duration} of virtual time. */
  public void runFor(Duration duration) {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("A duration must not be negative: " + duration);
    }
    world.runUntil(() -> false, world.now() + duration.toNanos());
  }

  /**
   * Schedules {@code action} to run after {@code delay} of virtual time. The action does not run if
   * the simulated run has ended by then.
   */
  public void later(Duration delay, Runnable action) {
    world.after(delay.toNanos(), action);
  }

  /** Waits until {@code condition} holds, for up to ten virtual seconds. */
  public void await(String description, BooleanSupplier condition) {
    await(description, DEFAULT_TIMEOUT, condition);
  }

  /**
   * Runs the simulation until {@code condition} holds.
   *
   * @param description a description of the condition, for the error message
   * @param timeout the maximum time to wait, in virtual time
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
   * Returns a prefix for error messages, with one line for each peer that cannot apply its log.
   * Each line names the peer and the reason.
   */
  private String applyFailures() {
    return oracles.applyFailures().entrySet().stream()
        .map(failed -> failed.getKey() + " " + failed.getValue() + "\n")
        .collect(Collectors.joining());
  }

  /** Returns a new source of random numbers that is determined by the seed of the run. */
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
   * Removes all network faults, disk faults and {@link #slowHandler} delays, then starts all peers
   * and waits for a leader. A disk stall that has already begun may still delay writes. A peer that
   * stops later because of an earlier disk failure is restarted automatically.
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
   * Removes the same faults as {@link #recover}, starts all peers, and checks that no peer is the
   * leader five virtual seconds later. This check is for a group that has lost so many disks that
   * no quorum is left.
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

  /** Checks that running peers that have applied the same commands have equal states. */
  void compareStates() {
    running().forEach(processes::compareFinalState);
    runFor(Duration.ZERO); // Throws an AssertionError if a comparison has failed.
  }

  /** Like {@link #recover}, but does not wait for a leader. */
  void healAndStartAll() {
    for (var i = 0; i < 5; i++) {
      endFaults();
      processes.restartAfterEarlierFailures();
      ids.forEach(this::start);
      runFor(Duration.ofSeconds(1));
    }
  }

  /** Returns the settings with which all peers initially start. */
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
