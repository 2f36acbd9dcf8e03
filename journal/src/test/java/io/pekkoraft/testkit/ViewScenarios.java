package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.BiConsumer;

/**
 * Short scenarios for a {@link ViewLoad} on three simulated hosts. Each scenario creates the
 * situation in which one rule of the implementation is needed, so that a mutant (a deliberately
 * introduced bug) that breaks the rule is detected with almost any seed.
 */
public final class ViewScenarios {
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(5);

  /** Enough for the messages of a wait and a commit, and well below the pause of an instance. */
  private static final Duration PROMPT_WAIT = Duration.ofMillis(50);

  private ViewScenarios() {}

  private static void run(long seed, int groups, BiConsumer<Hosts, ViewLoad> scenario) {
    Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          hosts.settle();
          var load = new ViewLoad(hosts);
          scenario.accept(hosts, load);
          load.finish();
        });
  }

  private static void bursts(ViewLoad load, int count) {
    for (var i = 0; i < count; i++) {
      load.burst();
      load.hosts.runFor(Duration.ofMillis(300));
    }
  }

  /** Each instance runs twice, all change the same rows, and their handlers fail. */
  public static void rivals(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          load.startAll();
          load.startAll();
          load.startPublisher();
          load.letHandlersFail();
          bursts(load, 10);
          hosts.await("all events are published", load.oracle::hasPublishedAll);
        });
  }

  /** Each instance runs twice, and skips an event that its rival may be able to process. */
  public static void skippingRivals(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          load.letHandlersSkip();
          load.startAll();
          load.startAll();
          load.startPublisher();
          load.letHandlersFail();
          while (load.oracle.skipped() < 2) {
            bursts(load, 1);
          }
          hosts.await("all events are published", load.oracle::hasPublishedAll);
        });
  }

  /** An operator skips an unreadable event, which lies between others that fill several commits. */
  public static void unreadableEvent(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          for (var i = 0; i < 3; i++) {
            load.write(load.leader(), 0, Booking.TOTAL);
          }
          hosts.runFor(Duration.ofSeconds(1));
          load.writeAndSkipUnreadable(0);
          load.write(load.leader(), 0, Booking.TOTAL);
          hosts.runFor(Duration.ofSeconds(1));
          load.startAll();
        });
  }

  /** The leader is cut off between a commit and its reply, so its successor gets the commit too. */
  public static void lostReply(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          load.start(0, load.follower());
          load.oracle.onNextCommit(
              () -> hosts.faults().inject(Fault.ISOLATION, load.leader(), Duration.ofSeconds(2)));
          commitOne(load);
          hosts.faults().awaitEnd();
          commitOne(load);
        });
  }

  /**
   * An instance misses a rebuild. It goes on when its successor has made as many commits, so that
   * only the generation tells their offsets apart.
   */
  public static void missedRebuild(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          var commits = 5;
          var outdated = load.follower();
          load.start(0, outdated);
          while (load.oracle.commitsOf(0) < commits) {
            commitOne(load);
          }
          outdated.pause(Duration.ofMillis(300));
          load.rebuild();
          load.start(0, load.leader());
          load.awaitCaughtUp();
          while (load.oracle.commitsOf(0) < commits) {
            commitOne(load);
          }
        });
  }

  private static void commitOne(ViewLoad load) {
    var before = load.oracle.commitsOf(0);
    load.write(load.leader(), 0, Booking.TOTAL);
    load.hosts.await("the event is in the view", () -> load.oracle.commitsOf(0) > before);
  }

  /**
   * An instance gets 200 events a second, and commits them in batches until a reader waits on
   * another host. A quiet instance shares its host.
   */
  public static void collecting(long seed) {
    Hosts.run(
        seed,
        3,
        1,
        hosts -> {
          hosts.useFullPages();
          hosts.settle();
          var load = new ViewLoad(hosts);
          var follower = load.follower();
          load.start(0, follower);
          load.start(1, follower);
          commitOne(load);
          load.keepWriting(SHORT_INTERVAL, () -> load.write(load.leader(), 0, Booking.TOTAL));
          hosts.runFor(Duration.ofMillis(300));
          assertThat(commitsInASecond(load)).as("commits without readers").isBetween(9, 12);

          for (var i = 0; i < 4; i++) {
            var wait = load.writeAndWait(load.leader(), 0).toCompletableFuture();
            hosts.await("the wait has ended", wait::isDone);
            assertThat(wait.join()).as("the first wait for a while").isLessThan(PROMPT_WAIT);
            hosts.runFor(Duration.ofMillis(1025)); // The next wait meets another part of a pause.
          }
          assertThat(commitsInASecond(load)).as("commits after the readers").isBetween(9, 12);
          load.finish();
        });
  }

  private static int commitsInASecond(ViewLoad load) {
    var before = load.oracle.commitsOf(0);
    load.hosts.runFor(Duration.ofSeconds(1));
    return (int) (load.oracle.commitsOf(0) - before);
  }

  /**
   * An instance behind slow links needs a row that another changes many times in each round trip.
   */
  public static void slowInstance(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          var slow = load.follower();
          var limit = Duration.ofSeconds(4);
          load.start(0, load.leader());
          load.start(1, slow);
          commitOne(load);
          hosts.runFor(Duration.ofMillis(100));
          var mend = hosts.network().disturb(slow, Duration.ofMillis(80), 0);
          load.keepWriting(SHORT_INTERVAL, () -> load.write(load.leader(), 0, Booking.TOTAL));
          load.keepWriting(
              Duration.ofMillis(50), () -> load.write(load.leader(), 1, Booking.TOTAL));
          hosts.await(
              "the slow instance makes progress", limit, () -> load.oracle.commitsOf(1) >= 3);
          mend.run();
        });
  }

  /** One host fills a new index, the others write rows without it, and all fill it under load. */
  public static void newIndex(long seed) {
    run(
        seed,
        1,
        (hosts, load) -> {
          load.startAll();
          bursts(load, 2);
          load.upgrade(hosts.host(1));
          load.awaitNewIndex();
          bursts(load, 2);
          hosts.all().forEach(load::upgrade);
          load.keepWriting(SHORT_INTERVAL, load::writeAny);
          load.awaitNewIndex();
        });
  }

  /**
   * The events' groups have clocks that are ahead of the view's group. No query by tag runs,
   * because its watermarks would carry their offsets to all groups.
   */
  public static void skewedClocks(long seed) {
    run(
        seed,
        ViewLoad.INSTANCES,
        (hosts, load) -> {
          hosts.all().stream()
              .filter(it -> it != load.leader())
              .forEach(it -> it.setClockSkew(Duration.ofMillis(300)));
          load.startAll();
          bursts(load, 5);
        });
  }
}
