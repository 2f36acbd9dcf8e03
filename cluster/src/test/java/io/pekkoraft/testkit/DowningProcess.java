package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.DowningCluster.nanos;

import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment;
import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment.ProcessState;
import io.pekkoraft.internal.cluster.downing.rules.DowningNode;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * One run of a node's process in a {@link DowningCluster}, which provides the simulated environment
 * for a production {@link DowningNode}. The clock of the process is either exact, or as fast or as
 * slow as the maximum clock drift in the settings allows.
 */
final class DowningProcess implements DowningEnvironment {
  private static final long HEARTBEAT_TIMEOUT = nanos(4.5);

  final int host;
  Status status = Status.JOINING;
  boolean isAlive = true;

  /** Another process has asked to join with the address of this one. */
  boolean isSuperseded;

  long diskStalledUntil;

  private final DowningCluster cluster;
  private final World world;
  private final NodeIncarnation self;
  private final DowningNode node;
  private final double clockRate;
  private final Map<DowningProcess, Long> lastHeard = new HashMap<>();
  private Optional<PlacementTable> table;
  private List<DowningProcess> known = List.of();
  private List<MemberState> view = List.of();
  private Map<NodeIncarnation, Boolean> overrides = Map.of();
  private boolean refusesConnections;
  private long stoppedAt = Long.MAX_VALUE;
  private long pausedSince;
  private long pausedUntil;

  /** The documented exception: a member stops late because of a pause. */
  private long excusedUntil;

