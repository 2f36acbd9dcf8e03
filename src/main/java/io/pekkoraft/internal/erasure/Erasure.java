package io.pekkoraft.internal.erasure;

import io.pekkoraft.internal.adminapi.ErasureApi;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes deleted data leave the files of this node within {@code erase-within}, as the right to
 * erasure of the GDPR requires.
 *
 * <p>Deleting an event only hides it. Its bytes stay in the Raft log and in RocksDB's files until
 * these happen to be rewritten, which in an idle store is never. Rewriting them after each deletion
 * would cost too much. So the store durably notes the time of its oldest deletion, and one {@link
 * ErasurePass} rewrites the files for all deletions since then.
 *
 * <p>This class decides when a pass runs: when half of the time has passed ({@link
 * ErasureSchedule}), or when an operator requests it ({@link ClusterErasure}). For example, with
 * the default of 7 days, a deletion on Monday at 00:00 causes a pass on Thursday at 12:00, which
 * also erases the deletions of Tuesday and Wednesday. A pass that fails is repeated. If none has
 * succeeded by the next Monday, the node is {@link #overdue}, which raises an alert.
 *
 * <p>There is no coordinator. Each node learns of deletions through replication, so a node that was
 * down erases after it has returned. Backups and the archive are not erased.
 *
 * <p>A pass may block for days, so it has a thread of its own. Other threads only add requests and
 * read the progress. Thread-safe.
 */
public final class Erasure implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
  private static final ExtensionKey<Erasure> ID = new ExtensionKey<>(Erasure::new);

  private static final long MIN_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5000;
  private static final int MAX_REQUESTS = 1000;
  private static final String REWRITING = "It rewrites its files.";

  private final ActorSystem<?> system;
  private final ErasureSchedule schedule;
  private final ClusterClock clock;

  /** Ends a pause of the thread: for a request, or the shutdown. */
  private final Semaphore wakeUps = new Semaphore(0);

  /**
   * The latest requests by their ids, the oldest first. The value tells whether a pass has served
   * the request. A restart forgets them. Guarded by {@code this}.
   */
  private final Map<String, Boolean> requests = new LinkedHashMap<>();

  /** The open requests that wait for projections, by their ids. Guarded by {@code this}. */
  private final Map<String, Waiting> waiting = new LinkedHashMap<>();

  /**
   * @param obstacle empty before the first look
   */
  private record Waiting(ProjectionWait projections, Optional<String> obstacle) {}

  /** When the last pass has begun, unless it was requested. Only the erasure thread uses it. */
  private Optional<Instant> lastPass = Optional.empty();

  /**
   * The oldest deletion that was not erased at the last check. Only the erasure thread writes it.
   */
  private volatile Optional<DeletionAge> oldestDeletion = Optional.empty();

  /** A sentence for the operator that says what this node does or waits for. */
  private volatile String activity = "It is starting.";

  private volatile boolean stopped;

  /** True until a pass has succeeded in this process. Only the erasure thread uses it. */
  private boolean isFirstPass = true;

  /** Keeps the same obstacle from being logged twice in a row. Only the erasure thread uses it. */
  private String lastWarning = "";

  private Erasure(ActorSystem<?> system) {
    this.system = system;
    this.clock = ClusterClock.get(system);
    this.schedule = ErasureSchedule.of(system.settings().config());
  }

  /**
   * @throws IllegalArgumentException if the deadline is invalid
   */
  public static Erasure get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Call it once, on a node whose event store has files. */
  public void start(EventClient client) {
    system
        .classicSystem()
        .registerOnTermination(
            (Runnable)
                () -> {
                  stopped = true;
                  wakeUps.release();
                });
    var thread = new Thread(() -> run(client), system.name() + "-pekko-raft.event-store-erasure");
    thread.setDaemon(true);
    thread.start();
  }

  /** How long a deletion waits for projections. */
  public Duration maxHold() {
    return schedule.eraseWithin().dividedBy(2);
  }

  /** The time since this node has missed the deadline; zero if it has not. Does not block. */
  public Duration overdue() {
    return oldestDeletion
        .map(it -> schedule.overdue(it.deletedAt(), monotonicNow()))
        .orElse(Duration.ZERO);
  }

  /** Asks for a pass that begins after the first call with this id, and after the wait. */
  synchronized void request(String id, ProjectionWait projections) {
    if (requests.putIfAbsent(id, false) == null) {
      waiting.put(id, new Waiting(projections, Optional.empty()));
    }
    if (requests.size() > MAX_REQUESTS) {
      var oldest = requests.keySet().iterator().next();
      requests.remove(oldest);
      waiting.remove(oldest);
    }
    wakeUps.release();
  }

  synchronized ErasureApi.Progress progress(String id) {
    if (!requests.containsKey(id)) {
      return ErasureApi.Progress.absent("It has missed the request, or restarted.");
    }
    if (waiting.containsKey(id)) {
      wakeUps.release(); // So only a request that somebody follows is checked often.
      return new ErasureApi.Progress(
          ErasureApi.State.ERASING, waiting.get(id).obstacle().orElse(activity));
    }
    return requests.get(id)
        ? ErasureApi.Progress.ERASED
        : new ErasureApi.Progress(ErasureApi.State.ERASING, activity);
  }

  private synchronized List<String> openRequests() {
    return requests.keySet().stream()
        .filter(id -> !requests.get(id) && !waiting.containsKey(id))
        .toList();
  }

  private synchronized Map<String, Waiting> waitingRequests() {
    return new LinkedHashMap<>(waiting);
  }

  private void checkProjections(EventClient client) {
    waitingRequests()
        .forEach((id, it) -> update(id, it.projections(), it.projections().obstacle(client)));
  }

  private synchronized void update(
      String id, ProjectionWait projections, Optional<String> obstacle) {
    if (obstacle.isEmpty()) {
      waiting.remove(id);
      return;
    }
    var before = waiting.replace(id, new Waiting(projections, obstacle));
    if (before != null && !before.obstacle().equals(obstacle)) {
      LOG.info("A requested erasure has not begun. {}", obstacle.get());
    }
  }

  private synchronized void complete(List<String> ids) {
    ids.forEach(id -> requests.replace(id, true));
  }

  private void run(EventClient client) {
    var backoff = MIN_PAUSE_MILLIS;
    while (!stopped) {
      try {
        if (!eraseIfDue(client)) {
          pause(schedule.checkInterval().toMillis());
        }
        backoff = MIN_PAUSE_MILLIS;
      } catch (IOException | RuntimeException | OutOfMemoryError e) {
        report(Causes.reasonOf(e));
        backoff = Math.min(2 * backoff, schedule.checkInterval().toMillis());
        pause(backoff);
      }
    }
  }

  /** Runs a pass if one is due or requested, and returns whether it has done so. */
  private boolean eraseIfDue(EventClient client) throws IOException {
    wakeUps.drainPermits();
    checkProjections(client);
    var began = monotonicNow();
    var time = clock.read().instant();
    var requested = openRequests();
    readOldestDeletion();
    var isDue =
        oldestDeletion
            .filter(
                it ->
                    schedule.isDue(
                        it.earliestDeletedAt(),
                        it.pending().hasDroppedReplica(),
                        isFirstPass,
                        began))
            .isPresent();
    if (requested.isEmpty() && (!isDue || isTooSoon(began))) {
      return false;
    }
    var oldest = oldestDeletion.map(DeletionAge::earliestDeletedAt).orElse(began);
    new ErasurePass(
            system,
            client,
            this::await,
            () -> schedule.keepLogsFor(oldest, began, !openRequests().isEmpty(), monotonicNow()))
        .run();
    LOG.info(
        "This node has erased the data that was deleted before {}, in {} ms.",
        time,
        Duration.between(began, monotonicNow()).toMillis());
    oldestDeletion = Optional.empty();
    isFirstPass = false;
    lastPass = Optional.of(began).filter(it -> requested.isEmpty());
    lastWarning = "";
    complete(requested);
    return true;
  }

  private boolean isTooSoon(Instant now) {
    var deletedAt = oldestDeletion.orElseThrow().earliestDeletedAt();
    return !isFirstPass
        && lastPass.filter(it -> schedule.isTooSoon(deletedAt, it, now)).isPresent();
  }

  private void readOldestDeletion() {
    oldestDeletion =
        NodeStore.get(system)
            .pendingErasure()
            .map(it -> DeletionAge.of(it, oldestDeletion, schedule, clock.now(), monotonicNow()));
  }

  /** The monotonic clock, as an instant that is only good for differences. */
  private Instant monotonicNow() {
    return Instant.EPOCH.plusNanos(clock.nanoTime());
  }

  /**
   * Blocks a pass until a condition holds, and meanwhile keeps the status and the alert up to date.
   */
  private void await(String subject, BooleanSupplier condition) {
    for (var millis = MIN_PAUSE_MILLIS;
        !condition.getAsBoolean();
        millis = Math.min(2 * millis, MAX_PAUSE_MILLIS)) {
      readOldestDeletion();
      report("It waits for " + subject + ".");
      pause(millis);
      if (stopped) {
        throw new CancellationException("It is stopping.");
      }
    }
    activity = REWRITING;
  }

  private void report(String obstacle) {
    activity = obstacle;
    if (!overdue().isZero() && !obstacle.equals(lastWarning) && !stopped) {
      lastWarning = obstacle;
      LOG.warn(
          "This node is {} s late with erasing deleted data. {}", overdue().toSeconds(), obstacle);
    }
  }

  private void pause(long millis) {
    try {
      if (!stopped) {
        wakeUps.tryAcquire(millis, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      stopped = true;
    }
  }
}
