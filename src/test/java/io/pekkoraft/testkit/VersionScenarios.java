package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.protocol.ClientMessage.Explain;
import io.pekkoraft.testkit.Alarms.Cancel;
import io.pekkoraft.testkit.Alarms.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Scenarios in which a new version of a state machine, which applies commands by different rules,
 * is deployed to one simulated peer at a time.
 */
public final class VersionScenarios {
  private static final String SNAPSHOTS =
      "snapshots { min-entries = 2, max-entries = 2, keep-size = 0 }";

  private final Cluster cluster;
  private int commands;

  private VersionScenarios(Cluster cluster) {
    this.cluster = cluster;
  }

  private static void run(
      long seed, int version, String settings, Consumer<VersionScenarios> scenario) {
    Simulation.of(() -> new Alarms(version))
        .seed(seed)
        .settings(settings)
        .linearizable()
        .run(cluster -> scenario.accept(new VersionScenarios(cluster)));
  }

  private void deploy(PeerId id, int version) {
    cluster.deploy(id, () -> new Alarms(version));
    cluster.runFor(Duration.ofSeconds(2));
  }

  /** The version by whose rules the group applies a command now. */
  private int versionOfNextCommand() {
    cluster.await("a peer leads", () -> cluster.leaderStatus().isPresent());
    var request =
        cluster.propose(cluster.leaderStatus().orElseThrow().id(), new Cancel("none", commands++));
    cluster.await("the command is applied", () -> request.outcome() == Request.Outcome.DONE);
    return request.result().version();
  }

  private String explanationOf(PeerId id) {
    var replies = new ArrayList<Explanation>();
    cluster.<Explanation>ask(id, Explain::new, replies::add);
    cluster.await("the peer explains itself", () -> !replies.isEmpty());
    return replies.get(0).problems().toString();
  }

