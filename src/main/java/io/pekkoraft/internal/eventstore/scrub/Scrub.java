package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.SettingsReader;
import io.pekkoraft.internal.common.util.Throttle;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.group.SnapshotExports;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.wal.WalExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads all data of a node in the background, to find damage while other replicas can still repair
 * it.
 *
 * <p>Checksums reveal damage only when the data is read, and old events may not be read for years.
 * By then all replicas could be damaged. So a <em>pass</em> verifies the checksums of RocksDB's
 * files, the WAL and the snapshots, and compares each replica with those on other nodes ({@link
 * ReplicaComparison}). A check without a result, for example because nodes are down, is repeated. A
 * restart continues the pass.
 *
 * <p>By default a pass begins every 24 hours and reads 2 MiB/s. If it has more than 84 GiB to read,
 * {@link ScrubSchedule} raises the rate, so that it still ends within 12 hours.
 */
public final class Scrub {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  static final String INTERVAL = "pekko-raft.event-store.scrub.interval";
  static final String MAX_RATE = "pekko-raft.event-store.scrub.max-rate";
  private static final String RATE = "pekko-raft.event-store.scrub.rate";

  /** The longest wait before the first pass, and before checks without a result are repeated. */
  static final Duration SOON = Duration.ofMinutes(5);

  /** A restart repeats at most the work of this time. */
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

  private static final Duration WATCH_INTERVAL = Duration.ofMillis(500);

  private static final Duration WAL_RECHECK = Duration.ofSeconds(30);

  /** For the pass, its position, new copies, the quarantine, a damaged WAL and the digests. */
  private static final int THREADS = 6;

  private final ActorSystem<?> system;
  private final Placement placement;
  private final ScrubStatus status;
  private final ScheduledExecutorService threads;

  /** A comparison waits for the scrub's threads. Each group that is exported needs one of these. */
  private final ExecutorService exporters;

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Throttle throttle;
  private final Optional<ReplicaComparison> comparison;
  private final AtomicBoolean isWalRecheckDue = new AtomicBoolean();

  /** A part of a pass. */
  private interface Check {
    /** Returns whether the check has come to a result. */
    boolean run(IntConsumer throttle) throws IOException;
  }

  /**
   * @param interval from the beginning of a pass to that of the next; empty for no passes
   * @param rate in bytes per second
   * @param maxRate up to which the rate rises, if a pass would otherwise take too long
   */
  public record Settings(Optional<Duration> interval, long rate, long maxRate) {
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
      return new Settings(
          SettingsReader.durationOrOff(config, INTERVAL),
          config.getBytes(RATE),
          config.getBytes(MAX_RATE));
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
    this.exporters = Executors.newCachedThreadPool(this::newThread);
    settings.interval().ifPresent(interval -> startPasses(settings, interval));
    var watch = new QuarantineWatch(system, placement, NodeStore.get(system).quarantine());
    threads.execute(() -> repeatWatch(watch::check, this::pause));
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

