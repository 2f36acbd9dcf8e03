package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.testkit.Ledger.Ref;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A workload that simulates the life cycle of an application with projections. Entities write and
 * delete events, a {@link LedgerDeployment} runs the projections of those events, and {@link
 * LedgerReads} reads the results as users and operators would.
 */
final class LedgerLoad {
  static final Duration ERASE_WITHIN = Duration.ofSeconds(30);

  private static final int ENTITIES = 16;

  final Hosts hosts;
  final LedgerHistory history;
  final PublisherOracle publisher;
  final LedgerOracle oracle;
  final LedgerDeployment deployment;
  final LedgerReads reads;
  final List<String> ids;

  private final SplittableRandom random;
  private final Payload payload;
  private final Set<Ref> bad = new HashSet<>();
  private int writers;
  private int badEventsToWrite;
  private boolean isStopped;

  private LedgerLoad(Hosts hosts) {
    var codec = new PayloadCodec(hosts.host(1).process().system());
    this.hosts = hosts;
    this.random = hosts.random();
    this.payload = codec.encodeAsync("posting").join();
    this.ids =
        Stream.generate(() -> Ledger.TYPE + "|" + Integer.toHexString(random.nextInt()))
            .limit(ENTITIES)
            .toList();
    this.history = new LedgerHistory(hosts);
    this.publisher = new PublisherOracle(hosts, history);
    this.oracle = new LedgerOracle(hosts, history, publisher, codec, this::isBad);
    this.deployment = new LedgerDeployment(this);
    this.reads = new LedgerReads(this);
  }

  /** Runs a scenario on three hosts, on which two instances of each projection have registered. */
  static Hosts run(long seed, int groups, Consumer<LedgerLoad> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          hosts.configure(
              "pekko-raft.event-store.erase-within = " + ERASE_WITHIN.toMillis() + "ms");
          hosts.settle();
          var load = new LedgerLoad(hosts);
          load.deployment.start(2);
          scenario.accept(load);
          load.finish();
        });
  }

  /** Writes, deletes and reads until the scenario ends. */
  void keepBusy() {
    repeat(Duration.ofMillis(400), this::write);
    repeat(Duration.ofMillis(700), this::deleteOldEvents);
    repeat(Duration.ofSeconds(4), this::deleteEntity);
    repeat(Duration.ofMillis(300), reads::any);
  }

  /**
   * @param interval the mean time between two actions
   */
  void repeat(Duration interval, Runnable action) {
    if (!isStopped) {
      if (!hosts.running().isEmpty()) {
        action.run();
      }
      hosts.later(hosts.upTo(interval.multipliedBy(2)), () -> repeat(interval, action));
    }
  }

  Host anyHost() {
    return hosts.anyOf(hosts.running().isEmpty() ? hosts.all() : hosts.running());
  }

  // Events.

  /** The view's handler will always fail with some of the next events. */
  void writeBadEvents(int count) {
    badEventsToWrite += count;
  }

  boolean isBad(Ref event) {
    return bad.contains(event);
  }

  /** Tries to append a few events to some entity. The result is the last of them. */
  CompletableFuture<Ref> write() {
    var id = hosts.anyOf(ids);
    var host = anyHost();
    return host.ask(new Describe(id))
        .thenCompose(summary -> append(host, id, summary.highestSequenceNr()));
  }

  private CompletableFuture<Ref> append(Host host, String id, long highest) {
    var refs =
        LongStream.rangeClosed(highest + 1, highest + random.nextInt(1, 4))
            .mapToObj(number -> new Ref(id, number))
            .toList();
    if (badEventsToWrite > 0 && history.all().noneMatch(it -> refs.contains(it.ref))) {
      badEventsToWrite--;
      bad.add(hosts.anyOf(refs));
    }
    var writer = "writer " + ++writers;
    var events =
        refs.stream()
            .map(it ->
                new EventRecord(
                    it.number(), 0, writer, payload, "", Optional.empty(), Set.of(Ledger.TAG)))
            .toList();
    return host.ask(new Append(id, highest, events))
        .thenApply(done -> {
          refs.forEach(history::acknowledged);
          return refs.get(refs.size() - 1);
        });
  }

  /** Like retention, which often deletes events that no projection has got yet. */
  void deleteOldEvents() {
    write()
        .thenAccept(last -> {
          var through = new Ref(last.id(), last.number() - random.nextInt(3));
          history.deletionSent(through);
          anyHost()
              .ask(new DeleteEvents(through.id(), Math.max(0, through.number())))
              .thenRun(() -> deleted(through));
        });
  }

  /** Like an erasure: a last event, and then the deletion of its entity. */
  void deleteEntity() {
    write()
        .thenAccept(last -> {
          history.deletionSent(last);
          anyHost().ask(new DeleteEntity(last.id(), last.number())).thenRun(() -> deleted(last));
        });
  }

  private void deleted(Ref through) {
    history.deleted(through);
    reads.events(through.id());
  }

  // Faults.

  void inject(Fault fault, Host victim, Duration duration) {
    reads.expectFaults();
    if (fault == Fault.CLOCK_JUMP) {
      history.mayEndWaitsFor(Duration.ofDays(1));
    } else if (fault == Fault.NEARLY_FULL_DISK || fault == Fault.FULL_DISK) {
      history.mayEndWaitsFor(duration.plus(Host.REQUEST_TIMEOUT));
    }
    hosts.faults().inject(fault, victim, duration);
  }

  // The end.

  void awaitCaughtUp() {
    await("the view has all its events", Duration.ofMinutes(1), oracle::hasCaughtUp);
    await("the publisher has all its events", Duration.ofMinutes(1), publisher::hasCaughtUp);
  }

  void awaitRemovals(Duration timeout) {
    await(
        "each deleted event is removed",
        timeout,
        () -> history.all().allMatch(it -> it.deletedAt == null || it.isRemoved));
  }

  /** Unlike {@link Hosts#await}, it does not go through all events after each message. */
  private void await(String goal, Duration timeout, BooleanSupplier isReached) {
    var deadline = hosts.time().plus(timeout);
    while (!isReached.getAsBoolean()) {
      assertThat(hosts.time()).as("the time by which %s", goal).isLessThan(deadline);
      hosts.runFor(Duration.ofMillis(100));
    }
  }

  void stop() {
    isStopped = true;
  }

  private void finish() {
    stop();
    hosts.settle();
    hosts.runFor(Host.REQUEST_TIMEOUT); // No write is under way afterwards.
    hosts.repeat(
        "the rebuild has ended",
        () -> {
          if (oracle.hasRebuildThatMayHaveMissed()) {
            deployment.cancelRebuild();
          }
        },
        () -> !oracle.isRebuilding());
    awaitCaughtUp();
    awaitRemovals(history.longestWait().plusSeconds(5));
    await("the rows of other generations are gone", history.longestWait(), oracle::hasOnlyLiveRows);
    reads.finish();
  }
}
