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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * A client for distributed locks that are stored in one Raft group. One client is enough for a
 * whole process. This class is thread-safe.
 *
 * <pre>{@code
 * var locks = Locks.start(system, ClusterRaft.get(system).init("locks", Locks::stateMachine));
 *
 * CompletionStage<Integer> sent = locks.withLock("invoices", lock -> sendInvoices(lock.token()));
 * }</pre>
 *
 * A lock has at most one holder, and is granted to waiters in the order in which their requests
 * reached the group. Locks are not reentrant: each call competes for the lock separately. The name
 * of a lock must have 1 to 255 characters, or the method throws an {@link
 * IllegalArgumentException}.
 *
 * <p>The client renews each held lock and each waiting request in the background. If the client
 * crashes or cannot reach the group, the group removes its locks and requests after the {@linkplain
 * #withTimeToLive time to live}. A holder measures this time on its own monotonic clock, and
 * normally treats its lock as {@linkplain HeldLock#lost lost} before the group removes it.
 *
 * <p>Futures are normally completed on {@code pekko-raft.client-dispatcher}. A callback that blocks
 * on this dispatcher delays other results, but never a renewal or the report of a {@linkplain
 * HeldLock#lost lost lock}.
 *
 * <p>When Pekko's coordinated shutdown starts, waiting requests are withdrawn and fail with {@link
 * Reason#CLOSED}. Holders keep their locks while the application's services, shards and singletons
 * stop. The client is {@linkplain #close closed} in the phase {@code cluster-exiting-done}.
 */
public final class Locks {
  private static final int MAX_NAME_LENGTH = 255;
  private static final Duration MAX_TIMEOUT = Duration.ofDays(30);
  private static final DispatcherSelector ACTORS =
      DispatcherSelector.fromConfig("pekko-raft.dispatcher");

  private final LockGroup group;
  private final ActorRef<LockClient.Message> actor;
  private final OpenRequests open;
  private final Executor jobs;
  private final TimeToLive timeToLive;

  /**
   * Tracks the requests that have no result yet, and fails them when the {@link LockClient} actor
   * stops. Without this, a request that the actor did not receive before it stopped would never
   * complete.
   */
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
      LockGroup group,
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

  /**
   * Creates the state machine that stores the locks. Each peer (member) of the Raft group that is
   * passed to {@link #start} must run this state machine.
   */
  public static StateMachine<?> stateMachine() {
    return new LockMachine();
  }

  /**
   * Starts a client whose locks have a time to live of 15 seconds. The client runs until it is
   * closed, or until the actor system shuts down.
   *
   * @param group a Raft group that runs {@link #stateMachine}. Its peers may run on any nodes
   */
  public static Locks start(ActorSystem<?> system, RaftGroup group) {
    return start(system, LockGroup.of(requireNonNull(group, "group must not be null")));
  }

  /**
   * Starts a client like {@link #start(ActorSystem, RaftGroup)}, which reaches the group through a
   * {@link RaftClient}, for example one that only {@linkplain RaftClient#connect connects outward}.
   * Close the locks before you close {@code client}.
   */
  public static Locks start(ActorSystem<?> system, RaftClient client) {
    return start(system, LockGroup.of(requireNonNull(client, "client must not be null")));
  }

  private static Locks start(ActorSystem<?> system, LockGroup group) {
    requireNonNull(system, "system must not be null");
    var config = system.settings().config();
    var ids = new ClaimIds(system.address().hostPort(), ClaimIds.randomFor(config));
    var uuid = ids.client();
    var callbacks = dispatcher(system, "pekko-raft.client-dispatcher");
    var holders = dispatcher(system, "pekko-raft.lock-holder-dispatcher");
    var clientTimeout = config.getDuration("pekko-raft.client.timeout");
    var open = new OpenRequests(ConcurrentHashMap.newKeySet(), new CompletableFuture<>());
    var actorStopped = new CompletableFuture<Done>();
    actorStopped.thenRunAsync(open::stop, callbacks);
    var actor =
        system.systemActorOf(
            LockClient.create(
                ids,
                group,
                system.systemActorOf(group.client(), "raft-locks-client-" + uuid, ACTORS),
                sender ->
                    new Claimant.Environment(
                        sender, group.clock(), callbacks, holders, clientTimeout),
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
   * Registers the client's tasks with Pekko's coordinated shutdown. The client closes in the first
   * phase after shards and singletons have stopped, because they may hold locks or Pekko leases
   * ({@link RaftLease}) until then. The Raft peers on a cluster node normally keep serving until
   * the following phase, so locks can still be released.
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
              // Apply a timeout in real time, because in a test with Pekko's ManualTime the actor's
              // own timeout would never expire.
              var limit = LockClient.CLOSE_TIMEOUT.plusSeconds(1).toMillis();
              return actorStopped
                  .copy()
                  .completeOnTimeout(Done.done(), limit, TimeUnit.MILLISECONDS);
            });
    actorStopped.thenRun(() -> {
      leaveQueues.cancel();
      close.cancel();
    });
  }

  /**
   * Returns a copy of this client that acquires locks with a different time to live. The time to
   * live determines how long a crashed holder blocks its lock.
   *
   * <p>With the default value of {@code pekko-raft.reads.max-clock-drift}, a holder renews its lock
   * after about 20% of the time to live, and gives it up after about 80% if no renewal is
   * confirmed. The holder therefore normally keeps its lock through an election, a pause or a
   * network partition that lasts up to 60% of the time to live.
   *
   * @param timeToLive the time to live, from 3 seconds to 2 minutes
   * @throws IllegalArgumentException if {@code timeToLive} is outside that range
   */
  public Locks withTimeToLive(Duration timeToLive) {
    var changed = new TimeToLive(timeToLive, this.timeToLive.maxClockDrift());
    return new Locks(group, actor, open, jobs, changed);
  }

  /**
   * Waits for a lock, runs a job while holding it, and releases the lock when the job has finished
   * or failed. The job is called on {@code pekko-raft.lock-holder-dispatcher}, and may block. The
   * job should pass {@link HeldLock#token} to the resource that it writes to, and stop when {@link
   * HeldLock#lost} completes.
   *
   * <p>A timeout or a cancellation does not stop a running job, and therefore does not release the
   * lock:
   *
   * <ul>
   *   <li>If you cancel the future that this method returns, or let it time out, a job that has not
   *       started never starts. A running job keeps the lock until it has finished.
   *   <li>If the future that {@code job} returns fails because of a {@code TimeoutException} or a
   *       {@code CancellationException}, the work may still be running. The lock is then reported
   *       as {@linkplain Reason#ABANDONED lost}, and expires after its time to live, which gives
   *       the work time to stop.
   * </ul>
   *
   * @param job a function that starts the work, and returns a future that completes when the work
   *     has stopped
   * @return a future that completes with the outcome of the job after the lock has been released or
   *     left to expire, even if the lock was lost while the job ran. If the lock is not acquired,
   *     the future fails as described for {@link #acquire(String)}. If the lock is lost before the
   *     job starts, the future fails with a {@link LockException}
   */
  public <T> CompletableFuture<T> withLock(
      String name, Function<HeldLock, ? extends CompletionStage<T>> job) {
    requireNonNull(job, "job must not be null");
    return LockedJob.run(acquire(name), job, jobs);
  }

  /**
   * Runs a job under a lock like {@link #withLock(String, Function)}, but fails with {@link
   * Reason#TIMED_OUT} if the lock is not granted within {@code maxWait}. The job itself may take
   * longer.
   *
   * @param maxWait the maximum time to wait for the lock, which must be positive and at most 30
   *     days
   */
  public <T> CompletableFuture<T> withLock(
      String name, Duration maxWait, Function<HeldLock, ? extends CompletionStage<T>> job) {
    requireNonNull(job, "job must not be null");
    return LockedJob.run(acquire(name, maxWait), job, jobs);
  }

  /**
   * Acquires a lock, waiting for it without a time limit, even while the Raft group has no leader.
   * The caller must release the lock on every code path, so prefer {@link #withLock(String,
   * Function)}. To stop waiting, cancel the returned future itself. Canceling a future that is
   * derived from it has no effect.
   *
   * @return a future with the lock. It may fail with a {@link LockException}, for example if the
   *     lock's queue is full or the client is closed. It fails with a {@link RaftException} if the
   *     group rejects the request with an error that the client does not retry, for example because
   *     the group has too many timers (the state machine starts one replicated timer for each
   *     holder and each waiter, to remove it after its time to live)
   */
  public CompletableFuture<HeldLock> acquire(String name) {
    return claim(name, true, Optional.empty(), Optional::orElseThrow);
  }

  /**
   * Acquires a lock like {@link #acquire(String)}, but stops waiting after {@code timeout} and then
   * fails with {@link Reason#TIMED_OUT}.
   *
   * @param timeout the maximum time to wait for the lock, which must be positive and at most 30
   *     days
   */
  public CompletableFuture<HeldLock> acquire(String name, Duration timeout) {
    requireNonNull(timeout, "timeout must not be null");
    if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "The timeout must be more than 0 and at most 30 days, but was "
              + timeout
              + ". Use tryAcquire to return without waiting, and acquire(name) to wait without a"
              + " limit.");
    }
    return claim(name, true, Optional.of(timeout), Optional::orElseThrow);
  }

  /**
   * Acquires a lock if it is free, without joining its queue. A lock is not free while it has a
   * holder or a waiter, and normally not for a while after the Raft group was restored.
   *
   * @return a future with the lock, or with an empty value if the lock is not free. It fails with a
   *     {@link RaftException} if the Raft group does not answer in time, normally within {@code
   *     pekko-raft.client.timeout}. If the group granted the lock despite such a failure, the
   *     client releases it or, if that fails too, lets it expire
   */
  public CompletableFuture<Optional<HeldLock>> tryAcquire(String name) {
    return claim(name, false, Optional.empty(), Function.identity());
  }

  /**
   * Returns descriptions of a lock's holder and waiters, in queue order, for display to an
   * operator. Each description starts with the address of the actor system that requested the lock.
   */
  public CompletionStage<List<String>> contenders(String name) {
    return group.claims().apply(new GetClaims(requireName(name))).thenApply(Claims::names);
  }

  /**
   * Closes this client and all copies that were made with {@link #withTimeToLive}. Waiting requests
   * are withdrawn and fail. Locks that are still held are reported as {@linkplain HeldLock#lost
   * lost}. Such a lock normally passes to the next waiter if its {@link #withLock} job finishes, or
   * its holder releases it, within 3 seconds. Otherwise the lock expires after its time to live.
   *
   * @return a stage that completes when the client has stopped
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
    outcome.whenComplete((lock, failure) -> {
      if (failure != null) {
        result.completeExceptionally(failure);
      } else if (!result.complete(toResult.apply(lock))) {
        lock.ifPresent(HeldLock::release); // The caller has just given up, so release the lock.
      }
    });
    result.whenComplete((lock, failure) -> {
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
