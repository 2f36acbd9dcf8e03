package io.pekkoraft.model;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Marker;
import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * The client threads that write to entities through all nodes while a {@link Step} of the model
 * test runs. Each entity is assigned to one thread, so no two threads write to the same entity.
 */
final class Clients implements AutoCloseable {
  private static final int THREADS = 3;
  private static final int PAUSE_MILLIS = 200;
  private static final int LARGE_BYTES = 100_000;

  private final Nodes nodes;
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS);
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  Clients(Nodes nodes, Model model, SplittableRandom random) {
    this.nodes = nodes;
    var all = model.histories();
    for (var thread = 0; thread < THREADS; thread++) {
      var own =
          IntStream.iterate(thread, i -> i < all.size(), i -> i + THREADS)
              .mapToObj(all::get)
              .toList();
      var ownRandom = random.split();
      threads.scheduleWithFixedDelay(
          () -> writeAny(own, ownRandom), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void writeAny(List<History> own, SplittableRandom random) {
    try {
      write(nodes, own.get(random.nextInt(own.size())), random);
      acknowledged.incrementAndGet();
    } catch (Exception | AssertionError e) {
      failure.compareAndSet(null, e);
      threads.shutdown();
    }
  }

  /**
   * Recovers an entity and writes to it. After a failure it does so on another node, with other
   * events, until a write is acknowledged. That decides the outcome of all earlier ones.
   */
  static void write(Nodes nodes, History history, SplittableRandom random) throws Exception {
    nodes.ask(node -> {
      try (var entity = new RunningEntity(node, history.entity())) {
        history.observe(entity.read());
        for (var writes = random.nextInt(1, 4); writes > 0; writes--) {
          var events = events(history, random);
          var expected = history.begin(events);
          assertThat(entity.write(events)).isEqualTo(expected);
          history.observe(expected);
        }
        // This reply waits for a snapshot, after which retention begins.
        return entity.read();
      }
    });
  }

  /** Events keep their entity's secret until it is deleted. A durable state also replaces it. */
  private static List<Event> events(History history, SplittableRandom random) {
    var type = history.entity().type();
    var isNewSecret = !history.exists() || type == Type.PROFILE && random.nextInt(10) == 0;
    var secret = isNewSecret ? Marker.random().text() : history.current().state().secret();
    var events = new ArrayList<Event>();
    for (var count = random.nextInt(1, 4); count > 0; count--) {
      var tags =
          Entity.TAGS.stream().filter(tag -> type == Type.LEDGER && random.nextBoolean()).toList();
      var padding = random.nextInt(200) == 0 ? secret.repeat(LARGE_BYTES / secret.length()) : "";
      events.add(new Event(random.nextLong(), secret, tags, padding, ""));
    }
    return events;
  }

  /** Waits until a write that began after this call is acknowledged. */
  void awaitProgress() throws Exception {
    var before = acknowledged.get();
    awaitUntil(() -> acknowledged.get() > before + THREADS || failure.get() != null);
    requireNoFailure();
  }

  /** Lets the writes under way end, so that the model is exact. */
  void finish() throws Exception {
    threads.shutdown();
    awaitUntil(threads::isTerminated);
  }

  private void requireNoFailure() {
    if (failure.get() != null) {
      throw new AssertionError("A client has failed: " + failure.get(), failure.get());
    }
  }

  @Override
  public void close() {
    try {
      requireNoFailure();
    } finally {
      threads.shutdownNow();
    }
  }
}
