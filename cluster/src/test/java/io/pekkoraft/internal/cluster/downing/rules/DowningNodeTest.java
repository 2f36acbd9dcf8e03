package io.pekkoraft.internal.cluster.downing.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.SamplePlacement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when a {@link DowningNode} downs another member, and how often it renews its member lease
 * (its time-limited right to stay in the cluster). The test class acts as the node's environment
 * and controls its clock. The node under test is the only voter of the placement group, which
 * grants the leases, and it has been informed that the process of the member {@code ENDED} has
 * exited.
 */
class DowningNodeTest implements DowningEnvironment {
  private static final NodeIncarnation SELF = new NodeIncarnation("n1", 1);
  private static final NodeIncarnation OTHER = new NodeIncarnation("n2", 2);
  private static final NodeIncarnation ENDED = new NodeIncarnation("n3", 3);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final DowningSettings SETTINGS =
      new DowningSettings(Duration.ofSeconds(5), SECOND, true, 0.05);

  private final List<NodeIncarnation> downed = new ArrayList<>();
  private List<MemberState> members;
  private Map<NodeIncarnation, Boolean> overrides = Map.of();
  private final List<Renewal> renewals = new ArrayList<>();
  private boolean othersAnswerPings = true;
  private boolean losesRenewals;
  private long now;
  private DowningNode node = new DowningNode(SELF, SETTINGS, this, () -> now);

  @Test
  @DisplayName("a member that is down is not downed again, because a restart reuses its address")
  void alreadyDown() {
    members = List.of(member(SELF, Status.UP), member(ENDED, Status.DOWN));

    runFor(SECOND);

    assertThat(downed).isEmpty();
    assertThat(overrides).containsEntry(ENDED, false);
  }

  @Test
  @DisplayName("by default, a node waits for the lease although another node has trusted a refusal")
  void distrustedEviction() {
    node =
        new DowningNode(
            SELF, new DowningSettings(SETTINGS.lease(), SECOND, false, 0.05), this, () -> now);
    members = List.of(member(SELF, Status.UP), member(ENDED, Status.DOWN));

    runFor(Duration.ofSeconds(20));
    assertThat(node.removalPermit().allows(ENDED.uid(), true)).isFalse();

    runFor(Duration.ofSeconds(5));
    assertThat(node.removalPermit().allows(ENDED.uid(), false)).isTrue();
  }

  @Test
  @DisplayName("a node that trusts refusals lets a restarted process replace its predecessor")
  void trustedRestart() {
    runHealthyFor(SECOND);

    assertThat(node.removalPermit().allows(OTHER.uid(), false)).isFalse();
    assertThat(node.removalPermit().allows(OTHER.uid(), true)).isTrue();
  }

  @Test
  @DisplayName("a joining node downs a member only if the others have not done so within a lease")
  void joining() {
    members =
        List.of(member(OTHER, Status.UP), member(ENDED, Status.UP), member(SELF, Status.JOINING));

    runFor(SECOND);
    assertThat(downed).isEmpty();

    runFor(SETTINGS.lease());
    assertThat(downed).containsExactly(ENDED);
  }

  @Test
  @DisplayName("a joining node does not wait if no other member is up")
  void joiningAlone() {
    members = List.of(member(ENDED, Status.UP), member(SELF, Status.JOINING));

    runFor(SECOND);

    assertThat(downed).containsExactly(ENDED);
  }

  @Test
  @DisplayName("while all members seem healthy, a node renews its lease only every 600 ms")
  void healthyMembers() {
    runHealthyFor(Duration.ofSeconds(30));

    assertThat(renewalsWithin(Duration.ofSeconds(6))).isEqualTo(10);
  }

  @Test
  @DisplayName("a node renews every 200 ms as soon as a member no longer answers pings")
  void silentMember() {
    runHealthyFor(Duration.ofSeconds(30));

    othersAnswerPings = false;

    assertThat(renewalsWithin(Duration.ofMillis(200))).isEqualTo(1);
    assertThat(renewalsWithin(Duration.ofSeconds(2))).isEqualTo(10);
  }

