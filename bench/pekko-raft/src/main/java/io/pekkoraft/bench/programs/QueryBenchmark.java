package io.pekkoraft.bench.programs;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Compares queries by tag on the replicated journal (three processes; this one writes and reads)
 * and on pekko-persistence-jdbc, both with their defaults. The variables of {@code pg_virtualenv}
 * name an empty PostgreSQL database. Arguments: the number of events, and of latency samples.
 */
public final class QueryBenchmark {
  private static final int SEED_PORT = 17_601;
  private static final int WRITERS = 1000;
  private static final int EVENTS_PER_WRITE = 10;
  private static final int EVENT_BYTES = 128;
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);
  private static final Duration READ_LIMIT = Duration.ofSeconds(40);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final ActorSystem system;
  private final String readJournal;
  private final List<ActorRef> writers;

  private record Result(double medianMillis, double eventsPerSecond) {}

  private record Write(String tag, int events) {}

  /** Each event begins with the time of its write. */
  private static final class Writer extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return "Writer|" + getSelf().path().name();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              Write.class,
              write -> {
                persistAll(
                    Stream.generate(() -> event(write.tag())).limit(write.events()).toList(),
                    event -> {});
                defer(Done.done(), done -> getSender().tell(done, getSelf()));
              })
          .build();
    }

    private static Tagged event(String tag) {
      var bytes = new byte[EVENT_BYTES];
      ThreadLocalRandom.current().nextBytes(bytes);
      return new Tagged(ByteBuffer.wrap(bytes).putLong(System.nanoTime()).array(), Set.of(tag));
    }
  }

  /** Another node, which ends with its parent. */
  public static final class Node {
    private Node() {}

    public static void main(String[] args) throws IOException {
      startNode(Path.of(args[0]), Integer.parseInt(args[1]));
      System.in.read();
      Runtime.getRuntime().halt(0);
    }
  }

  private QueryBenchmark(ActorSystem system, String readJournal) {
    this.system = system;
    this.readJournal = readJournal;
    this.writers =
        Stream.generate(() ->
                system.actorOf(
                    Props.create(Writer.class, Writer::new), UUID.randomUUID().toString()))
            .limit(WRITERS)
            .toList();
  }

  public static void main(String[] args) throws Exception {
    var events = args.length > 0 ? Integer.parseInt(args[0]) : 1_000_000;
    var samples = args.length > 1 ? Integer.parseInt(args[1]) : 500;
    var jdbc = measureJdbc(events, samples);
    var raft = measureRaft(events, samples);
    System.out.printf(
        "Relative to JDBC: 1/%.0f of the median delay, and %.1f times the events per second%n",
        jdbc.medianMillis() / raft.medianMillis(), raft.eventsPerSecond() / jdbc.eventsPerSecond());
  }

  private static Result measureJdbc(int events, int samples) throws Exception {
    var url =
        "jdbc:postgresql://localhost:%s/%s?sslmode=disable&user=%s&password=%s"
            .formatted(
                Stream.of("PGPORT", "PGDATABASE", "PGUSER", "PGPASSWORD")
                    .map(System::getenv)
                    .toArray());
    var config =
        ConfigFactory.parseString(
            """
            pekko.persistence.journal.plugin = jdbc-journal
            jdbc-journal.slick { profile = "slick.jdbc.PostgresProfile$", db.url = "%s" }
            jdbc-read-journal.slick = ${jdbc-journal.slick}
            """
                .formatted(url));
    var system = ActorSystem.create("jdbc", ConfigFactory.load(config));
    try (var connection = DriverManager.getConnection(url);
        var sql = connection.createStatement()) {
      SchemaUtils.createIfNotExists(system).toCompletableFuture().join();
      var benchmark = new QueryBenchmark(system, "jdbc-read-journal");
      var delay = benchmark.delay(samples);
      // Writing is not measured, and takes minutes through the plugin.
      sql.execute(
          """
          INSERT INTO event_journal (persistence_id, sequence_number, writer, write_timestamp,
            adapter_manifest, event_ser_id, event_ser_manifest, event_payload)
          SELECT 'Bulk|' || md5((n %% %1$d)::text), n / %1$d + 1, md5(''), 1, '', 4, '',
            repeat('x', %2$d)::bytea FROM generate_series(0, %3$d - 1) n;
          INSERT INTO event_tag SELECT ordering, 'bulk' FROM event_journal WHERE write_timestamp = 1
          """
              .formatted(WRITERS, EVENT_BYTES, events));
      sql.execute("VACUUM ANALYZE");
      // The plugin must have seen the last event, or its catching up would be measured.
      try (var last = sql.executeQuery("SELECT max(ordering) - 1 FROM event_journal")) {
        last.next();
        benchmark
            .live("bulk", Offset.sequence(last.getLong(1)))
            .take(1)
            .run(system)
            .toCompletableFuture()
            .join();
      }
      var result = new Result(delay, benchmark.read());
      stop(system);
      sql.execute("DROP TABLE event_tag, event_journal"); // The server must be idle from now on.
      return result;
    } finally {
      stop(system);
    }
  }

  private static Result measureRaft(int events, int samples) throws Exception {
    var data = Files.createTempDirectory("query-benchmark");
    var system = startNode(data, SEED_PORT);
    var nodes = new ArrayList<Process>();
    try {
      while (nodes.size() < 2) {
        nodes.add(
            new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx1g",
                    "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                    "-cp",
                    System.getProperty("java.class.path"),
                    Node.class.getName(),
                    data.toString(),
                    "" + (SEED_PORT + 1 + nodes.size()))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start());
      }
      var benchmark = new QueryBenchmark(system, RaftReadJournal.Identifier());
      var delay = benchmark.delay(samples);
      benchmark.write(
          Source.range(1, events / EVENTS_PER_WRITE), new Write("bulk", EVENTS_PER_WRITE));
      return new Result(delay, benchmark.read());
    } finally {
      stop(system);
      nodes.forEach(node -> node.destroyForcibly().onExit().join());
      try (var files = Files.walk(data)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static ActorSystem startNode(Path data, int port) {
    var config =
        ConfigFactory.parseString(
            """
            include "pekko-raft"
            pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %d }
            pekko.cluster.seed-nodes = ["pekko://raft@127.0.0.1:%d", "pekko://raft@127.0.0.1:%d"]
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            pekko.coordinated-shutdown.run-by-jvm-shutdown-hook = off
            pekko-raft.data-dir = "%s"
            """
                .formatted(port, SEED_PORT, SEED_PORT + 1, data.resolve("" + port)));
    return ActorSystem.create("raft", ConfigFactory.load(config));
  }

  private static void stop(ActorSystem system) {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }

  private void write(Source<Integer, NotUsed> numbers, Write write) {
    numbers
        .mapAsyncUnordered(
            256, number -> Patterns.ask(writers.get(number % WRITERS), write, TIMEOUT))
        .run(system)
        .toCompletableFuture()
        .join();
  }

  private Source<EventEnvelope, NotUsed> live(String tag, Offset offset) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(EventsByTagQuery.class, readJournal)
        .eventsByTag(tag, offset);
  }

  /** The median time from the call of persist to the delivery, in milliseconds. */
  private double delay(int samples) {
    delays("warm-up", 20 * samples, Duration.ofMillis(1));
    var sorted = delays("live", samples, WRITE_INTERVAL);
    System.out.printf(
        "%s: from persist to delivery: median %.1f ms, 99th percentile %.1f ms%n",
        readJournal, sorted[samples / 2], sorted[samples * 99 / 100]);
    return sorted[samples / 2];
  }

  private double[] delays(String tag, int count, Duration interval) {
    var delays =
        live(tag, Offset.noOffset())
            .map(envelope ->
                System.nanoTime() - ByteBuffer.wrap((byte[]) envelope.event()).getLong())
            .take(count)
            .completionTimeout(TIMEOUT)
            .runWith(Sink.seq(), system);
    write(Source.range(1, count).throttle(1, interval), new Write(tag, 1));
    return delays.toCompletableFuture().join().stream()
        .mapToDouble(nanos -> nanos / 1e6)
        .sorted()
        .toArray();
  }

  /** Events per second, until the last event or {@link #READ_LIMIT}. */
  private double read() {
    var began = System.nanoTime();
    int count =
        PersistenceQuery.get(system)
            .getReadJournalFor(CurrentEventsByTagQuery.class, readJournal)
            .currentEventsByTag("bulk", Offset.noOffset())
            .takeWithin(READ_LIMIT)
            .runFold(0, (sum, event) -> sum + 1, system)
            .toCompletableFuture()
            .join();
    var seconds = (System.nanoTime() - began) / 1e9;
    System.out.printf("%s: read %d events by tag in %.1f s%n", readJournal, count, seconds);
    return count / seconds;
  }
}
