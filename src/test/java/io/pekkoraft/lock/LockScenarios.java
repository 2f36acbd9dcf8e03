package io.pekkoraft.lock;

import static io.pekkoraft.lock.SimulatedLocks.TTL;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.lock.LockException.Reason;
import io.pekkoraft.lock.LockProtocol.Expire;
import io.pekkoraft.lock.LockProtocol.Release;
import io.pekkoraft.lock.SimulatedLocks.Client;
import io.pekkoraft.testkit.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Provides one short simulated scenario for each guarantee of the distributed locks. The scenarios
 * run on {@link SimulatedLocks}, with five peers and the shortest permitted time to live (TTL).
 */
public final class LockScenarios {
  private static final String LOCK = "printer";

  /** Enough for a commit and a notification, and far less than the time between renewals. */
  private static final Duration MOMENT = Duration.ofMillis(50);

  private final SimulatedLocks locks;
  private final Cluster cluster;
  private final PeerId leader;

  // The clients in the processes of three followers.
  private final Client a;
  private final Client b;
  private final Client c;

  private LockScenarios(SimulatedLocks locks) {
    locks.start(client -> {});
    this.locks = locks;
    this.cluster = locks.cluster();
    this.leader = cluster.awaitLeader();
    var followers = cluster.others(leader);
    this.a = locks.on(followers.get(0));
    this.b = locks.on(followers.get(1));
    this.c = locks.on(followers.get(2));
  }

  private static void run(long seed, Consumer<LockScenarios> scenario) {
    SimulatedLocks.run(
        simulation -> simulation.peers(5).seed(seed),
        locks -> scenario.accept(new LockScenarios(locks)));
  }

  private HeldLock hold(Client client) {
    return locks.await(client.acquire(LOCK));
  }

  private CompletableFuture<HeldLock> enqueue(Client client) {
    var before = contenders().size();
    var acquired = client.acquire(LOCK);
    cluster.await("the claim waits", () -> contenders().size() > before);
    cluster.runFor(MOMENT);
    return acquired;
  }

  private List<String> contenders() {
    return locks.await(c.call(it -> it.contenders(LOCK).toCompletableFuture()));
  }

  private Reason reasonOf(CompletableFuture<?> failing) {
    return ((LockException) locks.await(failing.handle((lock, failure) -> failure))).reason();
  }

  /** Waiters get the lock in their order, each a moment after its release. */
  public static void fairQueue(long seed) {
    run(seed, LockScenarios::fairQueue);
  }

  private void fairQueue() {
    var lock = hold(a);
    var holder = a;
    var waiters = List.of(b, c, b, a);
    var grants = new ArrayList<CompletableFuture<HeldLock>>();
    waiters.forEach(waiter -> grants.add(enqueue(waiter)));
    cluster.runFor(TTL.multipliedBy(3));
    var tried = locks.await(b.call(it -> it.tryAcquire(LOCK)));
    assertThat(tried).isEmpty();

    for (var i = 0; i < waiters.size(); i++) {
      assertThat(grants.subList(i, grants.size())).noneMatch(CompletableFuture::isDone);
      holder.release(lock);
      cluster.await("the next waiter has the lock", MOMENT, grants.get(i)::isDone);
      assertThat(lock.isHeld()).isFalse();
      assertThat(lock.lost().toCompletableFuture()).isNotDone();
      assertThat(grants.get(i).join().token()).isGreaterThan(lock.token());
      lock = grants.get(i).join();
      holder = waiters.get(i);
    }
  }

  /** A holder with a slow clock is cut off from a group with fast clocks. */
  public static void cutOffHolder(long seed) {
    run(seed, LockScenarios::cutOffHolder);
  }

  private void cutOffHolder() {
    var peer = a.process.peer();
    cluster.peers().forEach(id -> cluster.drift(id, id.equals(peer) ? 0.95 : 1.05));
    var lock = hold(a);
    var next = enqueue(b);

    cluster.isolate(peer);

    assertThat(locks.await(lock.lost().toCompletableFuture()).reason())
        .isEqualTo(Reason.NOT_RENEWED);
    cluster.heal();
    cluster.runFor(Duration.ofMillis(250));
    assertThat(next).as("the grant while the holder has time to stop").isNotDone();
    locks.await(next);
    locks.await(a.release(lock));
    assertThat(next.join().isHeld()).isTrue();
  }