  @Test
  @DisplayName("a node renews every 200 ms while a member is exiting or misses Pekko's heartbeats")
  void suspectMember() {
    runHealthyFor(Duration.ofSeconds(30));

    for (var suspect :
        List.of(
            member(OTHER, Status.EXITING),
            new MemberState(OTHER, Status.UP, false, true),
            new MemberState(OTHER, Status.UP, true, false))) {
      members = List.of(member(SELF, Status.UP), suspect);
      assertThat(renewalsWithin(SECOND)).as("%s", suspect).isEqualTo(5);
    }
  }

  @Test
  @DisplayName("a renewal that no quorum has answered is repeated every 200 ms")
  void unansweredRenewals() {
    runHealthyFor(Duration.ofSeconds(30));

    losesRenewals = true;
    runFor(SECOND);

    assertThat(renewalsWithin(Duration.ofSeconds(2))).isEqualTo(10);
  }

  @Test
  @DisplayName("skipped renewals do not count as delays, which would lengthen the lease")
  void skippedRenewalsAreNoDelay() {
    runHealthyFor(Duration.ofSeconds(30));
    var sent = renewals.size();

    losesRenewals = true;
    while (renewals.size() < sent + 4) {
      runFor(DowningSettings.TICK_INTERVAL);
    }
    losesRenewals = false;
    runFor(SECOND);

    assertThat(renewals.get(renewals.size() - 1).leaseNanos())
        .isEqualTo(SETTINGS.lease().toNanos());
  }

  private void runHealthyFor(Duration time) {
    members = List.of(member(SELF, Status.UP), member(OTHER, Status.UP));
    runFor(time);
  }

  private int renewalsWithin(Duration time) {
    var before = renewals.size();
    runFor(time);
    return renewals.size() - before;
  }

  private static MemberState member(NodeIncarnation node, Status status) {
    return new MemberState(node, status, true, true);
  }

  private void runFor(Duration time) {
    for (var end = now + time.toNanos();
        now < end;
        now += DowningSettings.TICK_INTERVAL.toNanos()) {
      node.tick();
    }
  }

  @Override
  public List<MemberState> members() {
    return members;
  }

  @Override
  public void down(NodeIncarnation member) {
    downed.add(member);
  }

  @Override
  public void downSelf(String reason) {
    throw new AssertionError(reason);
  }

  @Override
  public void overrideDetector(Map<NodeIncarnation, Boolean> availability) {
    overrides = availability;
  }

  @Override
  public Optional<PlacementTable> table() {
    return Optional.of(
        SamplePlacement.tableWithDataDirs(3)
            .withGroup(PlacementTable.GROUP, new TreeSet<>(Set.of(1)))
            .withEviction(ENDED, Reason.PROCESS_ENDED, 0)
            .withVersion(1));
  }

  @Override
  public Optional<Integer> ownDataDir() {
    return Optional.of(1);
  }

  @Override
  public Map<Integer, Long> presentDataDirs() {
    return Map.of(1, SELF.uid());
  }

  @Override
  public CompletionStage<?> evict(long number, NodeIncarnation member, Reason reason) {
    throw new AssertionError(member + " must stay.");
  }

  @Override
  public boolean answersPings(NodeIncarnation member) {
    return othersAnswerPings || member.equals(SELF);
  }

  @Override
  public long processUid() {
    return SELF.uid();
  }

  @Override
  public ProcessState processOf(NodeIncarnation member, long processUid) {
    return ProcessState.UNKNOWN;
  }

  @Override
  public void send(int voter, Renewal renewal) {
    renewals.add(renewal);
    if (!losesRenewals) {
      node.receive(renewal);
    }
  }

  @Override
  public void send(NodeIncarnation member, Grant grant) {
    node.receive(grant);
  }
}
