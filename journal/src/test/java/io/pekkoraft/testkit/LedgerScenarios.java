package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.store.javadsl.ProjectionAdmin;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Short scenarios for a {@link LedgerLoad}, each of which tests one guarantee of projections. The
 * store has one event group if the seed is odd, and three if the seed is even.
 */
public final class LedgerScenarios {
  private static final Duration A_WHILE = Duration.ofSeconds(3);

  private LedgerScenarios() {}

  private static void run(long seed, Consumer<LedgerLoad> scenario) {
    LedgerLoad.run(
        seed,
        seed % 2 == 0 ? 3 : 1,
        load -> {
          load.hosts.all().forEach(it -> it.setClockSkew(load.hosts.upTo(Duration.ofMillis(400))));
          scenario.accept(load);
        });
  }

  /**
   * Events are deleted while both projections are paused, but not for so long that they miss any.
   */
  public static void shortPause(long seed) {
    run(
        seed,
        load -> {
          load.keepBusy();
          load.hosts.runFor(A_WHILE);
          pause(load, A_WHILE);
        });
  }

  /** The deletions stop waiting for paused projections, which then say that they are incomplete. */
  public static void longPause(long seed) {
    run(seed, LedgerScenarios::outlastDeletions);
  }

  /** The same, while two generations hold the deletions back. */
  public static void longPauseInRebuild(long seed) {
    run(
        seed,
        load -> {
          load.deployment.pause(Ledger.NAME);
          load.deployment.rebuild();
          outlastDeletions(load);
        });
  }

  private static void outlastDeletions(LedgerLoad load) {
    load.deployment.pause(Ledger.NAME);
    load.keepBusy();
    load.hosts.runFor(A_WHILE);
    load.stop();
    load.hosts.runFor(Duration.ofSeconds(1));
    load.awaitRemovals(load.history.longestWait().plusSeconds(2));
    load.deployment.resume(Ledger.NAME);
  }

  /** Nothing is written, while a view runs and a paused projection holds deleted events back. */
  public static void idle(long seed) {
    run(
        seed,
        load -> {
          load.deployment.pause(PublisherOracle.NAME);
          for (var i = 0; i < 6; i++) {
            load.deleteOldEvents();
            load.hosts.runFor(Duration.ofMillis(100));
          }
          load.hosts.runFor(A_WHILE);
          requireNoWrites(load, Duration.ofSeconds(8));
          load.deployment.resume(PublisherOracle.NAME);
          load.hosts.runFor(A_WHILE.multipliedBy(2));
          requireNoWrites(load, Duration.ofSeconds(12));
        });
  }

  private static void requireNoWrites(LedgerLoad load, Duration duration) {
    var interval = Duration.ofMillis(200);
    var before = load.hosts.host(1).lastIndexes();
    for (var i = 0; i < duration.dividedBy(interval); i++) {
      load.deployment.send(ProjectionAdmin::list);
      var now = load.hosts.host(1).lastIndexes();
      load.hosts.runFor(interval);
      assertThat(before).isCompleted();
      assertThat(now).as("the logs at %s", load.hosts.time()).isCompletedWithValue(before.join());
    }
  }

  private static void pause(LedgerLoad load, Duration duration) {
    load.deployment.pause(Ledger.NAME);
    load.deployment.pause(PublisherOracle.NAME);
    load.hosts.runFor(duration);
    load.deployment.resume(Ledger.NAME);
    load.deployment.resume(PublisherOracle.NAME);
  }

  /** Rolling deployments change the number of instances from 2 to 4, 3 and 1. */
  public static void rescaling(long seed) {
    run(
        seed,
        load -> {
          load.repeat(Duration.ofMillis(100), load::write);
          load.repeat(Duration.ofMillis(200), load.reads::any);
          for (var count : new int[] {4, 3, 1}) {
            load.hosts.runFor(Duration.ofSeconds(1));
            load.deployment.rollTo(count, A_WHILE);
          }
        });
  }

  /** One host after the other gets the second release, while instances move between them. */
  public static void secondRelease(long seed) {
    run(
        seed,
        load -> {
          load.repeat(Duration.ofMillis(100), load::write);
          load.repeat(Duration.ofMillis(200), load.reads::any);
          for (var host : load.hosts.all()) {
            load.deployment.upgrade(host);
            for (var i = 0; i < 3; i++) {
              load.hosts.runFor(Duration.ofMillis(700));
              load.deployment.moveInstances();
            }
          }
        });
  }

  /** The view is rebuilt twice under writes and reads. */
  public static void rebuilds(long seed) {
    run(
        seed,
        load -> {
          load.repeat(Duration.ofMillis(50), load::write);
          load.repeat(Duration.ofMillis(50), load.reads::any);
          for (var i = 0; i < 2; i++) {
            load.hosts.runFor(Duration.ofSeconds(1));
            load.deployment.rebuild();
            load.hosts.await("the rebuild has ended", () -> !load.oracle.isRebuilding());
          }
        });
  }

  /**
   * The view is rebuilt after entities were deleted. Some of their events are gone, and the others
   * wait for the paused publisher.
   */
  public static void rebuildAfterDeletedEntities(long seed) {
    run(
        seed,
        load -> {
          for (var i = 0; i < 12; i++) {
            load.write();
            load.hosts.runFor(Duration.ofMillis(100));
          }
          load.deployment.pause(PublisherOracle.NAME);
          for (var i = 0; i < 6; i++) {
            load.deleteEntity();
            load.hosts.runFor(Duration.ofMillis(300));
          }
          load.deployment.rebuild();
          load.hosts.await("the rebuild has ended", () -> !load.oracle.isRebuilding());
          var status = load.reads.status();
          load.hosts.await("the status has arrived", status::isDone);
          assertThat(load.oracle.served().ignored).isNotEmpty();
          assertThat(status.join().isIncomplete()).as("%s", status.join()).isFalse();
          load.deployment.resume(PublisherOracle.NAME);
        });
  }

  /** The recovery strategy skips some events, and then an operator does. */
  public static void badEvents(long seed) {
    run(
        seed,
        load -> {
          load.repeat(Duration.ofMillis(100), load::write);
          load.repeat(Duration.ofMillis(200), load.reads::any);
          load.writeBadEvents(3);
          load.hosts.runFor(A_WHILE);
          load.deployment.skipByHand();
          load.writeBadEvents(2);
          load.hosts.runFor(A_WHILE);
        });
  }
}
