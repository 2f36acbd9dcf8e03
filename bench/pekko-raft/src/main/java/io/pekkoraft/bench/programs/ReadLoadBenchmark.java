package io.pekkoraft.bench.programs;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Measures what readers cost one node with default settings. The argument {@code recoveries} times
 * writes while 10 000 actors recover; a further argument {@code postgres} does so in turns with
 * pekko-persistence-jdbc on the database of {@code pg_virtualenv}. The argument {@code idle}
 * measures the processor time of 1 000 idle queries.
 */
public final class ReadLoadBenchmark {
  private static final int ACTORS = 10_000;
  private static final int EVENTS = 10;
  private static final int WRITERS = 16;
  private static final int QUERIES = 1000;
  private static final int ROUNDS = 3;
  private static final long WRITE_INTERVAL_MILLIS = 50;
  private static final long WINDOW_MILLIS = 6000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final ActorSystem system;
  private final List<ActorRef<Add>> writers;

  public record Added(String item, int quantity) implements CborSerializable {}

  private record Add(int events, boolean stops, ActorRef<Integer> replyTo) {}

  /** Counts its events. */
  private static final class Cart extends EventSourcedBehavior<Add, Added, Integer> {
    Cart(int id) {
      super(PersistenceId.of("Cart", "" + id));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Add, Added, Integer> commandHandler() {
      return (before, add) -> {
        var effect =
            Effect().persist(Collections.nCopies(add.events(), new Added("x".repeat(50), 1)));
        return (add.stops() ? effect.thenStop() : effect).thenReply(add.replyTo(), count -> count);
      };
    }

    @Override
    public EventHandler<Integer, Added> eventHandler() {
      return (count, event) -> count + 1;
    }
  }

  private ReadLoadBenchmark(ActorSystem system, int actors) {
    this.system = system;
    this.writers = IntStream.rangeClosed(1, WRITERS).mapToObj(i -> spawn(-7919 * i)).toList();
    writers.forEach(writer -> add(writer, 1, false).join());
    visit(actors, 64, EVENTS).join();
  }

  public static void main(String[] args) throws Exception {
    var mode = String.join(" ", args);
    if (!List.of("recoveries", "recoveries postgres", "idle").contains(mode)) {
      throw new IllegalArgumentException(
          "The arguments must be `recoveries`, `recoveries postgres` or `idle`.");
    }
    var data = Files.createTempDirectory("read-load");
    var raft =
        start(
            "journal",
            "include \"pekko-raft-persistence\"\npekko-raft.data-dir = \"" + data + "\"");
    try {
      if (mode.equals("idle")) {
        new ReadLoadBenchmark(raft, 200).idleQueries();
      } else if (mode.equals("recoveries")) {
        var journal = new ReadLoadBenchmark(raft, ACTORS);
        for (var round = 0; round < ROUNDS; round++) {
          journal.recoveries();
        }
      } else {
        compareRecoveries(new ReadLoadBenchmark(raft, ACTORS));
      }
    } finally {
      stop(raft);
      try (var files = Files.walk(data)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static void compareRecoveries(ReadLoadBenchmark journal) throws InterruptedException {
    var jdbc =
        start(
            "postgres",
            """
            pekko.persistence { journal.plugin = jdbc-journal, snapshot-store.plugin = jdbc-snapshot-store }
            jdbc-journal.use-shared-db = slick
            jdbc-snapshot-store.use-shared-db = slick
            pekko-persistence-jdbc.shared-databases.slick {
              profile = "slick.jdbc.PostgresProfile$"
              db.url = "jdbc:postgresql://localhost:"${PGPORT}/${PGDATABASE}"?sslmode=disable&reWriteBatchedInserts=true"
              db { user = ${PGUSER}, password = ${PGPASSWORD} }
              db { numThreads = 8, maxConnections = 8, minConnections = 8 }
            }
            """);
    try {
      SchemaUtils.createIfNotExists(jdbc).toCompletableFuture().join();
      var postgres = new ReadLoadBenchmark(jdbc, ACTORS);
      for (var round = 0; round < ROUNDS; round++) {
        journal.recoveries();
        postgres.recoveries();
      }
    } finally {
      stop(jdbc);
    }
  }

  private static ActorSystem start(String name, String settings) {
    return ActorSystem.create(name, ConfigFactory.load(ConfigFactory.parseString(settings)));
  }

  private static void stop(ActorSystem system) {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }

  private ActorRef<Add> spawn(int id) {
    return Adapter.spawnAnonymous(system, new Cart(id));
  }

  private CompletableFuture<Integer> add(ActorRef<Add> cart, int events, boolean stops) {
    return AskPattern.<Add, Integer>ask(
            cart,
            replyTo -> new Add(events, stops, replyTo),
            TIMEOUT,
            Adapter.toTyped(system).scheduler())
        .toCompletableFuture();
  }

  /** Starts each actor, adds events, and stops it. */
  private CompletableFuture<Done> visit(int actors, int atOnce, int events) {
    return Source.range(1, actors)
        .mapAsyncUnordered(atOnce, id -> add(spawn(id), events, true))
        .runForeach(
            count -> {
              if (count != EVENTS) {
                throw new IllegalStateException("An actor has " + count + " events.");
              }
            },
            system)
        .toCompletableFuture();
  }

  /** A write begins whether or not the one before it has ended. */
  private void recoveries() throws InterruptedException {
    var began = System.nanoTime();
    var recovered = visit(ACTORS, ACTORS, 0).thenApply(done -> millisSince(began));
    var writes = new ArrayList<CompletableFuture<Double>>();
    do {
      var sent = System.nanoTime();
      writes.add(
          add(writers.get(writes.size() % WRITERS), 1, false)
              .thenApply(count -> millisSince(sent)));
      Thread.sleep(WRITE_INTERVAL_MILLIS);
    } while (!recovered.isDone());
    var sorted = writes.stream().mapToDouble(CompletableFuture::join).sorted().toArray();
    System.out.printf(
        "%s: recovered in %.1f s; %d writes: median %.1f ms, slowest %.0f ms%n",
        system.name(),
        recovered.join() / 1000,
        sorted.length,
        sorted[sorted.length / 2],
        sorted[sorted.length - 1]);
  }

  private void idleQueries() throws InterruptedException {
    System.out.printf("without queries: %.1f %% of a core%n", percentOfCore());
    var journal =
        PersistenceQuery.get(system)
            .getReadJournalFor(EventsByTagQuery.class, "pekko-raft.persistence.query");
    var queries =
        IntStream.range(0, QUERIES)
            .mapToObj(tag ->
                journal
                    .eventsByTag("idle" + tag, Offset.noOffset())
                    .run(system)
                    .toCompletableFuture())
            .toList();
    System.out.printf("while the queries start: %.1f %% of a core%n", percentOfCore());
    for (var round = 0; round < ROUNDS; round++) {
      System.out.printf("with idle queries: %.1f %% of a core%n", percentOfCore());
    }
    if (queries.stream().anyMatch(CompletableFuture::isDone)) {
      throw new IllegalStateException("A query has ended.");
    }
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }

  private static double percentOfCore() throws InterruptedException {
    var before = processorMillis();
    Thread.sleep(WINDOW_MILLIS);
    return 100.0 * (processorMillis() - before) / WINDOW_MILLIS;
  }

  private static long processorMillis() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis();
  }
}