  /** The reply to a renewal is slow, and then the holder is paused. */
  public static void pausedHolder(long seed) {
    run(seed, LockScenarios::pausedHolder);
  }

  private void pausedHolder() {
    var peer = a.process.peer();
    var lock = hold(a);
    var next = enqueue(b);
    cluster.network().slow(leader, peer, Duration.ofMillis(900));
    cluster.runFor(TTL);
    assertThat(lock.isHeld()).isTrue();

    cluster.pause(peer, TTL.multipliedBy(2));

    locks.await(next);
    assertThat(lock.isHeld()).isFalse();
    locks.await(lock.lost().toCompletableFuture());
    assertThat(lock.isHeld()).isFalse();
  }

  /** The leader is killed, paused or cut off, at any time between two renewals. */
  public static void elections(long seed) {
    for (var fault = 0; fault < 3; fault++) {
      var kind = fault;
      run(seed, scenario -> scenario.election(kind));
    }
  }

  private void election(int fault) {
    var lock = hold(a);
    var first = enqueue(b);
    var second = enqueue(c);
    cluster.runFor(Duration.ofMillis(cluster.random().nextInt(700)));

    switch (fault) {
      case 0 -> cluster.crash(leader);
      case 1 -> cluster.pause(leader, TTL.multipliedBy(2));
      default -> cluster.isolate(leader);
    }
    cluster.runFor(TTL.multipliedBy(3));

    assertThat(lock.isHeld()).isTrue();
    assertThat(cluster.applied(a.process.peer())).noneMatch(Expire.class::isInstance);
    a.release(lock);
    cluster.await("the first waiter is notified", MOMENT, first::isDone);
    assertThat(second).isNotDone();
  }

  /** A holder and the waiter behind it die together. */
  public static void deadClients(long seed) {
    run(seed, LockScenarios::deadClients);
  }

  private void deadClients() {
    hold(a);
    enqueue(b);
    var last = enqueue(c);

    cluster.crash(a.process.peer());
    cluster.crash(b.process.peer());

    cluster.await("one time to live removes both", TTL.plus(MOMENT), last::isDone);
    assertThat(last.join().isHeld()).isTrue();
  }

  /** A waiter is cut off while it is granted the lock: first briefly, then until that expires. */
  public static void missedGrant(long seed) {
    run(seed, LockScenarios::missedGrant);
  }

  private void missedGrant() {
    var lock = hold(a);
    var brief = enqueue(b);
    cluster.isolate(b.process.peer());
    locks.await(a.release(lock));
    cluster.runFor(Duration.ofMillis(300));
    cluster.heal();
    locks.await(brief);

    var late = enqueue(a);
    var other = enqueue(c);
    cluster.isolate(a.process.peer());
    b.release(brief.join());
    locks.await(other);
    cluster.heal();
    cluster.runFor(TTL);

    assertThat(late).as("the grant that has expired").isNotDone();
    c.release(other.join());
    assertThat(locks.await(late).isHeld()).isTrue();
  }

  /** A waiter hears of its grant, but its renewals have stopped reaching the group. */
  public static void unrenewedGrant(long seed) {
    run(seed, LockScenarios::unrenewedGrant);
  }

  private void unrenewedGrant() {
    var peer = b.process.peer();
    var lock = hold(a);
    var granted = enqueue(b);
    var next = enqueue(c);

    cluster.others(peer).forEach(other -> cluster.network().cut(peer, other));
    cluster.runFor(Duration.ofMillis(850));
    a.release(lock);

    var late = locks.await(granted);
    locks.await(next);
    assertThat(late.isHeld()).isFalse();
  }

  /** Jobs succeed, fail, throw and return null. */
  public static void finishedJobs(long seed) {
    run(seed, LockScenarios::finishedJobs);
  }