  public static void rollingDeployment(long seed) {
    run(
        seed,
        1,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          var learner = PeerId.of("p4");
          cluster.join(learner);
          cluster.admin().addLearners(Set.of(learner));
          for (var id : cluster.peers()) {
            assertThat(scenario.versionOfNextCommand()).isEqualTo(1);
            scenario.deploy(id, 2);
          }
          assertThat(cluster.peers())
              .as("without any command")
              .allSatisfy(
                  id -> assertThat(cluster.status(id).orElseThrow().machineVersion()).isEqualTo(2));
          cluster
              .peers()
              .forEach(id -> scenario.deploy(id, 2)); // Each replays the log of both versions.
          assertThat(scenario.versionOfNextCommand()).isEqualTo(2);
        });
  }

  /** The leader has seen version 2 from each member, but never from all at once. */
  public static void rollbackBeforeRaise(long seed) {
    run(
        seed,
        1,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          scenario.versionOfNextCommand();
          var leader = cluster.awaitLeader();
          scenario.deploy(leader, 2);
          cluster.admin().transfer(cluster.awaitLeader(), Optional.of(leader));
          var others = cluster.others(leader);
          scenario.deploy(others.get(0), 2);
          cluster.crash(others.get(0));
          cluster.runFor(Duration.ofSeconds(2));
          cluster.deploy(others.get(1), () -> new Alarms(2));
          cluster.runFor(Duration.ofSeconds(2));
          assertThat(scenario.versionOfNextCommand()).as("while a member is down").isEqualTo(1);
          scenario.deploy(others.get(0), 1);
          assertThat(scenario.versionOfNextCommand()).as("after its rollback").isEqualTo(1);
          scenario.deploy(others.get(0), 2);
          assertThat(scenario.versionOfNextCommand()).isEqualTo(2);
        });
  }

  public static void rollbackAfterRaise(long seed) {
    rollBack(seed, "");
  }

  public static void rollbackWithNewerSnapshot(long seed) {
    rollBack(seed, SNAPSHOTS);
  }

  private static void rollBack(long seed, String settings) {
    run(
        seed,
        2,
        settings,
        scenario -> {
          var cluster = scenario.cluster;
          cluster.replicate(new Cancel("first", 0), 3);
          var old = cluster.awaitLeader();
          scenario.deploy(old, 1);
          for (var i = 0; i < 3; i++) {
            assertThat(scenario.versionOfNextCommand()).isEqualTo(2);
            assertThat(cluster.applied(old)).isEmpty();
            assertThat(scenario.explanationOf(old))
                .contains("uses version 2", "has only version 1");
            var leader = cluster.awaitLeader();
            assertThat(leader).isNotEqualTo(old);
            cluster.restart(i == 0 ? old : leader);
            cluster.restart(leader);
            cluster.runFor(Duration.ofSeconds(2));
          }
          scenario.deploy(old, 2);
        });
  }

  /** Only the outdated peer has the whole log, so no other one could win an election. */
  public static void outdatedPeerWithLongestLog(long seed) {
    run(
        seed,
        2,
        "",
        scenario -> {
          var cluster = scenario.cluster;
          cluster.replicate(new Cancel("first", 0), 3);
          var leader = cluster.awaitLeader();
          var old = cluster.others(leader).get(0);
          var behind = cluster.others(leader).get(1);
          scenario.deploy(old, 1);
          cluster.isolate(behind);
          scenario.versionOfNextCommand();
          cluster.crash(leader);
          cluster.heal();
          cluster.runFor(Duration.ofSeconds(5));
          assertThat(cluster.awaitLeader()).isEqualTo(behind);
          assertThat(scenario.versionOfNextCommand()).isEqualTo(2);
          scenario.deploy(old, 2);
        });
  }

  /** A new peer can't load the leader's snapshot. A learner that was rolled back has the log. */
  public static void outdatedNewVoter(long seed) {
    for (var isLearner : List.of(false, true)) {
      run(
          seed,
          2,
          "membership.catch-up-timeout = 2s",
          scenario -> {
            var cluster = scenario.cluster;
            cluster.replicate(new Cancel("first", 0), 3);
            var fresh = PeerId.of("p4");
            cluster.join(fresh);
            if (isLearner) {
              cluster.admin().addLearners(Set.of(fresh));
              cluster.runFor(Duration.ofSeconds(2));
            }
            scenario.deploy(fresh, 1);
            var none = PeerId.setOf();
            var reply =
                cluster
                    .admin()
                    .change(
                        cluster.awaitLeader(),
                        new MembershipChange(
                                none, none, none, cluster.members().orElseThrow().version())
                            .add(fresh));
            cluster.await(
                "the leader answers", Duration.ofMinutes(1), () -> reply.get().isPresent());
            assertThat(reply.get().orElseThrow().getError()).isInstanceOf(ChangeRefused.class);
            if (isLearner) {
              assertThat(reply.get().orElseThrow().getError())
                  .hasMessageContaining("older state machine");
            }
            assertThat(scenario.explanationOf(fresh)).contains("has only version 1");
            scenario.deploy(fresh, 2);
            cluster.admin().addVoters(Set.of(fresh));
          });
    }
  }

  /** Commands arrive all the time while the group is founded. */
  public static void newGroup(long seed) {
    Simulation.of(() -> new Alarms(3))
        .seed(seed)
        .beforeGroupFormation()
        .run(cluster -> {
          var requests = new ArrayList<Request<Receipt>>();
          while (requests.stream()
              .noneMatch(request -> request.outcome() == Request.Outcome.DONE)) {
            assertThat(cluster.time()).isLessThan(Duration.ofSeconds(5));
            cluster
                .lastLeader()
                .ifPresent(leader ->
                    requests.add(cluster.propose(leader, new Cancel("none", requests.size()))));
            cluster.runFor(Duration.ofNanos(100_000));
          }
          assertThat(requests)
              .filteredOn(request -> request.outcome() == Request.Outcome.DONE)
              .allSatisfy(request -> assertThat(request.result().version()).isEqualTo(3));
        });
  }
}
