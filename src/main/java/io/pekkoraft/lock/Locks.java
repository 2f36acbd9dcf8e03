package io.pekkoraft.lock;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.RaftException;
import io.pekkoraft.StateMachine;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.LockException.Reason;
import io.pekkoraft.lock.LockProtocol.Claims;
import io.pekkoraft.lock.LockProtocol.GetClaims;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * A client of the locks that one Raft group keeps. One client serves a whole process. Thread-safe.
 *
 * <pre>{@code
 * var locks = Locks.start(system, ClusterRaft.get(system).init("locks", Locks::stateMachine));
 *
 * CompletionStage<Integer> sent = locks.withLock("invoices", lock -> sendInvoices(lock.token()));
 * }</pre>
 *
 * <p>A lock has at most one holder, and waiters get it in the order of their arrival at the group.
 * It is not reentrant: each call is a contender of its own. The name of a lock has from 1 to 255
 * characters; another one causes an {@link IllegalArgumentException}.
 *
 * <p>The client renews each lock and each place in a queue in the background. If it dies or is cut
 * off, the group removes them after the {@linkplain #withTimeToLive time to live}. Before that, the
 * holder has {@linkplain HeldLock#lost given up} by its own monotonic clock.
 *
 * <p>Futures are completed on {@code pekko-raft.client-dispatcher}. A callback that blocks there
 * delays other results, but never a renewal or the report of a {@linkplain HeldLock#lost loss}.
 *
 * <p>When Pekko's coordinated shutdown begins, the waiters leave their queues and fail with {@link
 * Reason#CLOSED}. Holders keep their locks while the application's services, shards and singletons
 * stop. In the phase {@code cluster-exiting-done}, the client is {@linkplain #close closed}.
 */
public final class Locks {
  private static final int MAX_NAME_LENGTH = 255;
  private static final Duration MAX_TIMEOUT = Duration.ofDays(30);
  private static final DispatcherSelector ACTORS =
      DispatcherSelector.fromConfig("pekko-raft.dispatcher");

  private final RaftGroup group;
  private final ActorRef<LockClient.Message> actor;
  private final OpenRequests open;
  private final Executor jobs;
  private final TimeToLive timeToLive;

  /** The requests without a result. A request that the stopped actor has not seen fails here. */
  private record OpenRequests(Set<Claimant.Request> requests, CompletableFuture<Done> stopped) {
    void add(Claimant.Request request) {
      requests.add(request);
      request.result().whenComplete((lock, failure) -> requests.remove(request));
      if (stopped.isDone()) {
        fail(request);
      }
    }

    void stop() {
      stopped.complete(Done.done());
      requests.forEach(OpenRequests::fail);
    }

    private static void fail(Claimant.Request request) {
      request.result().completeExceptionally(new LockException(Reason.CLOSED, request.lock()));
    }
  }

  private Locks(
      RaftGroup group,
      ActorRef<LockClient.Message> actor,
      OpenRequests open,
      Executor jobs,
      TimeToLive timeToLive) {
    this.group = group;
    this.actor = actor;
    this.open = open;
    this.jobs = jobs;
    this.timeToLive = timeToLive;
  }

  /** Creates the state machine that each peer of the locks' group runs. */
  public static StateMachine<?> stateMachine() {
    return new LockMachine();
  }

  /**
   * Starts a client whose locks have a time to live of 15 s. It runs until it is closed, or until
   * the actor system shuts down.
   *
   * @param group a group that runs {@link #stateMachine}, wherever its peers are
   */
  public static Locks start(ActorSystem<?> system, RaftGroup group) {
    requireNonNull(system, "system must not be null");
    requireNonNull(group, "group must not be null");
    // The simulator seeds this generator, but not that of UUID.randomUUID.
    var random = ThreadLocalRandom.current();
    var uuid = new UUID(random.nextLong(), random.nextLong());
    var config = system.settings().config();
    var callbacks = dispatcher(system, "pekko-raft.client-dispatcher");
    var holders = dispatcher(system, "pekko-raft.lock-holder-dispatcher");
    var clientTimeout = config.getDuration("pekko-raft.client.timeout");
    var open = new OpenRequests(ConcurrentHashMap.newKeySet(), new CompletableFuture<>());
    var actorStopped = new CompletableFuture<Done>();
    actorStopped.thenRunAsync(open::stop, callbacks);
    var actor =
        system.systemActorOf(
            LockClient.create(
                system.address().hostPort() + "/" + uuid,
                group,
                system.systemActorOf(RaftClient.create(group), "raft-locks-client-" + uuid, ACTORS),
                sender ->
                    new Claimant.Environment(
                        sender, group::nanoTime, callbacks, holders, clientTimeout),
                () -> actorStopped.complete(Done.done())),
            "raft-locks-" + uuid,
            ACTORS);
    joinShutdown(system, actor, actorStopped);
    var drift = config.getDouble("pekko-raft.reads.max-clock-drift");
    return new Locks(group, actor, open, holders, new TimeToLive(TimeToLive.DEFAULT, drift));
  }

  private static Executor dispatcher(ActorSystem<?> system, String id) {
    return system.dispatchers().lookup(DispatcherSelector.fromConfig(id));
  }

  /**
   * The client closes in the first phase after shards and singletons have stopped, because they may
   * hold locks or leases until then. The peers of a cluster serve until the following phase.
   */
  private static void joinShutdown(
      ActorSystem<?> system,
      ActorRef<LockClient.Message> actor,
      CompletableFuture<Done> actorStopped) {
    var shutdown = CoordinatedShutdown.get(system);
    var leaveQueues =
        shutdown.addCancellableTask(
            CoordinatedShutdown.PhaseBeforeServiceUnbind(),
            "leave-lock-queues",
            () -> {
              actor.tell(new LockClient.LeaveQueues());
              return CompletableFuture.completedFuture(Done.done());
            });
    var close =
        shutdown.addCancellableTask(
            CoordinatedShutdown.PhaseClusterExitingDone(),
            "close-locks",
            () -> {
              actor.tell(new LockClient.Close());
              // The actor has a timeout of its own, but that never expires under ManualTime.
              var limit = LockClient.CLOSE_TIMEOUT.plusSeconds(1).toMillis();
              return actorStopped
                  .copy()
                  .completeOnTimeout(Done.done(), limit, TimeUnit.MILLISECONDS);
            });
    actorStopped.thenRun(
        () -> {
          leaveQueues.cancel();
          close.cancel();
        });
  }

  /**
   * A copy of this client that acquires locks with another time to live. That is how long a dead
   * holder blocks its lock. A holder outlasts an election, a pause or a partition of up to 60 % of
   * it, with the default of {@code pekko-raft.reads.max-clock-drift}.
   *
   * @param timeToLive from 3 s to 2 minutes
   * @throws IllegalArgumentException if it is outside that range
   */
  public Locks withTimeToLive(Duration timeToLive) {
    var changed = new TimeToLive(timeToLive, this.timeToLive.maxClockDrift());
    return new Locks(group, actor, open, jobs, changed);
  }

  /**
   * Waits for a lock, runs a job while holding it, and releases it when the job has finished or
   * failed. The job is called on {@code pekko-raft.lock-holder-dispatcher}, and may block. It
   * should pass {@link HeldLock#token} on, and stop when {@link HeldLock#lost} completes.
   *
   * <p>A timeout or a cancellation does not stop a running job, so it does not release the lock:
   *
   * <ul>
   *   <li>If you cancel the returned future or let it time out, a job that has not started never
   *       starts. A running job keeps the lock until it has finished.
   *   <li>If the job's own future fails because of a {@code TimeoutException} or a {@code
   *       CancellationException}, the lock is {@linkplain Reason#ABANDONED lost}, and expires after
   *       its time to live.
   * </ul>
   *
   * @param job returns a future that completes when the work has stopped
   * @return the outcome of the job, after the release, even if the lock was lost meanwhile. If the
   *     job was not started, the future fails like that of {@link #acquire(String)}
   */
  public <T> CompletableFuture<T> withLock(
      String name, Function<HeldLock, ? extends CompletionStage<T>> job) {
    requireNonNull(job, "job must not be null");
    return LockedJob.run(acquire(name), job, jobs);
  }

  /**
   * Like {@link #withLock(String, Function)}, but fails with {@link Reason#TIMED_OUT} if the lock
   * is not granted within {@code maxWait}. The job itself may take longer.
   *
   * @param maxWait more than 0, and at most 30 days
   */
  public <T> CompletableFuture<T> withLock(
      String name, Duration maxWait, Function<HeldLock, ? extends CompletionStage<T>> job) {
    requireNonNull(job, "job must not be null");
    return LockedJob.run(acquire(name, maxWait), job, jobs);
  }

  /**
   * Waits for a lock without a limit, also while the group has no leader. The caller must release
   * the lock on every path, so prefer {@link #withLock(String, Function)}. To leave the queue,
   * cancel the returned future itself; cancelling a future that is derived from it has no effect.
   *
   * @return the lock. Fails with a {@link LockException} if the queue is full or the client is
   *     closed, or with a {@link RaftException} if the group refuses the request, for example
   *     because it has too many timers
   */
  public CompletableFuture<HeldLock> acquire(String name) {
    return claim(name, true, Optional.empty(), Optional::orElseThrow);
  }

  /**
   * Like {@link #acquire(String)}, but leaves the queue after {@code timeout}, and then fails with
   * {@link Reason#TIMED_OUT}.
   *
   * @param timeout more than 0, and at most 30 days
   */
  public CompletableFuture<HeldLock> acquire(String name, Duration timeout) {
    requireNonNull(timeout, "timeout must not be null");
    if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "The timeout must be more than 0 and at most 30 days, but was "
              + timeout
              + ". Use tryAcquire not to wait, and acquire(name) to wait without a limit.");
    }
    return claim(name, true, Optional.of(timeout), Optional::orElseThrow);
  }

  /**
   * Acquires a lock if it has neither a holder nor a waiter.
   *
   * @return the lock, or empty if it is not free. Fails with a {@link RaftException} if the group
   *     does not answer within {@code pekko-raft.client.timeout}; a grant that has taken place all
   *     the same is released
   */
  public CompletableFuture<Optional<HeldLock>> tryAcquire(String name) {
    return claim(name, false, Optional.empty(), Function.identity());
  }

  /**
   * Describes the holder of a lock and then its waiters, for an operator. Each text begins with the
   * address of the contender's actor system.
   */
  public CompletionStage<List<String>> contenders(String name) {
    return group.read(new GetClaims(requireName(name))).thenApply(Claims::ids);
  }

  /**
   * Closes this client and its copies. Waiters leave their queues and fail. Locks that are still
   * held are {@linkplain HeldLock#lost lost}. Such a lock goes to the next waiter if its {@link
   * #withLock} job finishes, or its holder releases it, within 3 s. Otherwise it expires.
   *
   * @return completes when the client has stopped
   */
  public CompletionStage<Done> close() {
    actor.tell(new LockClient.Close());
    return open.stopped().minimalCompletionStage();
  }

  private <T> CompletableFuture<T> claim(
      String name,
      boolean mayWait,
      Optional<Duration> timeout,
      Function<Optional<HeldLock>, T> toResult) {
    var outcome = new CompletableFuture<Optional<HeldLock>>();
    var request = new Claimant.Request(requireName(name), timeToLive, mayWait, timeout, outcome);
    var result = new CompletableFuture<T>();
    outcome.whenComplete(
        (lock, failure) -> {
          if (failure != null) {
            result.completeExceptionally(failure);
          } else if (!result.complete(toResult.apply(lock))) {
            lock.ifPresent(HeldLock::release); // The caller has just given up.
          }
        });
    result.whenComplete(
        (lock, failure) -> {
          if (!outcome.isDone()) {
            outcome.cancel(false);
          }
        });
    open.add(request);
    actor.tell(new LockClient.Claim(request));
    return result;
  }

  private static String requireName(String name) {
    requireNonNull(name, "name must not be null");
    if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "The name of a lock must have from 1 to "
              + MAX_NAME_LENGTH
              + " characters, but has "
              + name.length()
              + ".");
    }
    return name;
  }
}
