package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProviderSetup;

/**
 * Manages the simulated processes of the peers on behalf of {@link Cluster}. It starts each process
 * and injects process faults such as crashes, power losses, pauses and clock errors.
 *
 * <p>Each start creates a new {@link Node} with its own actor system, in which the production peer
 * actor recovers from the peer's {@link Disk}. The disk survives restarts.
 */
final class PeerProcesses {
  private static final JacksonObjectMapperProviderSetup MAPPERS =
      JacksonObjectMapperProviderSetup.create(new SharedMappers());
  static final String GROUP_PREFIX = "simulated-";
  static final String GROUP = GROUP_PREFIX + 0;

  private final ClassLoader loader = new NodeClassLoader();
  private final World world;
  private final Trace trace;
  private final Oracles oracles;
  private final Network network;
  private final SplittableRandom random;
  private final Configuration founders;
  private final Supplier<? extends StateMachine<?>> machineFactory;
  private final Config settings;
  private final Function<Node, ActorSystemSetup> setup;
  private final Map<PeerId, Config> changedSettings = new TreeMap<>();
  private final Map<PeerId, Supplier<? extends StateMachine<?>>> deployed = new TreeMap<>();
  private final Map<PeerId, Long> handlerNanos = new TreeMap<>();
  private final SimulatedFailureDetector simulatedFailureDetector;
  private final Map<PeerId, Disk> disks = new TreeMap<>();
  private final Map<PeerId, Integer> uids = new TreeMap<>();
  private final Map<PeerId, Node> nodes = new TreeMap<>();
  private final Map<PeerId, ObservedStateMachine<?>> machines = new TreeMap<>();
  private final Set<Node> restartedIfTheyStop = new HashSet<>();
  private Optional<Consumer<Node>> application = Optional.empty();

  PeerProcesses(
      World world,
      Trace trace,
      Oracles oracles,
      Network network,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machineFactory,
      Config settings,
      Function<Node, ActorSystemSetup> setup) {
    this.world = world;
    this.trace = trace;
    this.oracles = oracles;
    this.network = network;
    this.random = world.random();
    this.founders = founders;
    this.machineFactory = machineFactory;
    this.settings = settings;
    this.setup = setup;
    this.simulatedFailureDetector = new SimulatedFailureDetector(world, network);
    founders.peers().forEach(this::addEmptyDisk);
  }

  /** Gives a peer an empty disk, which replaces any disk that the peer had. */
  void addEmptyDisk(PeerId id) {
    disks.put(id, new Disk(world, id, Optional.of(oracles)));
  }

  void start(PeerId id) {
    if (isRunning(id)) {
      return;
    }
    var node = new Node(world, id, uids.merge(id, 1, Integer::sum), disks.get(id));
    nodes.put(id, node);
    node.disk().injectStateFaults(node);
    oracles.booted(id);
    record(node, "boots");
    var machine = deployed.getOrDefault(id, machineFactory).get();
    var handlers =
        machine instanceof NonBlockingStateMachine ? HandlerMode.IN_PLACE : node.handlerMode();
    var observedStateMachine =
        new ObservedStateMachine<>(
            id,
            machine,
            oracles,
            () -> node.addTaskTime(handlerNanos.getOrDefault(id, 0L)),
            node::virtualNanos);
    machines.put(id, observedStateMachine);
    var peerRandom = random.split();
    boot(node, guardian(node, observedStateMachine, handlers, peerRandom));
    application.ifPresent(start -> world.runAs(node, () -> start.accept(node)));
  }

  /**
   * Sets the application code that each process runs next to its peer. The change takes effect at
   * the next start of each process.
   */
  void runInEachProcess(Consumer<Node> startApplication) {
    application = Optional.of(startApplication);
  }

  <T> ActorSystem<T> boot(Node node, Behavior<T> guardian) {
    var booted = new AtomicReference<ActorSystem<T>>();
    world.boot(
        node,
        () ->
            booted.set(
                ActorSystem.create(
                    guardian,
                    "sim",
                    setup
                        .apply(node)
                        .and(BootstrapSetup.create(NodeConfig.COMPLETE).withClassloader(loader))
                        .and(MAPPERS)
                        .and(new SystemClock.Provided(node)))));
    node.system(booted.get());
    return booted.get();
  }

