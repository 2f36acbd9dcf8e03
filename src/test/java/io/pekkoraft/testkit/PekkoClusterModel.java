package io.pekkoraft.testkit;

import io.pekkoraft.internal.placement.cluster.PekkoCluster;
import io.pekkoraft.internal.placement.cluster.PekkoCluster.ClusterMember;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * A model of Pekko Cluster, as one process sees it. The first seed node forms a cluster if no other
 * one answers, clusters never merge, and members become up or are removed only while all members
 * reach each other. Gossip takes no time.
 *
 * <p>With {@link Hosts#downsByQuorum}, it also models the promise of the downing provider: a member
 * stops unless a quorum renews its lease. It then requires that no node founds a cluster while a
 * member holds a lease.
 */
final class PekkoClusterModel implements PekkoCluster {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(500);
  private static final Duration SEED_NODE_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration LEASE = Duration.ofSeconds(8);

  private final Hosts hosts;
  private final Host host;
  private final Node node;
  private final Address address;
  private final long uid;
  private final List<Address> seeds;

  /** The members, the oldest first. All members of a cluster share this list. */
  private List<PekkoClusterModel> members = List.of();

  private List<Address> joinTargets;
  private long joiningSince;
  private long leaseEnd = Long.MAX_VALUE;
  private boolean isUp;
  private boolean isDown;
  private boolean isStopping;

  PekkoClusterModel(Hosts hosts, Host host) {
    this.hosts = hosts;
    this.host = host;
    this.node = host.process();
    this.address = host.address();
    this.uid = hosts.random().nextLong();
    this.seeds = hosts.seeds();
    var mayFound = host.table().isEmpty() && !hosts.downsByQuorum(); // as Rejoin decides
    join(seeds.stream().filter(seed -> mayFound || !seed.equals(address)).toList());
    hosts.later(TICK_INTERVAL, this::tick);
  }

  private boolean reaches(PekkoClusterModel other) {
    return hosts.network().connects(node, other.node);
  }

  private Stream<PekkoClusterModel> active() {
    return members.stream().filter(member -> !member.isDown);
  }

  private void tick() {
    if (!node.isAlive()) {
      return;
    }
    hosts.later(TICK_INTERVAL, this::tick);
    if (hosts.downsByQuorum() && !members.isEmpty()) {
      host.table().filter(table -> table.version() > 0).ifPresent(this::keepLease);
    }
    if (members.isEmpty()) {
      tryToJoin();
    } else if (isDown && active().anyMatch(this::reaches)) {
      shutDown();
    } else if (!isDown && active().allMatch(one -> active().allMatch(one::reaches))) {
      members.removeIf(member -> member.isDown);
      members.forEach(member -> member.isUp = true);
    }
  }

  private void keepLease(PlacementTable table) {
    var now = hosts.world().now();
    var self = NodeIncarnation.of(address, uid);
    var grantors =
        hosts.running().stream()
            .filter(voter -> reaches(voter.cluster()))
            .filter(voter -> voter.table().flatMap(known -> known.evictionOf(self)).isEmpty())
            .flatMap(voter -> table.dataDirNumberOf(voter.dataDirId()).stream())
            .collect(Collectors.toSet());
    if (now >= leaseEnd || table.evictionOf(self).isPresent()) {
      shutDown();
    } else if (table.hasQuorumOn(PlacementTable.GROUP, grantors)) {
      leaseEnd = now + LEASE.toNanos();
      members.forEach(member -> member.isDown |= !member.node.isAlive());
    }
  }

  private void requireNoLease() {
    for (var other : hosts.running()) {
      var end = other.cluster().leaseEnd;
      if (end != Long.MAX_VALUE && end > hosts.world().now()) {
        hosts
            .world()
            .fail(
                new AssertionError(
                    host + " founds a second Pekko Cluster while " + other + " holds a lease."));
      }
    }
  }

  private void tryToJoin() {
    var answering =
        hosts.running().stream()
            .map(Host::cluster)
            .filter(other -> joinTargets.contains(other.address) && reaches(other))
            .toList();
    var joined =
        answering.stream().filter(other -> !other.members.isEmpty() && !other.isDown).toList();
    if (!joined.isEmpty()) {
      enter(hosts.anyOf(joined).members);
    } else if (joinTargets.indexOf(address) == 0
        && (answering.size() == joinTargets.size()
            || hosts.world().now() - joiningSince > SEED_NODE_TIMEOUT.toNanos())) {
      enter(new ArrayList<>());
    }
  }

  /** A former process with this address is downed, and has to be removed first. */
  private void enter(List<PekkoClusterModel> cluster) {
    var former = cluster.stream().filter(member -> member.address.equals(address)).findAny();
    if (former.isPresent()) {
      former.get().isDown = true;
    } else {
      members = cluster;
      cluster.add(this);
      hosts.record(host + " joins " + active().map(member -> member.node).toList());
    }
  }

  /** The application lets its node join itself. */
  void foundByHand() {
    enter(new ArrayList<>());
  }

  void leave() {
    members.remove(this);
  }

  boolean isInClusterWith(PekkoClusterModel other) {
    return !isDown && other.members.contains(this);
  }

  @Override
  public long selfUid() {
    return uid;
  }

  @Override
  public List<ClusterMember> members() {
    return active()
        .map(
            member ->
                new ClusterMember(
                    member.address,
                    member.uid,
                    member.isUp,
                    active().filter(this::reaches).allMatch(member::reaches),
                    true))
        .toList();
  }

  @Override
  public List<Address> seedNodes() {
    return seeds;
  }

  @Override
  public Provider provider() {
    return hosts.downsByQuorum() ? Provider.QUORUM : Provider.OTHER;
  }

  @Override
  public Optional<Duration> leaseTimeout() {
    return Optional.of(LEASE).filter(lease -> hosts.downsByQuorum());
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
    return isStopping;
  }

  @Override
  public void join(List<Address> nodes) {
    if (nodes.equals(List.of(address))) {
      requireNoLease();
    }
    joinTargets = nodes;
    joiningSince = hosts.world().now();
  }

  public void down(Address target) {
    for (var member : members) {
      if (member.address.equals(target)) {
        if (member.node.isAlive() && !hosts.groupsOn(member.host).isEmpty()) {
          hosts
              .world()
              .fail(
                  new AssertionError(
                      host + " has downed " + member.host + ", which holds replicas."));
        }
        hosts.record(host + " downs " + member.node);
        member.isDown = true;
      }
    }
  }

  /** A process supervisor restarts the node. */
  @Override
  public void shutDown() {
    isStopping = true;
    hosts.later(
        Duration.ZERO,
        () -> {
          if (node.isAlive()) {
            hosts.record(host + " shuts itself down");
            host.kill();
            host.start();
          }
        });
  }
}
