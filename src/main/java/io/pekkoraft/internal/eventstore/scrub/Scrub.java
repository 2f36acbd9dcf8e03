package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Throttle;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.StoreException;
import io.pekkoraft.internal.group.SnapshotExports;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.wal.WalExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads all data of a node in throttled passes, to find damage while other replicas are sound. */
public final class Scrub {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  private static final String INTERVAL = "pekko-raft.event-store.scrub.interval";
  private static final String RATE = "pekko-raft.event-store.scrub.rate";

  /** The longest wait before the first pass, and before checks without a result are repeated. */
  private static final Duration SOON = Duration.ofMinutes(5);

  private static final Duration WATCH_INTERVAL = Duration.ofMillis(500);

  private static final Duration WAL_RECHECK = Duration.ofSeconds(30);

  /** For the pass, new copies, the quarantine, a damaged WAL and the digests. */
  private static final int THREADS = 5;

  private final ActorSystem<?> system;
  private final Placement placement;
  private final ScrubStatus status;
  private final ScheduledExecutorService threads;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final IntConsumer throttle;
  private final Optional<ReplicaComparison> comparison;
  private final AtomicBoolean isWalRecheckDue = new AtomicBoolean();

  /** A part of a pass. */
  private interface Check {
    /** Returns whether the check has come to a result. */
    boolean run(IntConsumer throttle) throws IOException;
  }

  /**
   * @param interval the pause between two passes; empty for no passes
   * @param rate in bytes per second
   */
  public record Settings(Optional<Duration> interval, long rate) {
    public Settings {
      if (interval.filter(it -> it.toMillis() < 1).isPresent()) {
        throw new IllegalArgumentException(INTERVAL + " must be at least 1 ms, or off.");
      }
      if (rate < 64 * 1024) {
        throw new IllegalArgumentException(
            RATE + " = " + rate + " bytes: it must be at least 64 KiB.");
      }
    }

    public static Settings of(ActorSystem<?> system) {
      var config = system.settings().config();
      return new Settings(SettingsReader.durationOrOff(config, INTERVAL), config.getBytes(RATE));
    }
  }

  /**
   * Starts the scrub of a node with a data directory, before its peers. It ends with the actor
   * system.
   */
  public Scrub(ActorSystem<?> system, Settings settings, Placement placement) {
    this.system = system;
    this.placement = placement;
    this.status = ScrubStatus.get(system);
    this.throttle = new Throttle(settings.rate(), System::nanoTime, this::pause);
    this.threads = Executors.newScheduledThreadPool(THREADS, this::newThread);

    this.comparison =
        placement.node().map(node -> new ReplicaComparison(system, placement, node, threads));
    // A comparison waits for the scrub's threads. Each group that is exported needs one of these.
    var exporters = Executors.newCachedThreadPool(this::newThread);
    comparison.ifPresent(
        it ->
            NodeStore.get(system)
                .guardExports(
                    new RegroupingCheck(it::compareSpan, it::reachesAllPeers, exporters)));
    placement.onGrouping(grouping -> forgetDeletedGroups());
    settings.interval().ifPresent(interval -> threads.execute(() -> repeatPasses(interval)));
    if (comparison.isPresent()) {
      settings.interval().ifPresent(interval -> threads.execute(() -> compareCopies(interval)));
    }
    NodeStore.get(system)
        .quarantine()
        .map(it -> new QuarantineWatch(system, placement, it))
        .ifPresent(watch -> threads.execute(() -> repeat(watch)));
    // No interrupts: they would close the file channels that a thread is using.
    system
        .classicSystem()
        .registerOnTermination(
            (Runnable)
                () -> {
                  stopped.countDown();
                  threads.shutdown();
                  exporters.shutdown();
                });
  }

  private Thread newThread(Runnable task) {
    var thread = new Thread(task, system.name() + "-pekko-raft.event-store-scrub");
    thread.setDaemon(true);
    return thread;
  }

