package stacks.check;

import com.fasterxml.jackson.databind.cfg.PackageVersion;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.netty.channel.Channel;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.Version;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.RecipientRef;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.scaladsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import stacks.check.Counter.Raise;

/** Three nodes in one JVM write, lose their oldest member, restart, recover, query and project. */
public final class Scenario {
  private static final int ENTITIES = 12;
  private static final int RAFT_PORT_OFFSET = 50;
  private static final int HTTP_PORT_OFFSET = 60;
  private static final boolean HAS_HTTP =
      Scenario.class.getResource("/org/apache/pekko/http/javadsl/server/Route.class") != null;
  private static final EntityTypeKey<Raise> SHARDED = EntityTypeKey.create(Raise.class, "Sharded");

  /** As in the guide. Not for nodes that crash here, because Pekko gives that the same reason. */
  private static final String EXIT_WHEN_DOWNED =
      """
      pekko.coordinated-shutdown.reason-overrides {
        "org.apache.pekko.actor.CoordinatedShutdown$ClusterDowningReason$" { exit-jvm = on, exit-code = 6 }
      }
      """;

  private final Function<Config, ActorSystem<?>> launcher;
  private final List<Integer> ports =
      ThreadLocalRandom.current()
          .ints(100, 300)
          .map(n -> n * 100)
          .distinct()
          .filter(
              port ->
                  isFree(port)
                      && isFree(port + RAFT_PORT_OFFSET)
                      && isFree(port + HTTP_PORT_OFFSET))
          .limit(3)
          .boxed()
          .toList();

  private Scenario(Function<Config, ActorSystem<?>> launcher) {
    this.launcher = launcher;
  }

