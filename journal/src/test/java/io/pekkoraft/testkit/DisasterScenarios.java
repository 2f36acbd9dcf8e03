package io.pekkoraft.testkit;

import io.pekkoraft.internal.cluster.placement.Placement;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Short failover and restore scenarios that exercise the rules of the {@link DisasterOracle}
 * directly, so that detecting a mutant (a deliberately introduced bug) does not depend on a lucky
 * seed. Each scenario starts with one cluster under load.
 */
public final class DisasterScenarios {
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private DisasterScenarios() {}

  /** A planned failover changes the number of groups, and a second one changes it back. */
  public static void twoPlannedFailovers(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          for (var groups : List.of(2, 1)) {
            var standby = operator.follow(operator.current(), groups, /* meetsInArchive= */ true);
            operator.hosts.runFor(Duration.ofSeconds(3));
            operator.failOverAsPlanned(standby);
            standby.source.stop();
          }
        });
  }

  /** The former cluster only seems to be down. It must stop accepting writes within 30 s. */
  public static void forcedFailover(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var standby = operator.follow(operator.current(), 1, /* meetsInArchive= */ true);
          operator.hosts.runFor(Duration.ofSeconds(7));
          operator.promote(standby, /* isForced= */ true).stop();
          operator.hosts.runFor(DisasterOracle.SHUT_OUT_DELAY.plusSeconds(3));
        });
  }

  /** The cluster is closed and opened again, so a promotion must not trust its final segment. */
  public static void reopenedCluster(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var standby = operator.follow(cluster, 1, /* meetsInArchive= */ true);
          operator.require("ctl close", cluster.close());
          operator.require("ctl open", cluster.open(/* isForced= */ false));
          cluster.requireWrites();
          operator.succeeds(standby.promote(/* isForced= */ false).result(), PATIENCE);
          cluster.requireWrites();
        });
  }

  /**
   * The operator gives up a promoted standby, and later promotes it again. The command may refuse
   * that, but it must not repeat its old report. A failover to a new standby then succeeds.
   */
  public static void abandonedFailover(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var standby = operator.follow(cluster, 1, /* meetsInArchive= */ true);
          operator.failOverAsPlanned(standby).stop();
          operator.require("ctl open --force", operator.goBackTo(cluster));
          cluster.requireWrites();
          standby.start();
          operator.require("ctl close", cluster.close());
          operator.succeeds(standby.promote(/* isForced= */ false).result(), PATIENCE);
          operator.delete(standby);
          operator.failOverAsPlanned(operator.follow(cluster, 1, /* meetsInArchive= */ true));
        });
  }

  /** A customer is erased after the standby has stored the data, and a planned failover follows. */
  public static void erasureBeforeFailover(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var standby = operator.follow(cluster, 1, /* meetsInArchive= */ true);
          var erasure = operator.require("the customer's write", cluster.addCustomer());
          operator.hosts.runFor(Duration.ofSeconds(2));
          operator.require("ctl erase", erasure.get());
          operator.failOverAsPlanned(standby);
        });
  }

  /** One command restores a single backup into all directories, and loses power again and again. */
  public static void crashingLocalRestore(long seed) {
    DisasterOperator.run(
        seed,
        2,
        operator -> {
          var cluster = operator.current();
          operator.hosts.runFor(Duration.ofSeconds(2));
          var options = SimulatedStandby.Options.ofBackup(cluster, 2, /* isLocal= */ true);
          cluster.destroy();
          var restore = operator.begin(cluster, options.orElseThrow());
          var machine = restore.machines.get(0);
          for (var points = 10; !restore.isFinished() && points < 1000; points += 10) {
            var command = machine.start();
            command.crashAfter(points);
            if (!operator.succeeds(command.result(), PATIENCE)) {
              machine.losePower();
            }
          }
          operator.finish(restore);
        });
  }

  /** Each node restores its own directory from a single backup, with another number of groups. */
  public static void singleBackupOnEachNode(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          operator.hosts.runFor(Duration.ofSeconds(2));
          var options = SimulatedStandby.Options.ofBackup(cluster, 2, /* isLocal= */ false);
          cluster.destroy();
          operator.finish(operator.begin(cluster, options.orElseThrow()));
        });
  }

  /** The operator checks the archive, takes a backup with {@code ctl backup}, and restores it. */
  public static void backupAndDrill(long seed) {
    DisasterOperator.run(
        seed,
        2,
        operator -> {
          var cluster = operator.current();
          operator.hosts.runFor(Duration.ofSeconds(3));
          var time = operator.hosts.wallTime().truncatedTo(ChronoUnit.MILLIS);
          operator.hosts.runFor(Duration.ofSeconds(4));
          var id = cluster.oracle.lastEntityBefore(time).orElseThrow();
          operator.require("the read of " + id, operator.readEntity(cluster, id, time));
          operator.require("backup verify", operator.verify(cluster, /* isDrill= */ false));
          operator.require("the restore drill", operator.verify(cluster, /* isDrill= */ true));
          operator.hosts.await(
              "all nodes show the drill",
              () ->
                  cluster.hosts.all().stream()
                      .allMatch(it -> it.archiveStatus().lastDrill().isPresent()));
          var backup = operator.require("ctl backup", operator.backUp(cluster));
          cluster.destroy();
          operator.finish(
              operator.begin(
                  cluster, SimulatedStandby.Options.ofBackup(backup, 2, /* isLocal= */ true)));
        });
  }

  /** The cluster is lost, and its archive is restored to a time into three groups. */
  public static void restoreIntoOtherGroups(long seed) {
    DisasterOperator.run(
        seed,
        2,
        operator -> {
          var cluster = operator.current();
          operator.hosts.runFor(Duration.ofSeconds(4));
          var time = operator.hosts.wallTime();
          operator.hosts.runFor(Duration.ofSeconds(4));
          cluster.destroy();
          operator.finish(
              operator.begin(
                  cluster,
                  new SimulatedStandby.Options(3, Optional.of(time), /* meetsInArchive= */ true)));
        });
  }

  /** Neither the restored data nor the new clocks, which are behind, show the highest offset. */
  public static void successorWithSlowClocks(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var time = operator.hosts.wallTime();
          operator.hosts.runFor(Duration.ofSeconds(20));
          operator.require("ctl close", cluster.close());
          cluster.destroy();
          operator.successorClockSkew = Duration.ofSeconds(-30);
          operator.finish(
              operator.begin(
                  cluster,
                  new SimulatedStandby.Options(1, Optional.of(time), /* meetsInArchive= */ true)));
        });
  }

  /** The region is lost with its archive, so the promotion takes the state that the nodes have. */
  public static void lostArchive(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var standby = operator.follow(cluster, 2, /* meetsInArchive= */ false);
          operator.hosts.runFor(Duration.ofSeconds(4));
          cluster.loseArchive();
          cluster.destroy();
          operator.promote(standby, /* isForced= */ true);
        });
  }

  /** A machine group acknowledges commands while its last snapshot is being archived. */
  public static void busyMachineGroup(long seed) {
    DisasterOperator.run(
        seed,
        1,
        operator -> {
          var cluster = operator.current();
          var standby = operator.follow(cluster, 1, /* meetsInArchive= */ true);
          var archiver = cluster.hosts.lastLeaderOf(Placement.groupName(0));
          cluster.hosts.faults().inject(Fault.SLOW_DISK, archiver, Duration.ofSeconds(7));
          for (var count = 0; count < 700; count++) {
            cluster.drawTicket(cluster.hosts.lastLeaderOf("tickets"));
            operator.hosts.runFor(Duration.ofMillis(10));
          }
          cluster.destroy();
          operator.promote(standby, /* isForced= */ true);
        });
  }
}