  DowningProcess(DowningCluster cluster, int host, Optional<PlacementTable> saved) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.host = host;
    this.table = saved;
    this.self = new NodeIncarnation(String.valueOf(host), cluster.random.nextInt());
    this.clockRate = 1 + cluster.settings.maxClockDrift() * cluster.random.nextInt(-1, 2);
    var origin = cluster.random.nextLong();
    this.node =
        new DowningNode(
            self, cluster.settings, this, () -> origin + (long) (world.now() * clockRate));
    world.after(nanos(cluster.random.nextDouble(0.1)), () -> execute(this::tick));
  }

  /** The oracle: the others take over only from a member that has had its time to stop. */
  void requireStopped(String action) {
    if (isAlive && world.now() < stoppedAt && world.now() > excusedUntil) {
      throw new AssertionError("Two sides stay: " + action + " " + this + ", which still runs.");
    }
  }

  private void tick() {
    node.tick();
    world.after(
        (long) (DowningSettings.TICK_INTERVAL.toNanos() / clockRate), () -> execute(this::tick));
  }

  private void execute(Runnable task) {
    if (runs()) {
      task.run();
    } else if (isAlive) {
      world.after(pausedUntil - world.now() + cluster.random.nextInt(1000), () -> execute(task));
    }
  }

  void receive(LeaseMessage message) {
    execute(() -> node.receive(message));
  }

  boolean runs() {
    return isAlive && world.now() >= pausedUntil;
  }

  boolean stays() {
    return isAlive && !view.isEmpty() && stoppedAt == Long.MAX_VALUE;
  }

  void pause(double seconds) {
    cluster.record(this + " is paused for " + seconds + " s");
    var slack = 2 * DowningSettings.TICK_INTERVAL.toNanos();
    pausedSince = world.now() > pausedUntil + slack ? world.now() : pausedSince;
    pausedUntil = Math.max(pausedUntil, world.now() + nanos(seconds));
    var lease = (long) (cluster.settings.lease().toNanos() / clockRate);
    var grace = pausedUntil - pausedSince + slack > lease * 3 / 5 ? lease : 0;
    excusedUntil =
        Math.max(
            excusedUntil, pausedUntil + grace + slack + cluster.settings.stopMargin().toNanos());
  }

  void kill() {
    losePower();
    refusesConnections = true;
  }

  void losePower() {
    cluster.record(this + " ends");
    isAlive = false;
  }

  /** Like a firewall that rejects the connections to a running process. */
  void refuseConnections() {
    refusesConnections = true;
  }

  long tableVersion() {
    return table.map(PlacementTable::version).orElse(0L);
  }

  void adopt(PlacementTable next) {
    if (next.version() > tableVersion() && world.now() >= diskStalledUntil) {
      table = Optional.of(next);
    }
  }

  boolean hears(DowningProcess other) {
    return runs() && other.runs() && cluster.isLinked(host, other.host);
  }

  void exchangeHeartbeats() {
    if (cluster.members.contains(this)) {
      known = List.copyOf(cluster.members);
    }
    known.forEach(
        other -> lastHeard.merge(other, world.now(), (last, now) -> hears(other) ? now : last));
  }

  boolean findsAvailable(DowningProcess other) {
    return overrides.getOrDefault(
        other.self, world.now() - lastHeard.getOrDefault(other, world.now()) < HEARTBEAT_TIMEOUT);
  }

  boolean mayRemove(DowningProcess other) {
    return node.removalPermit().allows(other.self.uid(), other.isSuperseded);
  }

  void updateView() {
    var observers = known.stream().filter(this::hears).toList();
    view =
        known.stream()
            .map(other ->
                new MemberState(
                    other.self,
                    other.status,
                    other == this
                        || observers.stream().allMatch(observer -> observer.findsAvailable(other)),
                    findsAvailable(other)))
            .toList();
  }

  @Override
  public List<MemberState> members() {
    return view;
  }

  @Override
  public void down(NodeIncarnation member) {
    var target = known.stream().filter(other -> other.self.equals(member)).findAny().orElseThrow();
    target.requireStopped(this + " downs");
    target.status = Status.DOWN;
  }

  @Override
  public void downSelf(String reason) {
    cluster.record(this + " downs itself: " + reason);
    cluster.selfDowned.add(host);
    if (known.stream().anyMatch(other -> other != this && other.stays() && hears(other))) {
      status = Status.DOWN;
    }
    stoppedAt = world.now() + cluster.settings.stopMargin().toNanos();
    world.after(nanos(3), () -> execute(this::kill));
    world.after(nanos(cluster.random.nextDouble(4, 8)), () -> cluster.start(host));
  }

  @Override
  public void overrideDetector(Map<NodeIncarnation, Boolean> availability) {
    overrides = availability;
  }

  @Override
  public Optional<PlacementTable> table() {
    return table;
  }

  @Override
  public Optional<Integer> ownDataDir() {
    return Optional.of(host).filter(number -> number <= cluster.disks);
  }

  @Override
  public Map<Integer, Long> presentDataDirs() {
    return DowningCluster.HOSTS.stream()
        .filter(other -> other <= cluster.disks && cluster.reaches(host, other))
        .collect(Collectors.toMap(other -> other, other -> cluster.on(other).self.uid()));
  }

  @Override
  public CompletionStage<?> evict(long number, NodeIncarnation member, Reason reason) {
    var done = new CompletableFuture<Void>();
    world.after(
        nanos(cluster.random.nextDouble(4 * cluster.maxDelaySeconds)),
        () -> {
          cluster.commit(
              host, current -> current.withEvictionIfNext(new Eviction(number, member, reason, 0)));
          done.complete(null);
        });
    return done;
  }

  @Override
  public boolean answersPings(NodeIncarnation member) {
    var other = Integer.parseInt(member.address());
    return other == host || cluster.reaches(host, other);
  }

  @Override
  public long processUid() {
    return self.uid();
  }

  @Override
  public ProcessState processOf(NodeIncarnation other, long processUid) {
    var current = cluster.on(Integer.parseInt(other.address()));
    if (cluster.reaches(host, current.host)) {
      return current.processUid() == processUid ? ProcessState.RUNNING : ProcessState.ENDED;
    }
    return current.refusesConnections && (current.isAlive || cluster.isLinked(host, current.host))
        ? ProcessState.ENDED
        : ProcessState.UNKNOWN;
  }

  @Override
  public void send(int voter, Renewal renewal) {
    cluster.send(host, voter, renewal);
  }

  @Override
  public void send(NodeIncarnation member, Grant grant) {
    cluster.send(host, Integer.parseInt(member.address()), grant);
  }

  @Override
  public String toString() {
    return self.toString();
  }
}
