package io.pekkoraft.internal.sharding.downing;

import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.DownUnreachable;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.KeepAll;
import io.pekkoraft.internal.sharding.downing.DowningDecider.DowningDecision.TooFewReachable;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;

/**
 * Decides when unreachable members are downed: only after they have blocked a waiting node for the
 * configured time. A waiting node is one that waits to join the cluster, or that waits for the
 * shard coordinator, which may have run on an unreachable member.
 *
 * <p>A node may decide only if it is up, is reachable and has a store (a data directory for peers).
 * Among these nodes, the one with the lowest address decides. Each of these nodes also decides
 * while it waits for the shard coordinator, because the others do not know that it waits. A node
 * downs members only if more than half of the nodes with a store are reachable.
 */
final class DowningDecider {
  /** The order in which Pekko sorts members. */
  static final Comparator<Address> BY_ADDRESS =
      Comparator.comparing((Address address) -> address.getHost().orElse(""))
          .thenComparing(address -> address.getPort().orElse(0));

  private static final KeepAll KEEP_ALL = new KeepAll();

  private final UniqueAddress self;
  private final long timeoutNanos;
  private final BooleanSupplier needsCoordinator;

  /** The time in nanoseconds at which each unreachable member began to block waiting nodes. */
  private final Map<UniqueAddress, Long> blockingSince = new HashMap<>();

  /**
   * Members that this node has downed. Other members with status Down have usually been restarted
   * and are waiting to join. This node can't distinguish a member that another node has downed from
   * a restarted member, so both count as reachable until they are removed. If further members
   * become unreachable meanwhile, this node may down them although no majority is reachable. Those
   * members then have to be restarted.
   */
  private final Set<UniqueAddress> downed = new HashSet<>();

  /**
   * @param timeoutNanos how long unreachable members may block waiting nodes
   * @param needsCoordinator whether this node waits for the shard coordinator to start its peers
   */
  DowningDecider(UniqueAddress self, long timeoutNanos, BooleanSupplier needsCoordinator) {
    this.self = self;
    this.timeoutNanos = timeoutNanos;
    this.needsCoordinator = needsCoordinator;
  }

  DowningDecision decide(Collection<MemberView> members, long nowNanos) {
    var nodes = members.stream().map(MemberView::node).collect(Collectors.toSet());
    downed.retainAll(nodes);
    var waiting = addresses(members, this::isWaitingToJoin);
    if (needsCoordinator.getAsBoolean()) {
      waiting.add(self.address());
    }
    var unreachable =
        members.stream()
            .filter(MemberView::blocksJoining)
            .map(MemberView::node)
            .collect(Collectors.toSet());
    blockingSince.keySet().retainAll(waiting.isEmpty() ? Set.of() : unreachable);
    if (!waiting.isEmpty()) {
      unreachable.forEach(node -> blockingSince.putIfAbsent(node, nowNanos));
    }
    var overdue = addresses(members, member -> isOverdue(member, nowNanos));
    if (overdue.isEmpty() || !isDecidingNode(members, waiting)) {
      return KEEP_ALL;
    }
    var total = addresses(members, this::countsTowardsMajority).size();
    var reachable =
        addresses(members, member -> countsTowardsMajority(member) && countsAsReachable(member))
            .size();
    if (2 * reachable <= total) {
      return new TooFewReachable(overdue, waiting, reachable, total);
    }
    members.stream()
        .filter(member -> isOverdue(member, nowNanos))
        .forEach(member -> downed.add(member.node()));
    return new DownUnreachable(overdue, waiting);
  }

  private boolean isWaitingToJoin(MemberView member) {
    return member.isJoining() || member.isDown() && !downed.contains(member.node());
  }

  private boolean isOverdue(MemberView member, long nowNanos) {
    var since = blockingSince.get(member.node());
    return since != null && nowNanos - since >= timeoutNanos;
  }

  private boolean isDecidingNode(Collection<MemberView> members, Set<Address> waiting) {
    var up = addresses(members, member -> member.isReachableAndUp() && member.mayHaveStore());
    return up.contains(self.address())
        && (waiting.contains(self.address()) || up.first().equals(self.address()));
  }

  /**
   * Nodes without a store, which only send commands, do not count: there may be many of them, and
   * they come and go.
   */
  private boolean countsTowardsMajority(MemberView member) {
    return member.mayHaveStore()
        && !member.isExitingOrRemoved()
        && !(member.isDown() && downed.contains(member.node()));
  }

  private static boolean countsAsReachable(MemberView member) {
    return member.isReachable() || member.isDown();
  }

  private static SortedSet<Address> addresses(
      Collection<MemberView> members, Predicate<? super MemberView> filter) {
    return members.stream()
        .filter(filter)
        .map(MemberView::address)
        .collect(Collectors.toCollection(() -> new TreeSet<>(BY_ADDRESS)));
  }

  sealed interface DowningDecision {
    record KeepAll() implements DowningDecision {}

    record DownUnreachable(SortedSet<Address> unreachable, SortedSet<Address> waiting)
        implements DowningDecision {}

    /** Down no member, because at most half of the nodes with a store are reachable. */
    record TooFewReachable(
        SortedSet<Address> unreachable, SortedSet<Address> waiting, int reachable, int total)
        implements DowningDecision {}
  }

  /**
   * A member of the cluster, as one node sees it.
   *
   * @param mayHaveStore whether the member has the cluster role of the nodes with a store
   */
  record MemberView(
      UniqueAddress node, MemberStatus status, boolean isReachable, boolean mayHaveStore) {
    private static final Set<MemberStatus> JOINING_STATUSES =
        Set.of(MemberStatus.joining(), MemberStatus.weaklyUp());

    /** An unreachable member with one of these statuses does not block joining nodes. */
    private static final Set<MemberStatus> NON_BLOCKING_STATUSES =
        Set.of(MemberStatus.down(), MemberStatus.exiting(), MemberStatus.removed());

    Address address() {
      return node.address();
    }

    boolean isDown() {
      return status == MemberStatus.down();
    }

    boolean isReachableAndUp() {
      return isReachable && status == MemberStatus.up();
    }

    boolean isJoining() {
      return isReachable && JOINING_STATUSES.contains(status);
    }

    /** Whether the member is unreachable and therefore prevents other nodes from joining. */
    boolean blocksJoining() {
      return !isReachable && !NON_BLOCKING_STATUSES.contains(status);
    }

    boolean isExitingOrRemoved() {
      return !isDown() && NON_BLOCKING_STATUSES.contains(status);
    }
  }
}