  /** Overrides settings of one peer. The change takes effect at the peer's next start. */
  void changeSettings(PeerId id, Config changes) {
    // Parse the settings now, so that invalid settings throw here and not at the next start.
    settingsWith(changes);
    changedSettings.put(id, changes);
  }

  /** Replaces the state machine of one peer. The change takes effect at the peer's next start. */
  void deploy(PeerId id, Supplier<? extends StateMachine<?>> machine) {
    deployed.put(id, machine);
  }

  private PeerSettings settingsWith(Config changes) {
    return PeerSettings.create(InternalLimits.allowedIn(changes.withFallback(settings)));
  }

  /** Sets the virtual time that the command handler of the given peer takes for each command. */
  void slowHandler(PeerId id, Duration duration) {
    handlerNanos.put(id, duration.toNanos());
  }

  private Behavior<Void> guardian(
      Node node,
      ObservedStateMachine<?> observedStateMachine,
      HandlerMode handlers,
      SplittableRandom peerRandom) {
    var settings = settingsWith(changedSettings.getOrDefault(node.peer(), ConfigFactory.empty()));
    var environment =
        new PeerEnvironment(
            network.of(node),
            node::nanoTime,
            () -> readWallClock(node),
            peerRandom,
            /* secrets= */ () -> 0,
            node.disk()::snapshots,
            event -> published(node, observedStateMachine, event),
            RaftMetrics.NONE,
            simulatedFailureDetector.of(node),
            MemoryBudget.unlimited(),
            /* whyClosed= */ Optional::empty,
            /* whyOutdated= */ Optional::empty,
            Optional.empty(),
            handlers);
    return watching(
        node,
        PeerFactory.create(
            GROUP,
            node.peer(),
            foundersAt(node.peer()),
            observedStateMachine,
            settings,
            environment,
            node.disk()::detectedLosses));
  }

  private long readWallClock(Node node) {
    var millis = Math.floorDiv(node.wallMicros(), 1000);
    oracles.timers().wallClockRead(millis, node.virtualNanos());
    return millis;
  }

  /**
   * Returns a guardian behavior that spawns and watches the peer actor, and kills the process if
   * that actor stops by itself.
   */
  Behavior<Void> watching(Node node, Behavior<RaftMessage> peer) {
    return Behaviors.setup(context -> {
      context.watch(context.spawn(peer, "peer"));
      return Behaviors.receive(Void.class)
          .onSignal(
              Terminated.class,
              terminated -> {
                stopped(node, terminated);
                return Behaviors.same();
              })
          .build();
    });
  }

  private void published(Node node, ObservedStateMachine<?> observedStateMachine, RaftEvent event) {
    oracles.published(event);
    if (event instanceof RaftEvent.SnapshotInstalled) {
      observedStateMachine.restored();
    }
    record(node, event.toString());
    if (application.isPresent()) {
      node.system().eventStream().tell(new EventStream.Publish<>(event));
    }
  }

  private Configuration foundersAt(PeerId id) {
    return founders.contains(id) ? founders : Configuration.NONE;
  }

  /**
   * Kills the process after its peer actor has stopped by itself. Also fails the run, unless a
   * failure of the disk explains why the actor stopped.
   */
  private void stopped(Node node, Terminated end) {
    record(node, "stops by itself");
    if (!disks.get(node.peer()).hasFailedWriteBy(node)) {
      var cause = end instanceof ChildFailed failed ? failed.cause() : null;
      var reason = cause == null ? "" : ": " + cause.getMessage();
      world.fail(
          new AssertionError(node + " stopped by itself, although its disk works" + reason, cause));
    }
    world.after(
        0,
        () -> {
          if (node.isAlive()) {
            kill(node.peer());
            if (restartedIfTheyStop.remove(node)) {
              start(node.peer());
            }
          }
        });
  }