  private void finishedJobs() {
    var failure = new AssertionError("no address for this invoice");
    List<Function<HeldLock, CompletionStage<Object>>> jobs =
        List.of(
            lock -> CompletableFuture.completedFuture("sent"),
            lock -> CompletableFuture.failedFuture(failure),
            lock -> {
              throw failure;
            },
            lock -> null);
    var outcomes = new ArrayList<Object>();

    for (var job : jobs) {
      var result = a.call(it -> it.withLock(LOCK, job));
      outcomes.add(locks.await(result.handle((value, error) -> error == null ? value : error)));
      assertThat(contenders()).as("the claims after job %d", outcomes.size()).isEmpty();
    }

    assertThat(outcomes).startsWith("sent", failure, failure);
    assertThat(outcomes.get(3)).isInstanceOf(NullPointerException.class);
  }

  /** Callers of {@code withLock} give up before and after the start of their jobs. */
  public static void impatientCallers(long seed) {
    run(seed, LockScenarios::impatientCallers);
  }

  private void impatientCallers() {
    var work = new CompletableFuture<String>();
    var running = startJob(a, work);
    var started = new CompletableFuture<HeldLock>();
    var waiting = b.call(it -> it.withLock(LOCK, lock -> completedFuture(started.complete(lock))));
    cluster.runFor(MOMENT);
    var next = enqueue(c);

    a.process.run(() -> running.result().completeExceptionally(new TimeoutException()));
    b.process.run(() -> waiting.cancel(true));
    cluster.runFor(TTL.multipliedBy(2));

    assertThat(running.lock().isHeld()).isTrue();
    assertThat(contenders()).hasSize(2);
    a.process.run(() -> work.complete("sent"));
    cluster.await("the end of the job hands the lock over", MOMENT, next::isDone);
    assertThat(started).isNotDone();
  }

  /** The future of a job times out or is cancelled, while the work behind it may go on. */
  public static void abandonedJobs(long seed) {
    run(seed, LockScenarios::abandonedJobs);
  }

  private void abandonedJobs() {
    for (var cause : List.of(new TimeoutException(), new CancellationException())) {
      var work = new CompletableFuture<String>();
      var running = startJob(a, work.thenApply(String::trim));
      var next = enqueue(b);

      a.process.run(() -> work.completeExceptionally(cause));
      cluster.runFor(TTL.dividedBy(2));

      assertThat(next).as("the grant while the work has time to stop").isNotDone();
      assertThat(running.result()).isCompletedExceptionally();
      assertThat(lossOf(running.lock())).isEqualTo(Reason.ABANDONED);
      locks.await(b.release(locks.await(next)));
    }
  }

  /** Two clients close while their jobs run. The first job stops in time, the second does not. */
  public static void closingHolders(long seed) {
    run(seed, LockScenarios::closingHolders);
  }

  private void closingHolders() {
    var work = new CompletableFuture<String>();
    var stopping = startJob(a, work);
    var next = enqueue(b);
    var last = enqueue(c);

    var closed = a.call(it -> it.close().toCompletableFuture());
    assertThat(lossOf(stopping.lock())).isEqualTo(Reason.CLOSED);
    cluster.runFor(Duration.ofSeconds(1));
    assertThat(next).as("the grant while the job still runs").isNotDone();
    a.process.run(() -> work.complete("stopped"));
    cluster.await("the lock is handed over", MOMENT, () -> next.isDone() && closed.isDone());

    locks.await(b.call(it -> it.close().toCompletableFuture()));
    locks.await(last);
    assertThat(cluster.applied(leader)).filteredOn(Release.class::isInstance).hasSize(1);
  }

  /**
   * A client requests far more locks than its slow connection can carry. It holds one lock already,
   * and is granted a second one from the queue. Later it is cut off.
   */
  public static void flood(long seed, int requests) {
    run(seed, scenario -> scenario.flood(requests));
  }

