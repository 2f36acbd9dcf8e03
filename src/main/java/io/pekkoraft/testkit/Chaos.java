package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.raft.protocol.OwnPeerRead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Injects random faults into a simulated {@link Cluster}, such as crashes, network partitions and
 * disk stalls, while it sends client requests. All random choices are derived from the seed of the
 * simulation, so a run can be reproduced.
 *
 * <p>Each run first chooses which kinds of faults occur, and how often (swarm testing). If every
 * run had all kinds of faults, some faults would hide the effects of others.
 *
 * <pre>{@code
 * Simulation.of(Counter::new)
 *     .overSeeds(10, cluster -> Chaos.run(cluster, Duration.ofSeconds(10), Counter.Add::new));
 * }</pre>
 */
public final class Chaos {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** The average number of requests after which the process of a client with a session crashes. */
  private static final int REQUESTS_PER_CLIENT_CRASH = 100;

  /**
   * The clients pause after this many requests on average, so that faults also hit an idle group.
   */
  private static final int REQUESTS_PER_PAUSE = 30;

  private static final Duration RESTART_DELAY = Duration.ofMillis(500);

  private final Cluster cluster;
  private final Workload workload;
  private final SplittableRandom random;
  private final MembershipChurn membershipChurn;
  private final DiskDamage diskDamage;
  private final Map<Fault, Double> probabilities = new EnumMap<>(Fault.class);

  /**
   * The probability that {@link #randomPeer} picks the most recently elected leader instead of
   * choosing among all peers.
   */
  private final double leaderBias;

  private final Duration faultInterval;
  private final Duration requestInterval;
  private final int maxPending;
  private final List<SimulatedClient> sessionClients = new ArrayList<>();
  private final List<GroupClient> groupClients = new ArrayList<>();
  private int nextCommandNumber;

  /**
   * The number of upcoming leaders that are to be crashed or isolated right after their election.
   */
  private int leadersToDisturb;

  private enum Fault {
    CRASH,
    CRASH_DURING_WRITE,
    POWER_LOSS,
    POWER_LOSS_OF_ALL,
    PAUSE,
    BUSY,
    SLOW_HANDLER,
    CHANGED_SETTINGS,
    ISOLATION,
    PARTITION,
    ONE_WAY_CUT,
    SLOW_LINK,
    DISK_STALL,
    DISK_FULL,
    NEW_LEADER_FAILURE,
    TRANSFER,
    CLOCK_DRIFT
  }

  /** Defines the requests that clients send during a run, and which kinds of clients send them. */
  public interface Workload {
    /**
     * Creates a command that differs from all earlier commands.
     *
     * @param number the number of the command, starting at 0
     */
    Command<?> command(int number, RandomGenerator random);

    /**
     * Returns the query to send next, or empty if the next request is a command. By default, only
     * commands are sent.
     */
    default Optional<Query<?>> query(RandomGenerator random) {
      return Optional.empty();
    }

    /**
     * Returns true if the run may add and remove members, and may lose or corrupt disks. The
     * default is true.
     */
    default boolean allowsMembershipChanges() {
      return true;
    }

    /**
     * Returns the number of additional client processes that send requests in a session (see {@link
     * Cluster#newClient}). The default is 0. Regardless of this number, the run also sends requests
     * directly to the peers.
     */
    default int sessionClients() {
      return 0;
    }

    /**
     * Returns the number of additional client processes that send requests through a {@link
     * io.pekkoraft.javadsl.RaftGroup}. The default is 0.
     */
    default int groupClients() {
      return 0;
    }
  }

