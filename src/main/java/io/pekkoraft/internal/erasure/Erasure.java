package io.pekkoraft.internal.erasure;

import io.pekkoraft.internal.adminapi.ErasureApi;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.placement.plan.Grouping;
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

  /**
   * For each request, the oldest first: the groups in which it was done. Guarded by {@code this}.
   */
  private final Map<String, Optional<Groups>> requests = new LinkedHashMap<>();

  /** Set before the first request. */
  private volatile Placement placement;

  private volatile Optional<DeletionAge> pending = Optional.empty();
  private volatile String activity = "It is starting.";
  private volatile boolean stopped;

  // Only the thread uses these.
  private Optional<Groups> lastErased = Optional.empty();
  private String lastWarning = "";

  /** Changes whenever a regrouping founds or deletes groups. */
  private record Groups(List<Integer> numbers, int nextNumber) {
    static Groups of(Grouping grouping) {
      return new Groups(grouping.numbers(), grouping.nextNumber());
    }
  }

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
  public void start(Placement started, EventClient client) {
    placement = started;
    started.onGrouping(
        grouping -> {
          if (grouping.change().isEmpty()) {
            wakeUps.release();
          }
        });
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
    requests.putIfAbsent(id, Optional.empty());
    if (requests.size() > MAX_REQUESTS) {
      requests.remove(requests.keySet().iterator().next());
    }
    wakeUps.release();
  }

  synchronized ErasureApi.Progress progress(String id) {
    if (!requests.containsKey(id)) {
      return ErasureApi.Progress.absent("It has missed the request, or restarted.");
    }
    // A regrouping that began meanwhile may have brought data whose deletion was not finished.
    if (requests
        .get(id)
        .filter(done -> !done.equals(Groups.of(placement.grouping())))
        .isPresent()) {
      requests.put(id, Optional.empty());
      wakeUps.release();
    }
    return requests.get(id).isPresent()
        ? ErasureApi.Progress.ERASED
        : new ErasureApi.Progress(ErasureApi.State.ERASING, activity);
  }

  private synchronized List<String> openRequests() {
    return requests.keySet().stream().filter(id -> requests.get(id).isEmpty()).toList();
  }

  private synchronized void complete(List<String> ids, Groups groups) {
    ids.forEach(id -> requests.replace(id, Optional.of(groups)));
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
    if (!requested.isEmpty()) {
      var obstacle = obstacleToRequests();
      obstacle.ifPresent(it -> activity = it);
      requested = obstacle.isEmpty() ? requested : List.of();
    }
    var grouping = placement.grouping();
    var groups = Groups.of(grouping);
    var isFirstPass = !lastErased.equals(Optional.of(groups));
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
            new RegroupingWait(placement, client, this::lastBatch, clock::nanoTime),
            this::await,
            () -> deadline.patience(oldest, began, !openRequests().isEmpty(), now()))
        .run();
    LOG.info(
        "This node has erased the data that was deleted before {}, in {} ms.",
        time,
        Duration.between(began, now()).toMillis());
    pending = Optional.empty();
    lastErased = Optional.of(groups);
    lastWarning = "";
    if (grouping.change().isEmpty()) {
      complete(requested, groups);
    }
    return true;
  }

  /**
   * A node of a new group can't see which deletions are still to come. This node's table may be
   * outdated, so the stored one is read. The passes that are due go on in any case.
   */
  private Optional<String> obstacleToRequests() {
    if (placement.operations().isEmpty()) {
      return Optional.empty();
    }
    return placement
        .changeGrouping(same -> same)
        .thenApply(stored -> stored.change().map(it -> "It waits for the regrouping to end."))
        .exceptionally(silent -> Optional.of("It waits for the placement group."))
        .toCompletableFuture()
        .join();
  }

  private long lastBatch(int group) {
    return placement
        .group(group)
        .read(new ReplicaCommand.ReadFence())
        .toCompletableFuture()
        .join()
        .lastBatch();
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