  /**
   * The launcher gets the settings of one node, loads the others in its own way, and starts an
   * actor system with the name {@code application}. At the end, a downed node must end the process.
   */
  public static void runAndExit(Function<Config, ActorSystem<?>> launcher) {
    try {
      var cluster = Cluster.get(new Scenario(launcher).run());
      System.out.printf(
          "passed with Pekko %s, Jackson %s, Netty %s, JDK %s%n",
          Version.current(),
          PackageVersion.VERSION,
          Channel.class.getPackage().getImplementationVersion(),
          Runtime.version().feature());
      cluster.down(cluster.selfAddress());
      await(new CompletableFuture<>());
    } catch (Throwable e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private ActorSystem<?> run() throws IOException, ReflectiveOperationException {
    var nodes = startAll("");
    nodes.forEach(node -> raiseAll(node, 1, 1));
    await(states(nodes.get(0)).upsertObject("State|1", 1, "kept", ""));
    overtakeStalledWrite(nodes.get(1));
    Counts.startProjection(nodes.get(2), SHARDED.name());
    Counts.awaitRows(nodes.get(1), ENTITIES, new Counts.Row(1));

    awaitLeaseRenewals(nodes.get(0));
    crash(nodes.subList(0, 1));
    raiseAll(nodes.get(1), 2, 2);
    crash(nodes);

    var restarted = startAll(EXIT_WHEN_DOWNED).get(0);
    raiseAll(restarted, 0, 2);
    Counts.startProjection(restarted, SHARDED.name());
    query(restarted);
    Counts.awaitRows(restarted, ENTITIES, new Counts.Row(3));
    var refusal = await(states(restarted).deleteObject("State|1", 7).handle((done, e) -> e));
    expect("a wrong revision is refused", true, refusal.getCause() instanceof Exception);
    expect(
        "the durable state",
        Optional.of("kept"),
        await(states(restarted).getObject("State|1")).value());
    if (HAS_HTTP) {
      for (var path : List.of("/console", "/raft/cluster", "/health/alive")) {
        URI.create("http://127.0.0.1:" + (ports.get(0) + HTTP_PORT_OFFSET) + path)
            .toURL()
            .openStream()
            .close();
      }
    }
    return restarted;
  }

  private List<ActorSystem<?>> startAll(String settings) {
    var seeds =
        ports.stream().map(port -> "\"pekko://application@127.0.0.1:" + port + "\"").toList();
    var nodes = new ArrayList<ActorSystem<?>>();
    for (var port : ports) {
      var own =
          ConfigFactory.parseString(
              """
              pekko.remote.artery.canonical.port = %1$s
              pekko.cluster.seed-nodes = %2$s
              pekko-raft { data-dir = "%4$s/%1$s", http.port = %3$s }
              """
                  .formatted(
                      port,
                      seeds,
                      HAS_HTTP ? port + HTTP_PORT_OFFSET : "off",
                      System.getProperty("data")));
      var node = launcher.apply(own.withFallback(ConfigFactory.parseString(settings)));
      ClusterSharding.get(node)
          .init(Entity.of(SHARDED, entity -> new Counter(SHARDED.name(), entity.getEntityId())));
      nodes.add(node);
    }
    return nodes;
  }

  /**
   * Waits until the node has renewed its member lease twice, so that the other nodes know that it
   * holds a lease. An earlier crash is left to Pekko's failure detector, which is turned off here.
   */
  private static void awaitLeaseRenewals(ActorSystem<?> node) {
    var downing = DowningExtension.get(node);
    var last = new AtomicReference<>(Optional.<Duration>empty());
    var renewals = new AtomicInteger();
    await(
        Patterns.retry(
            () -> {
              var remaining = downing.remainingLease();
              var before = last.getAndSet(remaining);
              if (before.isPresent() && remaining.orElseThrow().compareTo(before.get()) > 0) {
                renewals.incrementAndGet();
              }
              return renewals.get() < 2
                  ? CompletableFuture.failedStage(new IllegalStateException("No renewals yet."))
                  : CompletableFuture.completedStage(true);
            },
            3000,
            Duration.ofMillis(20),
            node));
  }

  private static void crash(List<ActorSystem<?>> nodes) {
    nodes.forEach(ActorSystem::terminate);
    nodes.forEach(node -> await(node.getWhenTerminated()));
  }

  private static void raiseAll(ActorSystem<?> node, int to, int expected) {
    var counts = new ArrayList<CompletionStage<Integer>>();
    for (var i = 0; i < ENTITIES; i++) {
      counts.add(raise(node, ClusterSharding.get(node).entityRefFor(SHARDED, "e" + i), to));
    }
    counts.forEach(count -> expect("a sharded entity", expected, await(count)));
  }

  /** Cluster Sharding loses commands while shards move. */
  private static CompletionStage<Integer> raise(
      ActorSystem<?> node, RecipientRef<Raise> entity, int to) {
    return Patterns.retry(
        () ->
            AskPattern.<Raise, Integer>ask(
                entity, replyTo -> new Raise(to, replyTo), Duration.ofSeconds(1), node.scheduler()),
        90,
        node.executionContext());
  }

  /** By itself, Pekko before 1.2 would hold the second reply until the first write ends. */
  private static void overtakeStalledWrite(ActorSystem<?> node) {
    var slow = node.systemActorOf(new Counter("Local", "slow"), "slow", Props.empty());
    var fast = node.systemActorOf(new Counter("Local", "fast"), "fast", Props.empty());
    var stalled = raise(node, slow, Counter.STALLING);
    await(Counter.STALLED);
    expect("the later write", 1, await(raise(node, fast, 1)));
    Counter.RESUMED.complete(null);
    expect("the stalled write", Counter.STALLING, await(stalled));
  }

  private static void query(ActorSystem<?> node) {
    var queries = PersistenceQuery.get(node);
    var java = queries.getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    CurrentEventsByTagQuery scala = queries.readJournalFor(RaftReadJournal.Identifier());
    var name = SHARDED.name();
    var start = Offset.noOffset();
    var events = all(node, java.currentEventsByTag(name, start));
    expect("events by tag", 2 * ENTITIES, events.size());
    expect(
        "the same in Scala",
        events.size(),
        all(node, scala.currentEventsByTag(name, start).asJava()).size());
    expect(
        "events by slices",
        events.size(),
        all(node, java.currentEventsBySlices(name, 0, 1023, start)).size());

    var live =
        java.eventsByTag(name, events.get(events.size() - 1).offset()).runWith(Sink.head(), node);
    raiseAll(node, 3, 3);
    expect("the next event", new Counter.Raised(2, 3), await(live).event());
  }

  private static <T> List<T> all(ActorSystem<?> node, Source<T, ?> query) {
    return await(query.runWith(Sink.seq(), node));
  }

  @SuppressWarnings("unchecked")
  private static DurableStateUpdateStore<String> states(ActorSystem<?> node) {
    return DurableStateStoreRegistry.get(node)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, "pekko-raft.persistence.state");
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage
        .toCompletableFuture()
        .thenApply(value -> value)
        .orTimeout(90, TimeUnit.SECONDS)
        .join();
  }

  static void expect(String what, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new AssertionError(what + ": expected " + expected + ", but was " + actual);
    }
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