  private Chaos(Cluster cluster, Workload workload, SplittableRandom random) {
    this.cluster = cluster;
    this.workload = workload;
    this.random = random;
    for (var fault : Fault.values()) {
      probabilities.put(fault, random.nextInt(3) == 0 ? random.nextDouble() / 2 : 0);
    }
    this.leaderBias = random.nextDouble();
    this.faultInterval = logUniform(80, 4000);
    this.requestInterval = logUniform(3, 600);
    this.maxPending = RandomSettings.oneOf(random, 4, 16, 64);
    drawNetworkConditions();
    drawDiskConditions();
    for (var i = 0; i < workload.sessionClients(); i++) {
      sessionClients.add(cluster.newClient());
    }
    for (var i = 0; i < workload.groupClients(); i++) {
      groupClients.add(cluster.newGroupClient());
    }
    cluster.oracles().onNewLeader(this::disturbNewLeader);
    this.membershipChurn = new MembershipChurn(cluster, cluster.random());
    this.diskDamage = new DiskDamage(cluster, membershipChurn::canLoseData);
  }

  private List<PeerId> peers() {
    return List.copyOf(cluster.peers());
  }

  /**
   * Injects random faults and proposes commands for {@code duration} of virtual time.
   *
   * @param commands a function that creates a distinct command for each number, starting at 0
   */
  public static void run(
      Cluster cluster, Duration duration, IntFunction<? extends Command<?>> commands) {
    run(cluster, duration, (number, random) -> commands.apply(number));
  }

  /**
   * Injects random faults and sends the requests of a workload for {@code duration} of virtual
   * time. Some faults may persist after this method returns; see {@link Cluster#recover()}.
   */
  public static void run(Cluster cluster, Duration duration, Workload workload) {
    new Chaos(cluster, workload, cluster.random()).run(duration);
  }

  /**
   * Returns random settings for {@link Simulation#settings}, derived from the seed. The settings
   * often contain limits that are low enough for a run to reach them.
   */
  public static String settings(long seed) {
    return RandomSettings.of(new SplittableRandom(seed));
  }

  private void drawNetworkConditions() {
    var unreliable = random.nextBoolean();
    var maxLatencyMillis =
        random.nextInt(3) == 0 ? 5 + random.nextLong(150) : 1 + random.nextLong(5);
    var maxReplyDelay = logUniform(20, 2000);
    cluster
        .network()
        .conditions(
            Network.Conditions.RELIABLE
                .withMaxLatency(Duration.ofMillis(maxLatencyMillis))
                .withLossProbability(unreliable ? random.nextDouble() * 0.15 : 0)
                .withDuplicationProbability(unreliable ? random.nextDouble() * 0.2 : 0)
                .withReplyDelayProbability(unreliable ? random.nextDouble() * 0.5 : 0)
                .withMaxReplyDelay(maxReplyDelay));
  }

  private void drawDiskConditions() {
    var maxLatencyMillis = random.nextInt(3) == 0 ? 1 + random.nextLong(60) : 1;
    var failureProbability = random.nextInt(4) == 0 ? 0.002 : 0;
    for (var id : peers()) {
      cluster
          .disk(id)
          .conditions(
              Disk.Conditions.FAST
                  .withMaxLatency(Duration.ofMillis(maxLatencyMillis))
                  .withFailureProbability(failureProbability));
    }
  }

  static Set<String> faultNames() {
    return Stream.of(
            Arrays.stream(Fault.values()).map(Enum::name),
            MembershipChurn.eventNames().stream(),
            DiskDamage.FAULT_NAMES.stream())
        .flatMap(names -> names)
        .collect(Collectors.toSet());
  }

  /**
   * Returns a random duration with a log-uniform distribution, in which each order of magnitude is
   * equally likely.
   */
  private Duration logUniform(double fromMillis, double toMillis) {
    var millis = fromMillis * Math.pow(toMillis / fromMillis, random.nextDouble());
    return Duration.ofNanos((long) (millis * NANOS_PER_MILLI));
  }

  private void run(Duration duration) {
    if (random.nextBoolean()) {
      cluster.startFailureDetectors();
    }
    var end = cluster.time().plus(duration);
    sendRequests(end);
    while (cluster.time().compareTo(end) < 0) {
      cluster.runFor(Duration.ofNanos(1 + random.nextLong(2 * faultInterval.toNanos())));
      // Request a status and ignore the result. If the peer replies, the call itself checks that
      // the peer's term, commit index and applied index have not decreased while its process was
      // running.
      cluster.status(randomPeer());
      for (var fault : Fault.values()) {
        if (random.nextDouble() < probabilities.get(fault)) {
          inject(fault, randomPeer());
        }
      }
      if (workload.allowsMembershipChanges()) {
        membershipChurn.inject();
        diskDamage.inject();
      }
      restartSomeStoppedPeers();
    }
    leadersToDisturb = 0;
  }