  /** Throws when the actor system terminates, which ends the calling task. */
  private void pause(long nanos) {
    try {
      if (!stopped.await(nanos, TimeUnit.NANOSECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new CancellationException("The scrub has stopped.");
  }

  private void requireRunning() {
    pause(0);
  }

  private void repeat(QuarantineWatch watch) {
    while (true) {
      try {
        watch.check();
      } catch (RuntimeException e) {
        requireRunning();
        LOG.warn("The files of a damaged event store could not be deleted: {}", e.toString());
        pause(SOON.toNanos());
      }
      pause(WATCH_INTERVAL.toNanos());
    }
  }

  private static long soonNanos(Duration interval) {
    return Math.min(interval.toNanos(), SOON.toNanos());
  }

  /** A copy has no vote until it is compared, so it does not wait for the next pass. */
  private void compareCopies(Duration interval) {
    var replicas = comparison.orElseThrow();
    while (true) {
      pause(soonNanos(interval));
      for (var group : placement.grouping().numbers()) {
        hasResult(
            whileExists(
                group,
                pace -> !replicas.hasCopy(group) || judge(group, replicas.compare(group, pace))),
            throttle.andThen(status::read));
      }
    }
  }

  private void repeatPasses(Duration interval) {
    var soon = soonNanos(interval);
    pause(soon);
    while (true) {
      var open = run(checks(), throttle);
      // A check that never has a result must not keep the next pass from starting.
      for (var waited = 0L; waited < interval.toNanos(); waited += soon) {
        pause(Math.min(soon, interval.toNanos() - waited));
        open = open.isEmpty() ? open : run(open, throttle);
      }
    }
  }

  /**
   * Runs one pass on the calling thread, and returns whether it has checked everything.
   *
   * @param pace gets the size of each read, and may pause
   */
  public boolean runPass(IntConsumer pace) {
    return run(checks(), pace).isEmpty();
  }

  /** For the groups that exist now. */
  private List<Check> checks() {
    var checks =
        new ArrayList<Check>(List.of(this::checkEngine, this::checkWal, this::checkSnapshots));
    comparison.ifPresent(
        replicas -> {
          for (var group : placement.grouping().numbers()) {
            checks.add(whileExists(group, pace -> judge(group, replicas.compare(group, pace))));
          }
        });
    return checks;
  }

  /** A group that a regrouping has deleted needs no result. */
  private Check whileExists(int group, Check check) {
    return pace -> {
      try {
        return !exists(group) || check.run(pace) || !exists(group);
      } catch (StoreException e) {
        if (exists(group)) {
          throw e;
        }
        return true;
      } finally {
        forgetDeletedGroups();
      }
    };
  }

  private boolean exists(int group) {
    return placement.grouping().layoutOf(group).isPresent();
  }

  private void forgetDeletedGroups() {
    status.forget(
        subject ->
            GroupLayout.numberIn(subject, Placement.GROUP_PREFIX)
                .filter(group -> !exists(group))
                .isPresent());
  }

  /** A new check for a backup that reads a peer of this node; empty without a cluster. */
  public Optional<ExportCheck> exportCheck(int group, PeerId peer) {
    return comparison.map(
        it ->
            new ExportCheck(
                Placement.groupName(group),
                from -> it.compareSpan(group, peer, from, ExportCheck.SPAN_BYTES)));
  }

  /** Returns the checks without a result. */
  private List<Check> run(List<Check> due, IntConsumer pace) {
    var open = new ArrayList<>(due);
    Collections.shuffle(open); // A node that restarts often must not run only the first ones.
    open.removeIf(check -> hasResult(check, pace.andThen(status::read)));
    if (open.isEmpty()) {
      status.passEnded();
    }
    return open;
  }

  private boolean hasResult(Check check, IntConsumer pace) {
    requireRunning();
    try {
      return check.run(pace);
    } catch (IOException | RuntimeException e) {
      requireRunning();
      LOG.info("A check of the scrub has failed, and will be repeated: {}", e.toString());
      return false;
    }
  }

  private boolean checkEngine(IntConsumer pace) {
    NodeStore.get(system).verify(pace);
    return true;
  }

  private boolean checkWal(IntConsumer pace) throws IOException {
    var damage = WalExtension.scrub(system, pace, this::repaired);
    report(
        ScrubStatus.WAL,
        damage.map(
            it ->
                "Its WAL is damaged, so it could not start again: "
                    + it
                    + ". Its peers take snapshots to replace the segment. If this lasts for 15"
                    + " minutes, make a backup, and replace the node while it runs."));
    if (damage.isPresent()) {
      SnapshotExports.get(system).supersedeWal();
      if (isWalRecheckDue.compareAndSet(false, true)) {
        threads.execute(this::recheckWal);
      }
    }
    return damage.isEmpty();
  }

  /** The repair must not wait for the end of the pass, which can take days. */
  private void recheckWal() {
    do {
      pause(WAL_RECHECK.toNanos());
    } while (!hasResult(this::checkWal, throttle));
    isWalRecheckDue.set(false);
  }

  private boolean checkSnapshots(IntConsumer pace) throws IOException {
    var damage = SnapshotExports.get(system).scrub(pace);
    report("snapshots", damage.map(it -> "A peer replaces its damaged snapshot: " + it));
    return damage.isEmpty();
  }

  private boolean judge(int group, Verdict verdict) {
    var name = Placement.groupName(group);
    if (verdict == Verdict.DISPUTED) {
      if (status.dispute(name)) {
        LOG.error(
            "The replicas of {} differ, and no majority agrees, so none was changed. Any of them"
                + " may be the sound one. See `pekko-raft ctl status`.",
            name);
      }
    } else if (verdict != Verdict.UNKNOWN) {
      status.forget(name::equals);
    }
    return verdict == Verdict.SOUND;
  }

  private void report(String subject, Optional<String> damage) {
    if (status.update(subject, damage)) {
      LOG.error("The scrub has found damage on this node. {}", damage.orElseThrow());
    }
  }

  private void repaired(String damage) {
    status.found();
    LOG.error("The scrub has repaired the WAL: {}. Check this node's disk.", damage);
  }
}
