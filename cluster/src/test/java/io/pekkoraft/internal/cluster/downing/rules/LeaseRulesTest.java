package io.pekkoraft.internal.cluster.downing.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules for member leases (a node's time-limited right to stay in the cluster) and for
 * evicting members, in cases that the tests with random faults rarely reach. Member 1 runs on data
 * directory 1, and so on.
 */
class LeaseRulesTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final DowningSettings SETTINGS =
      new DowningSettings(Duration.ofSeconds(5), Duration.ofSeconds(1), false, 0.05);
  private static final PlacementTable TABLE =
      SamplePlacement.tableWithDataDirs(5)
          .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1, 2, 3)))
          .withGroup("g", new TreeSet<>(Set.of(1, 2, 5)))
          .withVersion(1);
  private static final Move MOVE = new Move(PlacementTable.GROUP, 3, 4);
  private static final PlacementTable MOVING = TABLE.withMoves(List.of(MOVE)).withVersion(2);

  private final MemberLease lease = new MemberLease(SETTINGS);
  private final LeaseGrantor grantor = new LeaseGrantor(SETTINGS, null);

  private static NodeIncarnation node(long number) {
    return new NodeIncarnation("n" + number, number);
  }

  private static PlacementTable evicting(PlacementTable table, long member) {
    return table.withEviction(node(member), Reason.LINK_CUT, 0);
  }

  /** A grant for a renewal at 1 s arrives at 4 s. */
  private void grant(int voter, PlacementTable table) {
    lease.onGrant(
        new Grant(
            table.id(),
            voter,
            5,
            SECOND,
            5 * SECOND,
            table.version(),
            table.evictionCount(),
            LeaseQuorum.of(table),
            Findings.NONE),
        4 * SECOND);
  }

  private Grant renew(PlacementTable table, int second) {
    grantor.onTable(table, LeaseQuorum.of(table), second * SECOND);
    grantor.tick(second * SECOND);
    return grantor.onRenewal(
        1,
        new Renewal(table.id(), node(5), 5, 0, 5 * SECOND, true, 0, List.of(), List.of()),
        second * SECOND);
  }

  private static Optional<Long> victim(Set<Integer> present, Link... links) {
    var members =
        LongStream.rangeClosed(1, 5)
            .mapToObj(number -> new MemberState(node(number), Status.UP, true, true))
            .toList();
    return new CutLinks(
            TABLE,
            members,
            List.of(links),
            present.stream().collect(Collectors.toMap(number -> number, Integer::longValue)))
        .victim()
        .map(MemberState::uid);
  }

  /** A quorum answers a renewal without delay. */
  private void renewedAt(int second) {
    for (var voter = 1; voter <= 2; voter++) {
      lease.onGrant(
          new Grant(
              TABLE.id(),
              voter,
              5,
              second * SECOND,
              5 * SECOND,
              TABLE.version(),
              TABLE.evictionCount(),
              LeaseQuorum.of(TABLE),
              Findings.NONE),
          second * SECOND);
    }
  }

  @Test
  @DisplayName("a member whose renewals are slow requests a longer lease")
  void slowRenewals() {
    for (var second = 1; second <= 30; second++) {
      renewedAt(second);
    }
    assertThat(lease.nanosToRequest(30 * SECOND)).isEqualTo(5 * SECOND);

    renewedAt(32);

    assertThat(lease.nanosToRequest(32 * SECOND)).isEqualTo(8 * SECOND);
  }

  @Test
  @DisplayName(
      "a lease counts from its request, and needs both majorities once a voter knows a move")
  void movingVoter() {
    grant(3, TABLE);
    grant(2, MOVING);
    assertThat(lease.isHeld()).isFalse();
    grant(4, TABLE);
    assertThat(lease.remainingNanos(4 * SECOND)).isEqualTo(2 * SECOND);
  }

  @Test
  @DisplayName("a voter confirms an expiry only when it knows the eviction, and refuses renewals")
  void expiry() {
    renew(TABLE, 0);
    assertThat(renew(TABLE, 30).findings().expired()).isEmpty();
    assertThat(renew(evicting(TABLE, 5), 36).leaseNanos()).isEqualTo(Grant.EVICTED);
    assertThat(renew(evicting(TABLE, 5), 37).findings().expired()).containsExactly(5L);
  }

  @Test
  @DisplayName(
      "after its start, and after a change of the voters, a voter waits for the longest lease")
  void unknownGrants() {
    renew(TABLE, 0);
    assertThat(renew(evicting(TABLE, 5), 17).findings().expired()).isEmpty();
    assertThat(renew(evicting(TABLE, 5), 18).findings().expired()).containsExactly(5L);
    assertThat(renew(evicting(MOVING.withCompleted(MOVE), 5), 19).findings().expired()).isEmpty();
  }

  @Test
  @DisplayName(
      "a member that has missed more evictions than a table keeps takes itself for evicted")
  void forgottenEviction() {
    grant(1, TABLE);
    grant(2, TABLE);
    var table = TABLE;
    for (var member = 5; member <= 5 + Eviction.MAX_KEPT; member++) {
      table = evicting(table, member);
    }
    assertThat(table.evictionOf(node(5))).isEmpty();
    grant(1, table);
    assertThat(lease.isRefused()).isTrue();
  }

  @Test
  @DisplayName("of two concurrent decisions, only the first evicts")
  void concurrentDecisions() {
    var table = evicting(TABLE, 1);
    assertThat(table.withEvictionIfNext(new Eviction(1, node(2), Reason.LINK_CUT, 0)))
        .isEqualTo(table);
  }

  @Test
  @DisplayName("the victim of cuts leaves the most quorums, has the most cuts, or is the youngest")
  void victims() {
    var all = Set.of(1, 2, 3, 4, 5);
    assertThat(victim(all, new Link(4, 5))).contains(5L);
    assertThat(victim(all, new Link(1, 4), new Link(1, 5))).contains(1L);
    assertThat(victim(Set.of(2, 3, 4, 5), new Link(4, 5))).contains(4L);
    assertThat(victim(Set.of(2, 3, 4, 5), new Link(3, 5))).contains(5L);
    assertThat(victim(Set.of(2, 3, 4, 5), new Link(2, 3), new Link(2, 4))).isEmpty();
  }

  @Test
  @DisplayName(
      "restarts of all nodes do not count as failures, also when the table has forgotten them")
  void failures() {
    var table = evicting(TABLE, 1);
    for (var member = 3; member < 2 * Eviction.MAX_KEPT; member++) {
      table = table.withEviction(node(member), Reason.CLUSTER_REPLACED, 0);
    }

    assertThat(evicting(table, 2).evictionsForFailures()).isEqualTo(2);
  }
}
