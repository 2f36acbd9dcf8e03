package io.pekkoraft.internal.admin.erasure;

import io.pekkoraft.internal.admin.api.ErasureApi;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.ClusterClock;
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
 * Runs the erasure passes of this node on a thread of its own, when they are due or requested.
 * Thread-safe.
 */
public final class Erasure implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
  private static final ExtensionKey<Erasure> ID = new ExtensionKey<>(Erasure::new);

  private static final long MIN_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5000;
  private static final int MAX_REQUESTS = 1000;
  private static final String REWRITING = "It rewrites its files.";

  private final ActorSystem<?> system;
  private final Deadline deadline;
  private final ClusterClock clock;
  private final Semaphore wakeUps = new Semaphore(0);

  /** Whether each request is done, the oldest first. Guarded by {@code this}. */
  private final Map<String, Boolean> requests = new LinkedHashMap<>();

  private volatile Optional<DeletionAge> pending = Optional.empty();
  private volatile String activity = "It is starting.";
  private volatile boolean stopped;

  // Only the thread uses these.
  private boolean isFirstPass = true;
  private String lastWarning = "";

  private Erasure(ActorSystem<?> system) {
    this.system = system;
    this.clock = ClusterClock.get(system);
    this.deadline = Deadline.of(system.settings().config());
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

  /** The time since this node has missed the deadline; zero if it has not. Does not block. */
  public Duration overdue() {
    return pending.map(it -> deadline.overdue(it.known(), now())).orElse(Duration.ZERO);
  }

  /** Asks for a pass that begins after the first call with this id. */
  synchronized void request(String id) {
    requests.putIfAbsent(id, false);
    if (requests.size() > MAX_REQUESTS) {
      requests.remove(requests.keySet().iterator().next());
    }
    wakeUps.release();
  }

  synchronized ErasureApi.Progress progress(String id) {
    if (!requests.containsKey(id)) {
      return ErasureApi.Progress.absent("It has missed the request, or restarted.");
    }
    return requests.get(id)
        ? ErasureApi.Progress.ERASED
        : new ErasureApi.Progress(ErasureApi.State.ERASING, activity);
  }

  private synchronized List<String> openRequests() {
    return requests.keySet().stream().filter(id -> !requests.get(id)).toList();
  }

  private synchronized void complete(List<String> ids) {
    ids.forEach(id -> requests.replace(id, true));
  }

  private void run(EventClient client) {
    var backoff = MIN_PAUSE_MILLIS;
    while (!stopped) {
      try {
        if (!eraseIfDue(client)) {
          pause(deadline.checkInterval().toMillis());
        }
        backoff = MIN_PAUSE_MILLIS;
      } catch (IOException | RuntimeException | OutOfMemoryError e) {
        report(Causes.reasonOf(e));
        backoff = Math.min(2 * backoff, deadline.checkInterval().toMillis());
        pause(backoff);
      }
    }
  }

  private boolean eraseIfDue(EventClient client) throws IOException {
    var began = now();
    var time = clock.read().instant();
    var requested = openRequests();
    readPending();
    if (requested.isEmpty()
        && pending
            .filter(
                it ->
                    deadline.isDue(
                        it.assumed(), it.pending().hasDroppedReplica(), isFirstPass, began))
            .isEmpty()) {
      return false;
    }
    var oldest = pending.map(DeletionAge::assumed).orElse(began);
    new ErasurePass(
            system,
            client,
            this::await,
            () -> deadline.patience(oldest, began, !openRequests().isEmpty(), now()))
        .run();
    LOG.info(
        "This node has erased the data that was deleted before {}, in {} ms.",
        time,
        Duration.between(began, now()).toMillis());
    pending = Optional.empty();
    isFirstPass = false;
    lastWarning = "";
    complete(requested);
    return true;
  }

  private void readPending() {
    pending =
        NodeStore.get(system)
            .pendingErasure()
            .map(it -> DeletionAge.of(it, pending, deadline, clock.now(), now()));
  }

  /** The monotonic clock. */
  private Instant now() {
    return Instant.EPOCH.plusNanos(clock.nanoTime());
  }

  private void await(String subject, BooleanSupplier condition) {
    for (var millis = MIN_PAUSE_MILLIS;
        !condition.getAsBoolean();
        millis = Math.min(2 * millis, MAX_PAUSE_MILLIS)) {
      readPending();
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