  private void sendRequests(Duration end) {
    var pause = random.nextInt(REQUESTS_PER_PAUSE) == 0 ? logUniform(100, 3000) : Duration.ZERO;
    cluster.later(
        pause.plusNanos(1 + random.nextLong(2 * requestInterval.toNanos())),
        () -> {
          if (cluster.time().compareTo(end) < 0) {
            sendRequest();
            sendRequests(end);
          }
        });
  }

  private void sendRequest() {
    if (!sessionClients.isEmpty() && random.nextInt(2) == 0) {
      sendFromSessionClient(random.nextInt(sessionClients.size()));
      return;
    }
    if (!groupClients.isEmpty() && random.nextInt(2) == 0) {
      sendFromGroupClient(groupClients.get(random.nextInt(groupClients.size())));
      return;
    }
    var peer = randomPeer();
    if (cluster.pending(peer) >= maxPending) {
      return;
    }
    var query = workload.query(random);
    if (query.isPresent()) {
      cluster.read(peer, query.get(), randomConsistency());
    } else {
      cluster.propose(peer, workload.command(nextCommandNumber++, random));
    }
  }

  private void sendFromGroupClient(GroupClient group) {
    if (group.pending() < maxPending) {
      workload
          .query(random)
          .ifPresentOrElse(
              group::read, () -> group.propose(workload.command(nextCommandNumber++, random)));
    }
  }

  private void sendFromSessionClient(int index) {
    var client = sessionClients.get(index);
    if (random.nextInt(REQUESTS_PER_CLIENT_CRASH) == 0) {
      client.crash();
      sessionClients.set(index, cluster.newClient());
    } else if (client.pending() < maxPending) {
      var query = workload.query(random);
      if (query.isEmpty()) {
        client.propose(workload.command(nextCommandNumber++, random));
      } else if (random.nextBoolean()) {
        client.read(query.get());
      } else {
        client.readInSession(query.get());
      }
    }
  }

  private ReadConsistency randomConsistency() {
    return switch (random.nextInt(5)) {
      case 0 -> OwnPeerRead.CONSISTENCY; // Linearizable, and a follower may answer it.
      case 1 -> ReadConsistency.lease();
      case 2 -> ReadConsistency.stale(logUniform(1, 2000));
      case 3 -> ReadConsistency.atLeast(cluster.latestAcknowledged());
      default -> ReadConsistency.follower();
    };
  }

  private PeerId randomPeer() {
    var leader = cluster.lastLeader();
    return leader.isPresent() && random.nextDouble() < leaderBias
        ? leader.get()
        : peers().get(random.nextInt(peers().size()));
  }

  private void restartSomeStoppedPeers() {
    for (var id : peers()) {
      var chance = Math.min(0.5, (double) faultInterval.toNanos() / RESTART_DELAY.toNanos());
      if (!cluster.isRunning(id) && random.nextDouble() < chance) {
        cluster.start(id);
      }
    }
  }

  private void inject(Fault fault, PeerId victim) {
    switch (fault) {
      case CRASH -> crashAndRestartLater(fault, victim);
      case CRASH_DURING_WRITE -> crashDuringWrite(victim);
      case POWER_LOSS -> losePowerAndRestartLater(fault, victim);
      case POWER_LOSS_OF_ALL -> {
        if (random.nextInt(5) == 0) {
          peers().forEach(id -> losePowerAndRestartLater(fault, id));
        }
      }
      case NEW_LEADER_FAILURE -> leadersToDisturb++;
      default -> {
        count(fault);
        begin(fault, victim);
      }
    }
  }

