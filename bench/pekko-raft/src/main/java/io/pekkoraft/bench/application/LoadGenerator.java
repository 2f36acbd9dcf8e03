package io.pekkoraft.bench.application;

import io.pekkoraft.RaftException;
import io.pekkoraft.bench.application.Account.Balance;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorRef;

/** Sends one node's share of a load, once. */
final class LoadGenerator {
  /** The number of nodes that share the load. */
  private static final int NODES = Integer.getInteger("NODES");

  private static final int PAUSE_AFTER_FAILURE_MILLIS = 50;

  /** The way to the accounts. */
  interface Bank {
    CompletionStage<Balance> ask(String id, Function<ActorRef<Balance>, Account.Command> command);
  }

  /** The latencies of the successful commands. */
  final Histogram micros = new AtomicHistogram(TimeUnit.MINUTES.toMicros(10), 2);

  /** The successful commands that ended within the load's duration. */
  final LongAdder inTime = new LongAdder();

  /** The number of failures, by the name of their class. */
  final Map<String, Long> failures = new ConcurrentHashMap<>();

  /** The failures after which the command may have taken effect. */
  final LongAdder unknown = new LongAdder();

  /** The sum of the balances in all replies. */
  final LongAdder cents = new LongAdder();

  private final Bank bank;
  private final Load load;
  private final int node;
  private final AtomicInteger nextAccount;
  private final long startNanos = System.nanoTime();
  private volatile long endNanos;

  /**
   * @param node from 0
   */
  LoadGenerator(Bank bank, Load load, int node) {
    this.bank = bank;
    this.load = load;
    this.node = node;
    this.nextAccount = new AtomicInteger(node);
    this.endNanos = startNanos + TimeUnit.MILLISECONDS.toNanos(load.millis());
  }

  /** Returns when each command has its outcome. */
  void run() throws InterruptedException {
    if (load.perSecond() > 0) {
      sendAtRate(share(load.perSecond()));
    } else {
      var clients = share(load.inFlight());
      var finished = new CountDownLatch(clients);
      for (var i = 0; i < clients; i++) {
        sendNext(finished);
      }
      finished.await();
    }
  }

  /** Ends the load before its time. Any thread may call it. */
  void end() {
    endNanos = System.nanoTime();
  }

  /** For how long commands were sent. */
  long nanos() {
    return endNanos - startNanos;
  }

  private int share(int total) {
    return (total + NODES - 1 - node) / NODES;
  }

  /**
   * The gaps are random, because equal ones would let the nodes send at the same moments. They are
   * the same in each window, so that all systems get the same number of commands.
   */
  private void sendAtRate(long perSecond) throws InterruptedException {
    var finished = new Semaphore(0);
    var gaps = new SplittableRandom(node);
    var sent = 0;
    for (var next = startNanos; next - endNanos < 0; sent++) {
      var due = next;
      while (System.nanoTime() - due < 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      send(randomAccount())
          .whenComplete((balance, failure) -> {
            record(due, balance, failure);
            finished.release();
          });
      next += (long) (gaps.nextExponential() * 1e9 / perSecond);
    }
    finished.acquire(sent);
  }

  private void sendNext(CountDownLatch finished) {
    var began = System.nanoTime();
    var visitsEach = load.millis() == 0;
    var account = visitsEach ? nextAccount.getAndAdd(NODES) : randomAccount();
    if (visitsEach ? account >= load.accounts().count : began - endNanos > 0) {
      finished.countDown();
    } else {
      sendAndContinue(account, began, finished);
    }
  }

  private void sendAndContinue(int account, long began, CountDownLatch finished) {
    send(account)
        .whenComplete((balance, failure) -> {
          record(began, balance, failure);
          if (failure == null) {
            sendNext(finished);
          } else {
            CompletableFuture.delayedExecutor(
                    PAUSE_AFTER_FAILURE_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(
                    load.millis() == 0
                        ? () -> sendAndContinue(account, began, finished)
                        : () -> sendNext(finished));
          }
        });
  }

  private int randomAccount() {
    return ThreadLocalRandom.current().nextInt(load.accounts().count);
  }

  private CompletionStage<Balance> send(int account) {
    var id = load.accounts().id(account);
    if (load.kind() == Load.Kind.READ) {
      return bank.ask(id, Account.Get::new);
    }
    if (load.kind() == Load.Kind.FILL) {
      return bank.ask(id, replyTo -> new Account.Fill(load.kind().deposits(), replyTo));
    }
    var isTagged = load.kind() != Load.Kind.UNTAGGED_WRITE;
    var memo = load.kind() == Load.Kind.TIMED_WRITE ? Account.timedMemo() : Account.randomMemo();
    return bank.ask(id, replyTo -> new Account.Deposit(1, memo, isTagged, replyTo));
  }

  private void record(long beganNanos, Balance balance, Throwable failure) {
    if (failure == null) {
      micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beganNanos));
      inTime.add(System.nanoTime() - endNanos <= 0 ? 1 : 0);
      cents.add(balance.cents());
      return;
    }
    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
    failures.merge(cause.getClass().getSimpleName(), 1L, Long::sum);
    if (!(cause instanceof RaftException.Overloaded || cause instanceof RaftException.NotLeader)) {
      unknown.increment();
    }
  }
}
