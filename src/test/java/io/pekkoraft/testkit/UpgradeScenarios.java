package io.pekkoraft.testkit;

import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_4_0;
import static io.pekkoraft.internal.core.common.util.FormatVersions.OF_0_5_0;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.protocol.ClientMessage.Upgrade;
import io.pekkoraft.testkit.Alarms.Cancel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;

/** Scenarios in which the library itself is upgraded, one simulated node at a time. */
public final class UpgradeScenarios {
  private static final PeerId NEWCOMER = PeerId.of("p4");

  private final Cluster cluster;
  private final SimulatedReleases releases;
  private int commands;

  private UpgradeScenarios(Cluster cluster) {
    this.cluster = cluster;
    this.releases = cluster.network().releases();
  }

  private static void run(long seed, Consumer<UpgradeScenarios> scenario) {
    Simulation.of(() -> new Alarms(1))
        .seed(seed)
        .settings("snapshots { min-entries = 2, max-entries = 2, keep-size = 0 }")
        .run(cluster -> scenario.accept(new UpgradeScenarios(cluster)));
  }

  /** A plain group is finalized only on request, and only while all members are upgraded and up. */
  public static void rollingUpgrade(long seed) {
    run(
        seed,
        it -> {
          var cluster = it.cluster;
          cluster.peers().forEach(peer -> it.releases.install(peer, OF_0_4_0));
          it.write();
          cluster.peers().forEach(peer -> it.restartWith(peer, OF_0_5_0));
          assertThat(it.problemsOfLeader()).contains(Problem.Kind.UPGRADE_NOT_FINALIZED);

          var follower = cluster.others(cluster.awaitLeader()).getFirst();
          cluster.crash(follower);
          it.assertRefusedBecauseOf(follower);
          cluster.start(follower);
          it.restartWith(follower, OF_0_4_0);
          it.assertRefusedBecauseOf(follower);
          it.restartWith(follower, OF_0_5_0);
          it.assertAllAt(OF_0_4_0);

          assertThat(it.finalizeUpgrade().getValue().active()).isEqualTo(OF_0_5_0);
          cluster.peers().forEach(peer -> it.restartWith(peer, OF_0_5_0));
          it.assertAllAt(OF_0_5_0);
          assertThat(it.problemsOfLeader()).doesNotContain(Problem.Kind.UPGRADE_NOT_FINALIZED);
        });
  }

  /** A new group is finalized from index 1 on, unless one founder's node may be rolled back. */
  public static void newGroup(long seed) {
    run(
        seed,
        it -> {
          var leader = it.cluster.awaitLeader();
          it.cluster.awaitAgreement();
          assertThat(it.cluster.status(leader).orElseThrow().lastIndex().value()).isOne();
          it.assertAllAt(OF_0_5_0);
        });
    for (var founder : PeerId.setOf("p1", "p2", "p3")) {
      run(
          seed,
          it -> {
            it.releases.mark(founder, OF_0_4_0);
            it.write();
            it.assertAllAt(OF_0_4_0);
          });
    }
  }

  /** A group of a cluster follows the cluster's version, and cannot be finalized on its own. */
  public static void placedGroup(long seed) {
    run(
        seed,
        it -> {
          it.releases.activateInPlacement(OF_0_4_0);
          it.write();
          assertThat(it.finalizeUpgrade().getError()).hasMessageContaining("with its cluster");
          it.assertAllAt(OF_0_4_0);

          it.cluster.oracles().countRequest();
          it.releases.activateInPlacement(OF_0_5_0);
          it.cluster.runFor(Duration.ofSeconds(1));
          it.assertAllAt(OF_0_5_0);
        });
  }

  /** A finalized group refuses an old node. An upgraded node is marked by the snapshot it gets. */
  public static void oldNewcomer(long seed) {
    run(
        seed,
        it -> {
          var cluster = it.cluster;
          it.write();
          it.releases.install(NEWCOMER, OF_0_4_0);
          cluster.join(NEWCOMER);
          var none = PeerId.setOf();
          var only = PeerId.sorted(Set.of(NEWCOMER));
          var version = cluster.members().orElseThrow().version();
          for (var change :
              List.of(
                  new MembershipChange(only, none, none, version),
                  new MembershipChange(none, none, only, version))) {
            var reply = cluster.admin().change(cluster.awaitLeader(), change);
            cluster.await("the leader answers", () -> reply.get().isPresent());
            assertThat(reply.get().orElseThrow().toString())
                .contains("not support format version 10");
          }
          assertThat(it.releases.marker(NEWCOMER)).isZero();

          it.releases.install(NEWCOMER, OF_0_5_0);
          cluster.admin().addVoters(only);
          assertThat(it.releases.marker(NEWCOMER)).isEqualTo(OF_0_5_0);
        });
  }

  private void write() {
    for (var i = 0; i < 5; i++) {
      cluster.replicate(new Cancel("alarm", commands++), 3);
    }
  }

  private void restartWith(PeerId peer, int newestFormat) {
    releases.install(peer, newestFormat);
    cluster.restart(peer);
    write();
  }

  private StatusReply<FormatStatus> finalizeUpgrade() {
    var replies = new ArrayList<StatusReply<FormatStatus>>();
    cluster.oracles().countRequest();
    cluster.<StatusReply<FormatStatus>>ask(
        cluster.awaitLeader(), replyTo -> new Upgrade(true, replyTo), replies::add);
    cluster.await("the leader answers", () -> !replies.isEmpty());
    return replies.getFirst();
  }

  private void assertRefusedBecauseOf(PeerId member) {
    assertThat(finalizeUpgrade().toString()).contains("not finalized", "[" + member + "]");
  }

  private List<Problem.Kind> problemsOfLeader() {
    var explanation = cluster.explain(cluster.awaitLeader()).orElseThrow();
    return explanation.problems().stream().map(Problem::kind).toList();
  }

  private void assertAllAt(int version) {
    assertThat(cluster.peers()).map(releases::marker).containsOnly(version);
  }
}