  private void startPasses(Settings settings, Duration interval) {
    var schedule = new ScrubSchedule(settings, NodeStore.get(system).scrubPosition().pass());
    threads.execute(() -> repeatPasses(schedule, interval));
    threads.execute(() -> keepPosition(schedule, interval));
    if (comparison.isPresent()) {
      threads.execute(() -> compareCopies(schedule, interval));
    }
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

  /**
   * The status of the node depends on the watch, so only failures in a row slow it down.
   *
   * @param pause gets nanoseconds, and throws when the scrub has stopped
   */
  static void repeatWatch(Runnable check, LongConsumer pause) {
    var nanos = WATCH_INTERVAL.toNanos();
    while (true) {
      try {
        check.run();
        nanos = WATCH_INTERVAL.toNanos();
      } catch (RuntimeException | Error e) {
        pause.accept(0); // A failure during the shutdown needs no warning.
        LOG.warn("The files of a damaged event store could not be deleted: {}", e.toString());
        nanos = Math.min(2 * nanos, SOON.toNanos());
      }
      pause.accept(nanos);
    }
  }

  private static long soonNanos(Duration interval) {
    return Math.min(interval.toNanos(), SOON.toNanos());
  }

  /**
   * Compares the replicas that were just copied from another node. Such a replica has the faults of
   * its source, so it does not count towards a majority until then, and should not wait for the
   * next pass.
   */
  private void compareCopies(ScrubSchedule schedule, Duration interval) {
    var replicas = comparison.orElseThrow();
    while (true) {
      pause(soonNanos(interval));
      for (var group : placement.layout().numbers()) {
        hasResult(
            pace -> {
              if (!replicas.hasCopy(group)) {
                return true;
              }
              adjustRate(schedule); // The pass may have begun with an empty store.
              return judge(group, replicas.compare(group, pace));
            },
            throttle.andThen(status::read));
      }
    }
  }

  private void repeatPasses(ScrubSchedule schedule, Duration interval) {
    pause(soonNanos(interval));
    adjustRate(schedule);
    run(schedule.pass().open(), throttle, schedule::ended); // What the restart has interrupted.
    while (true) {
      if (schedule.beginIfDue(checks().keySet())) {
        adjustRate(schedule);
      }
      run(schedule.pass().open(), throttle, schedule::ended);
      pause(soonNanos(interval));
    }
  }

  private void adjustRate(ScrubSchedule schedule) {
    try {
      var groups = placement.layout().numbers().stream().filter(group -> comparison.isPresent());
      var replicas = groups.mapToInt(group -> placement.peers(group).size()).max().orElse(0);
      throttle.setRate(schedule.plan(NodeStore.get(system).scrubBytes(replicas)));
    } catch (RuntimeException e) {
      requireRunning();
      LOG.info("The scrub could not measure the store, and keeps its rate: {}", e.toString());
    }
  }

  /** Has a thread of its own, so that a pass that hangs is reported too. */
  private void keepPosition(ScrubSchedule schedule, Duration interval) {
    var period = Collections.min(List.of(interval, SAVE_INTERVAL));
    while (true) {
      pause(period.toNanos());
      schedule.elapse(period);
      var late = schedule.adviceIfLate();
      if (status.late().isEmpty()) {
        late.ifPresent(it -> LOG.warn("The scrub does not end within its interval. {}", it));
      }
      status.setLate(late);
      try {
        NodeStore.get(system).scrubPosition().save(schedule.pass());
      } catch (RuntimeException e) {
        LOG.debug("The scrub could not save its position, because the store has failed.", e);
      }
    }
  }

  /**
   * Runs each check from its position to its end on the calling thread, and returns whether all
   * have a result.
   *
   * @param pace gets the size of each read, and may pause
   */
  public boolean runPass(IntConsumer pace) {
    return run(checks().keySet(), pace, name -> {});
  }

  /** By their names. */
  private Map<String, Check> checks() {
    var checks = new HashMap<String, Check>();
    checks.put("files", this::checkEngine);
    checks.put("wal", this::checkWal);
    checks.put("snapshots", this::checkSnapshots);
    comparison.ifPresent(
        replicas -> {
          for (var group : placement.layout().numbers()) {
            checks.put(
                Placement.groupName(group), pace -> judge(group, replicas.compare(group, pace)));
          }
        });
    return checks;
  }

  /** A new check for a backup that reads a peer of this node; empty without a cluster. */
  public Optional<ExportCheck> exportCheck(int group, PeerId peer) {
    return comparison.map(
        it ->
            new ExportCheck(
                Placement.groupName(group),
                (from, bytes, known) -> it.compareSpan(group, peer, from, bytes, known),
                exporters));
  }

  /** Returns whether all these checks have a result. */
  private boolean run(Collection<String> names, IntConsumer pace, Consumer<String> onResult) {
    var open = new ArrayList<>(names);
    Collections.shuffle(open); // A long check without a result must not always come first.
    for (var name : List.copyOf(open)) {
      var check = checks().get(name);
      if (check == null || hasResult(check, pace.andThen(status::read))) {
        onResult.accept(name);
        open.remove(name);
        if (open.isEmpty()) {
          status.passEnded();
        }
      }
    }
    return open.isEmpty();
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
