package io.pekkoraft.testkit;

import io.pekkoraft.internal.cluster.downing.ClusterMembers;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import io.pekkoraft.internal.cluster.downing.rules.MemberState;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.cluster.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * A model of Pekko Cluster as one simulated process sees it. Clusters never merge, gossip takes no
 * time, and members move to Up or are removed only while all members that are not down can reach
 * each other. The model leaves downing decisions to the library's production downing code.
 *
 * <p>The model also checks the guarantee of that code: a member must have stopped before the other
 * members down it, and before they bootstrap another cluster.
 */
final class PekkoClusterModel implements PekkoCluster, ClusterMembers {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(500);
  private static final long HEARTBEAT_TIMEOUT_NANOS = Duration.ofMillis(4500).toNanos();

  private final Hosts hosts;
  private final Host host;
  private final Node process;
  private final Address address;
  private final NodeIncarnation self;
  private final List<Address> seeds;
  private final DowningSettings settings;
  private final Map<PekkoClusterModel, Long> lastHeard = new HashMap<>();

  /** The members, the oldest first. All members of a cluster share this list. */
  private List<PekkoClusterModel> cluster = List.of();

  /** The members that this one's failure detector finds unavailable. */
  private List<PekkoClusterModel> silent = List.of();

  private List<MemberState> states = List.of();
  private List<ClusterMember> members = List.of();
  private Map<NodeIncarnation, Boolean> overrides = Map.of();
  private List<Address> joinTargets;
  private Status status = Status.JOINING;
  private boolean isReplaced;

  /** When the actors of this member have stopped, after it has begun to shut down. */
  private long stoppedAt = Long.MAX_VALUE;

  PekkoClusterModel(Hosts hosts, Host host) {
    this.hosts = hosts;
    this.host = host;
    this.process = host.process();
    this.address = host.address();
    this.self = NodeIncarnation.of(address, hosts.random().nextLong());
    this.seeds = hosts.seeds();
    this.settings = DowningSettings.of(hosts.settings());
    this.joinTargets = seeds.stream().filter(seed -> !seed.equals(address)).toList();
    hosts.later(TICK_INTERVAL, this::tick);
  }

  private boolean reaches(PekkoClusterModel other) {
    return hosts.network().connects(process, other.process);
  }

  private List<PekkoClusterModel> active() {
    return cluster.stream().filter(member -> !member.isDown()).toList();
  }

  private void tick() {
    if (!process.isAlive()) {
      return;
    }
    hosts.later(TICK_INTERVAL, this::tick);
    if (process.isPaused() || isStopping()) {
      return;
    }
    if (cluster.isEmpty()) {
      tryToJoin();
    }
    if (!isDown()) {
      exchangeHeartbeats();
      converge();
      updateView();
    } else if (active().stream().anyMatch(this::reaches)) {
      shutDown();
    }
  }

  private void exchangeHeartbeats() {
    var now = hosts.world().now();
    silent = new ArrayList<>();
    for (var other : cluster) {
      long heard = lastHeard.merge(other, now, (last, next) -> reaches(other) ? next : last);
      if (other.isReplaced
          || !overrides.getOrDefault(other.self, now - heard < HEARTBEAT_TIMEOUT_NANOS)) {
        silent.add(other);
      }
    }
  }

  private void converge() {
    if (cluster.stream().allMatch(member -> member.status == Status.UP)) {
      return;
    }
    var active = active();
    if (active.stream().allMatch(one -> active.stream().allMatch(one::reaches))) {
      cluster.removeIf(member -> member.isDown() && silent.contains(member));
      active.forEach(member -> member.status = Status.UP);
    }
  }

  private void updateView() {
    var unreachable = new HashSet<PekkoClusterModel>();
    cluster.stream().filter(this::reaches).forEach(observer -> unreachable.addAll(observer.silent));
    states = new ArrayList<>();
    members = new ArrayList<>();
    for (var other : cluster) {
      var isReachable = other == this || !unreachable.contains(other);
      states.add(new MemberState(other.self, other.status, isReachable, !silent.contains(other)));
      if (!other.isDown()) {
        members.add(
            new ClusterMember(
                other.address, other.selfUid(), other.status == Status.UP, isReachable, true));
      }
    }
  }