  private void begin(Fault fault, PeerId victim) {
    switch (fault) {
      case PAUSE -> cluster.pause(victim, logUniform(1, 1000));
      case BUSY -> cluster.busy(victim, logUniform(1, 1000));
      case SLOW_HANDLER -> {
        cluster.slowHandler(victim, logUniform(0.01, 30));
        endLater(() -> cluster.slowHandler(victim, Duration.ZERO));
      }
      case CHANGED_SETTINGS -> {
        cluster.settings(victim, RandomSettings.differentFrom(cluster.settings(), random));
        cluster.restart(victim);
      }
      case ISOLATION -> {
        cluster.isolate(victim);
        endLater(() -> cluster.heal(victim));
      }
      case PARTITION -> {
        var sides = List.of(new ArrayList<PeerId>(), new ArrayList<PeerId>());
        peers().forEach(id -> sides.get(random.nextInt(2)).add(id));
        cluster.network().partition(sides.get(0), sides.get(1));
        endLater(() -> cluster.network().heal(sides.get(0), sides.get(1)));
      }
      case ONE_WAY_CUT -> {
        var other = anotherPeer(victim);
        cluster.network().cut(victim, other);
        endLater(() -> cluster.network().heal(victim, other));
      }
      case SLOW_LINK -> {
        var other = anotherPeer(victim);
        cluster.network().slow(victim, other, logUniform(1, 500));
        endLater(() -> cluster.network().heal(victim, other));
      }
      case DISK_STALL -> cluster.disk(victim).stall(logUniform(1, 1000));
      case DISK_FULL -> cluster.disk(victim).fill(logUniform(1, 1000));
      case TRANSFER -> {
        var to = random.nextBoolean() ? Optional.of(anotherPeer(victim)) : Optional.<PeerId>empty();
        cluster.admin().transfer(victim, to);
      }
      case CLOCK_DRIFT -> disturbClocks(victim, random.nextDouble());
      default -> throw new IllegalArgumentException("begin() has no case for the fault " + fault);
    }
  }

  /**
   * Makes a peer's monotonic clock drift by up to 5%, and makes its wall clock wrong by up to an
   * hour.
   *
   * @param direction a value from 0 (the monotonic clock is slow and the wall clock is behind) to 1
   *     (the monotonic clock is fast and the wall clock is ahead)
   */
  private void disturbClocks(PeerId victim, double direction) {
    cluster.drift(victim, 0.95 + direction * 0.1);
    cluster.skewWallClock(victim, Duration.ofSeconds((long) ((direction - 0.5) * 7200)));
  }

  private void endLater(Runnable end) {
    cluster.later(logUniform(10, 2000), end);
  }

  private void count(Fault fault) {
    cluster.coverage().count(Coverage.Kind.FAULT, fault.name());
  }

  private void disturbNewLeader(PeerId leader) {
    if (leadersToDisturb > 0) {
      leadersToDisturb--;
      count(Fault.NEW_LEADER_FAILURE);
      var fault = random.nextBoolean() ? Fault.CRASH : Fault.ISOLATION;
      cluster.later(logUniform(0.01, 5), () -> inject(fault, leader));
    }
  }

  private PeerId anotherPeer(PeerId victim) {
    var others = cluster.others(victim);
    return others.isEmpty() ? victim : others.get(random.nextInt(others.size()));
  }

  private void crashAndRestartLater(Fault fault, PeerId victim) {
    if (cluster.isRunning(victim)) {
      count(fault);
      cluster.crash(victim);
      cluster.later(logUniform(1, 3000), () -> cluster.start(victim));
    }
  }

  private void losePowerAndRestartLater(Fault fault, PeerId victim) {
    count(fault);
    cluster.losePower(victim);
    cluster.later(logUniform(1, 3000), () -> cluster.start(victim));
  }

  private void crashDuringWrite(PeerId victim) {
    cluster.later(
        Duration.ofNanos(random.nextLong(20 * NANOS_PER_MILLI)),
        () -> {
          if (cluster.disk(victim).isWriting()) {
            crashAndRestartLater(Fault.CRASH_DURING_WRITE, victim);
          }
        });
  }
}
