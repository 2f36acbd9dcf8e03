package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.testkit.RegroupedCluster.Step;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Short stories of regroupings on three hosts, each with one fault at most. */
public final class RegroupingStories {
  private RegroupingStories() {}

  private static void run(long seed, int groups, Consumer<RegroupedCluster> story) {
    Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          var cluster =
              new RegroupedCluster(hosts, Duration.ofMillis(50), RegroupedCluster.LOW_RATE);
          story.accept(cluster);
          cluster.awaitEnd();
          cluster.load.finish();
        });
  }

  /** One group becomes three, and then two. No request fails, or waits for more than 1 s. */
  public static void withoutFaults(long seed) {
    run(
        seed,
        1,
        cluster -> {
          cluster.begin(3);
          cluster.awaitEnd();
          cluster.begin(2);
          cluster.await(Step.DELETING);
          assertThat(cluster.restarts()).as("how often a copy has begun again").isZero();
          assertThat(cluster.grouping().layout()).isEqualTo(new GroupLayout(4, 2));
        });
  }

  /**
   * The old group takes writes as fast as it can, and all belong to one new group, which is no
   * faster. The regrouping ends all the same, and no write fails.
   */
  public static void saturated(long seed) {
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.settle();
          // With slow disks, few bytes saturate the group.
          var slow = new Disk.Conditions(20_000_000, 25_000_000, 0);
          hosts.all().forEach(host -> host.disk().conditions(slow));
          for (var i = 0; i < 32; i++) {
            keepWriting(hosts, TestEvents.idInGroup("Doc" + i, 0, 2), 1);
          }
          hosts.runFor(Duration.ofMillis(500));
          hosts.host(1).operate(operations -> operations.regroup(2));
          hosts.await(
              "the regrouping has ended",
              Duration.ofSeconds(40),
              () -> hosts.table().grouping().layouts().equals(List.of(new GroupLayout(1, 2))));
        });
  }

  private static void keepWriting(Hosts hosts, String id, long revision) {
    hosts.all().forEach(host -> host.disk().forgetHistory());
    hosts
        .host(1)
        .ask(new SaveState(id, TestEvents.state(revision, revision, 45 << 10)))
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                hosts.fail("A write to " + id + " has failed: " + failure);
              } else if (hosts.table().grouping().layout().count() == 1) {
                keepWriting(hosts, id, revision + 1);
              }
            });
  }

  /** The old group serves again without a failed request, and the next regrouping succeeds. */
  public static void cancelledAtSeal(long seed) {
    run(
        seed,
        1,
        cluster -> {
          cluster.begin(2);
          cluster.await(Step.SEALING);
          cluster.cancel(cluster.regrouper());
          cluster.awaitEnd();
          assertThat(cluster.grouping().layout()).isEqualTo(new GroupLayout(0, 1));
          cluster.begin(2);
        });
  }

  /** The copy was too slow, so the old group serves again for a while. No request notices. */
  public static void liftedSeal(long seed) {
    run(
        seed,
        1,
        cluster -> {
          cluster.begin(4);
          cluster.await(Step.SEALING);
          var seal = cluster.grouping().step();
          cluster
              .regrouper()
              .changeGrouping(
                  it -> it.step() == seal && it.isIn(Grouping.Phase.SEALING) ? it.unsealed() : it);
          cluster.hosts.await("the seal is lifted", () -> cluster.step() == Step.COPYING);
        });
  }

  /** The successor of a sealed group's leader has not learned of the seal from its table. */
  public static void successorWithOutdatedTable(long seed) {
    run(
        seed,
        1,
        cluster -> {
          var hosts = cluster.hosts;
          cluster.load.expectFaults();
          cluster.begin(2);
          cluster.awaitCopied(5);
          var informed = List.of(cluster.regrouper(), cluster.oldLeader());
          hosts.all().forEach(host -> host.setSavesTables(informed.contains(host)));
          cluster.await(Step.SEALED);
          cluster.oldLeader().kill();
          hosts.runFor(Duration.ofSeconds(2));
          hosts.all().forEach(host -> host.setSavesTables(true));
          hosts.all().forEach(Host::start);
        });
  }

  /** The old group's leader can't save the table with the seal, so it lets another peer lead. */
  public static void leaderWithOutdatedTable(long seed) {
    run(
        seed,
        3,
        cluster -> {
          cluster.load.expectFaults();
          cluster.begin(4);
          cluster.awaitCopied(5);
          var outdated =
              Stream.generate(cluster::oldLeader)
                  .limit(100)
                  .filter(host -> host != cluster.regrouper())
                  .findFirst()
                  .orElseThrow();
          outdated.setSavesTables(false);
          cluster.await(Step.SWITCHED);
          outdated.setSavesTables(true);
        });
  }

  /** The regrouper continues after a pause, in which another has copied further. */
  public static void formerRegrouper(long seed) {
    run(
        seed,
        1,
        cluster -> {
          cluster.load.expectFaults();
          cluster.begin(2);
          cluster.awaitCopied(5);
          cluster.regrouper().pause(Duration.ofSeconds(2));
        });
  }

  /** Only the table then tells the new groups what the old ones have promised to the readers. */
  public static void clocksFallBackAtSwitch(long seed) {
    run(
        seed,
        2,
        cluster -> {
          var all = cluster.hosts.all();
          cluster.load.expectFaults();
          cluster.begin(4);
          cluster.await(Step.SWITCHED);
          all.forEach(Host::losePower);
          all.forEach(host -> host.setClockSkew(Duration.ofSeconds(-10)));
          all.forEach(Host::start);
        });
  }
}