  private void tryToJoin() {
    var answering =
        hosts.running().stream()
            .map(Host::cluster)
            .filter(other -> joinTargets.contains(other.address) && reaches(other))
            .filter(other -> !other.cluster.isEmpty() && !other.isDown() && !other.isStopping())
            .toList();
    if (!answering.isEmpty()) {
      enter(hosts.anyOf(answering).cluster);
    }
  }

  /** A former process with this address is downed, and has to be removed first. */
  private void enter(List<PekkoClusterModel> joined) {
    var former = joined.stream().filter(member -> member.address.equals(address)).findAny();
    if (former.isPresent()) {
      former.get().status = Status.DOWN;
      former.get().isReplaced = true;
    } else {
      cluster = joined;
      joined.add(this);
      hosts.record(host + " joins " + active().stream().map(member -> member.process).toList());
    }
  }

  /** The documented exception is a process that could not stop in time because it stood still. */
  private void requireStopped(String takeover) {
    if (process.isAlive()
        && hosts.world().now() < stoppedAt
        && !host.stoodStillWithin(longestLease())) {
      hosts.fail(takeover + " while " + process + " still runs as a member.");
    }
  }

  private Duration longestLease() {
    return Duration.ofNanos(settings.nanosUntilStopped(settings.maxLeaseNanos()));
  }

  /** The application lets its node join itself. */
  void foundByHand() {
    enter(new ArrayList<>());
  }

  void leave() {
    cluster.remove(this);
  }

  /** Whether the other members have downed this one. */
  boolean isDown() {
    return status == Status.DOWN;
  }

  boolean isInClusterWith(PekkoClusterModel other) {
    return !isDown() && !isStopping() && other.cluster.contains(this);
  }

  @Override
  public NodeIncarnation self() {
    return self;
  }

  @Override
  public long selfUid() {
    return self.uid();
  }

  @Override
  public List<MemberState> states() {
    return states;
  }

  @Override
  public List<ClusterMember> members() {
    return members;
  }

  @Override
  public List<Address> seedNodes() {
    return seeds;
  }

  @Override
  public Provider provider() {
    return Provider.QUORUM;
  }

  @Override
  public boolean trustsRefusedConnections() {
    return settings.trustRefusedConnections();
  }

  @Override
  public Optional<Duration> leaseTimeout() {
    return Optional.of(longestLease());
  }

  @Override
  public Discovered discovered() {
    return new Discovered(
        hosts.running().stream()
            .filter(other -> seeds.isEmpty() && reaches(other.cluster()))
            .map(Host::address)
            .toList(),
        List.of());
  }

  @Override
  public boolean isStopping() {
    return stoppedAt != Long.MAX_VALUE;
  }

  @Override
  public void join(List<Address> nodes) {
    joinTargets = nodes;
    if (cluster.isEmpty() && nodes.equals(List.of(address))) {
      hosts.running().stream()
          .filter(
              other -> DowningExtension.get(other.process().system()).remainingLease().isPresent())
          .filter(other -> other.isGivenUp() == host.isGivenUp())
          .forEach(
              holder -> holder.cluster().requireStopped(host + " founds a second Pekko Cluster"));
      enter(new ArrayList<>());
    }
  }

  @Override
  public void down(NodeIncarnation target) {
    if (target.equals(self)) {
      shutDown();
      return;
    }
    for (var member : cluster) {
      if (member.self.equals(target)) {
        // A node that a recovery has given up holds its lease from another placement group.
        if (member.host.isGivenUp() == host.isGivenUp()) {
          member.requireStopped(host + " takes over");
        } else if (host.isGivenUp() && member.process.isAlive() && !reaches(member)) {
          // The survivors do not receive the gossip of a node that is cut off from them.
          continue;
        }
        member.status = Status.DOWN;
      }
    }
  }

  @Override
  public void overrideDetector(Map<NodeIncarnation, Boolean> availability) {
    overrides = availability;
  }

  /** The process ends a little later, and its supervisor restarts it. */
  @Override
  public void shutDown() {
    if (isStopping()) {
      return;
    }
    hosts.disturb(host + " shuts itself down");
    stoppedAt = hosts.world().now() + settings.stopMargin().toNanos();
    hosts.later(
        hosts.upTo(settings.stopMargin().multipliedBy(2)),
        () -> {
          if (process.isAlive()) {
            host.kill();
            host.start();
          }
        });
  }
}