  private void flood(int requests) {
    var peer = a.process.peer();
    var held = hold(a);
    var next = enqueue(b);
    var blocker = locks.await(c.acquire("scanner"));
    var queued = a.acquire("scanner");
    cluster.runFor(MOMENT);
    // With a constant latency, messages keep their order, as they do on a TCP connection.
    cluster.network().varyLatency(Duration.ofNanos(2));
    cluster.network().slow(peer, leader, Duration.ofMillis(250));

    var flood = new ArrayList<CompletableFuture<HeldLock>>();
    while (flood.size() < requests) {
      flood.add(a.call(it -> it.acquire("lock-" + flood.size())));
      if (flood.size() % 500 == 0) {
        cluster.runFor(Duration.ofNanos(1000)); // The simulator allows no long mailboxes.
      }
    }
    var tried = a.call(it -> it.tryAcquire("plotter"));
    c.release(blocker);
    var granted = locks.await(queued);
    cluster.runFor(TTL.multipliedBy(2));

    assertThat(flood.get(requests - 1)).as("the last request").isNotDone();
    assertThat(held.isHeld() && granted.isHeld()).as("the earlier locks are held").isTrue();
    assertThat(flood.stream().filter(CompletableFuture::isDone).map(CompletableFuture::join))
        .isNotEmpty()
        .allMatch(HeldLock::isHeld);
    Throwable rejection = locks.await(tried.handle((lock, failure) -> failure));
    assertThat(rejection).isInstanceOf(RaftException.Overloaded.class);

    cluster.isolate(peer);
    assertThat(lossOf(held)).isEqualTo(Reason.NOT_RENEWED);
    assertThat(next).as("the grant before the holder is told").isNotDone();
    locks.await(next);
    cluster.crash(peer);
  }

  private record RunningJob(HeldLock lock, CompletableFuture<String> result) {}

  private RunningJob startJob(Client client, CompletionStage<String> work) {
    var started = new CompletableFuture<HeldLock>();
    var result =
        client.call(it ->
            it.withLock(
                LOCK,
                lock -> {
                  client.check(lock);
                  started.complete(lock);
                  return work;
                }));
    return new RunningJob(locks.await(started), result);
  }

  private Reason lossOf(HeldLock lock) {
    return locks.await(lock.lost().toCompletableFuture()).reason();
  }

  /** Callers give up by a timeout, by a cancellation on a slow link, and by closing. */
  public static void withdrawals(long seed) {
    run(seed, LockScenarios::withdrawals);
  }

  private void withdrawals() {
    var lock = hold(a);
    assertThat(reasonOf(b.call(it -> it.acquire(LOCK, Duration.ofSeconds(1)))))
        .isEqualTo(Reason.TIMED_OUT);
    cluster.runFor(MOMENT);
    assertThat(contenders()).hasSize(1);
    locks.await(a.release(lock));

    cluster.network().slow(b.process.peer(), leader, Duration.ofMillis(200));
    var cancelled = b.acquire(LOCK);
    cluster.runFor(Duration.ofMillis(10));
    cluster.network().heal(b.process.peer(), leader);
    b.process.run(() -> cancelled.cancel(false));
    cluster.runFor(TTL.dividedBy(2));
    assertThat(contenders()).as("after an Acquire that its Release has overtaken").isEmpty();

    var held = hold(b);
    var waiting = enqueue(b);
    var closed = b.call(it -> it.close().toCompletableFuture());
    cluster.runFor(MOMENT);
    assertThat(reasonOf(waiting)).isEqualTo(Reason.CLOSED);
    assertThat(reasonOf(b.acquire(LOCK))).isEqualTo(Reason.CLOSED);
    assertThat(held.isHeld()).isFalse();
    assertThat(locks.await(held.lost().toCompletableFuture()).reason()).isEqualTo(Reason.CLOSED);
    assertThat(contenders()).as("the lock that still has to expire").hasSize(1);
    locks.await(closed);
    assertThat(reasonOf(b.acquire(LOCK))).isEqualTo(Reason.CLOSED);
    assertThat(cluster.applied(leader)).filteredOn(Release.class::isInstance).hasSize(4);
  }
}