  /**
   * Marks each process for which the simulated disk has recorded a storage failure, so that the
   * process is restarted if its peer actor stops later. A peer stops itself after a failed journal
   * write, but may notice the failure long after the disk has recovered, for example because its
   * process is paused. Without the mark, that process could stay down after {@link Cluster#recover}
   * has returned.
   */
  void restartAfterEarlierFailures() {
    nodes.values().stream()
        .filter(node -> disks.get(node.peer()).hasFailedWriteBy(node))
        .forEach(restartedIfTheyStop::add);
  }

  /**
   * Makes a stopped peer the only member of a new group, by appending a {@code GroupForced} event
   * to its journal. This simulates the operator command {@code recover --new-group}.
   */
  void forceNewGroup(PeerId id, GroupId group) {
    var disk = disks.get(id);
    var serialization = SerializationExtension.get(nodes.get(id).system());
    disk.add(
        new PeerEvent.GroupForced(PeerIdentity.forced(id, disk.identity(), group)), serialization);
  }

  void kill(PeerId id) {
    crash(id, disks.get(id)::kill);
  }

  void losePower(PeerId id) {
    crash(id, disks.get(id)::losePower);
  }

  /**
   * Kills the peer's process if it is running, and drops the writes that the crash loses. The
   * writes are dropped even if the process is already stopped, because a power loss also affects
   * writes that are still in the operating system's cache.
   *
   * @param dropWrites drops the lost writes from the peer's disk, and returns their number
   */
  private void crash(PeerId id, Supplier<Integer> dropWrites) {
    if (isRunning(id)) {
      nodes.get(id).kill();
      record(nodes.get(id), "crashes and loses " + dropWrites.get() + " writes");
    } else {
      dropWrites.get();
    }
  }

  void pause(PeerId id, Duration duration) {
    if (!isRunning(id)) {
      return;
    }
    var node = nodes.get(id);
    node.pauseUntil(world.now() + duration.toNanos());
    record(node, "is paused for " + duration.toMillis() + " ms");
    world.after(
        duration.toNanos(),
        () -> {
          if (node.isAlive() && node.havePausesEnded(world.now())) {
            record(node, "continues");
            node.resume();
          }
        });
  }

  void keepBusy(PeerId id, Duration duration) {
    if (isRunning(id)) {
      record(nodes.get(id), "is busy for " + duration.toMillis() + " ms");
      nodes.get(id).keepBusyUntil(world.now() + duration.toNanos());
    }
  }

  void setClockRate(PeerId id, double rate) {
    if (isRunning(id)) {
      nodes.get(id).clockRate(rate);
      oracles.timers().clockRateChanged(rate);
      record(nodes.get(id), "has a clock that runs " + rate + " times as fast as virtual time");
    }
  }

  Instant earliestWallClock() {
    var micros = nodes.values().stream().filter(Node::isAlive).mapToLong(Node::wallMicros).min();
    return Instant.EPOCH.plus(micros.orElse(0), ChronoUnit.MICROS);
  }

  void setWallClockError(PeerId id, Duration error) {
    if (isRunning(id)) {
      nodes.get(id).wallClockSkew(error);
      record(nodes.get(id), "has a wall clock that is ahead by " + error);
    }
  }

  boolean isRunning(PeerId id) {
    return nodes.containsKey(id) && nodes.get(id).isAlive();
  }

  /**
   * Returns the process of a peer, or empty if the process is not running or the peer's actor has
   * not started yet.
   */
  Optional<Node> reachable(PeerId id) {
    return Optional.ofNullable(nodes.get(id))
        .filter(node -> node.isAlive() && network.reference(node) != null);
  }

  ActorRef<RaftMessage> reference(Node node) {
    return network.reference(node);
  }

  Disk disk(PeerId id) {
    return disks.get(id);
  }

  void compareFinalState(PeerId id) {
    machines.get(id).compareFinalState();
  }

  List<Command<?>> appliedCommands(PeerId id) {
    return machines.get(id).appliedCommands();
  }

  private void record(Node node, String what) {
    trace.record(world.now(), node, what);
  }

  void startFailureDetectors() {
    simulatedFailureDetector.start();
  }
}
