package io.pekkoraft.sharding.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Futures;
import io.pekkoraft.Postgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Long runs of entities in real processes, started on request: {@code
 * -Ddurability.entities=1000000} or {@code -Ddurability.kills=50}. With Pekko Cluster Sharding on
 * the replicated journal: {@code -Ddurability.projection-kills=30} or {@code
 * -Ddurability.recoveries=10000}.
 */
@FullTier
class EntityDurabilityTest {
  private static final int SAMPLE = 10_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path data;

  private final List<Integer> ports = Stream.generate(FreePorts::next).limit(4).toList();
  private final Map<Integer, LedgerProcess> nodes = new TreeMap<>();
  private final Random random = new Random();
  private final long began = System.nanoTime();
  private Class<?> application = LedgerNode.class;
  private List<String> jvmOptions = List.of();
  private volatile List<LedgerProcess> serving = List.of();
  private volatile boolean isLoaded;

  @AfterEach
  void killNodes() {
    isLoaded = false;
    nodes.values().forEach(LedgerProcess::kill);
  }

  @Test
  @EnabledIfSystemProperty(named = "durability.entities", matches = "\\d+")
  @DisplayName("nodes hold many times their heap in events, and a fourth node joins under load")
  void holdsMoreThanTheHeap() throws Exception {
    int entities = Integer.getInteger("durability.entities");
    var client = new LedgerClient(this::anyNode, entities, 3_000);
    start(List.of(0, 1, 2));
    measureRestarts("empty");

    for (var fifth = 1; fifth <= 5; fifth++) {
      var end = entities * fifth / 5;
      client.writeAll(IntStream.range(entities * (fifth - 1) / 5, end));
      client.verify(random.ints(SAMPLE, 0, end));
      report(end + " entities: " + client.outcomes());
    }

    var load = startLoad(() -> client.write(random.nextInt(entities)));
    start(List.of(3));
    var deadline = System.nanoTime() + Duration.ofMinutes(20).toNanos();
    for (var placement = ""; !placement.equals("yes"); ) {
      assertThat(deadline - System.nanoTime()).as("time to balance: %s", placement).isPositive();
      client.verify(random.ints(SAMPLE, 0, entities));
      nodes.values().forEach(LedgerProcess::requireRunning);
      placement = Futures.await(anyNode().ask("balanced 4"));
      report(client.outcomes() + "; balanced: " + placement);
    }
    stop(load);
    client.verify(random.ints(SAMPLE, 0, entities));
    for (var node : nodes.values()) {
      report(node.peakMemory());
    }

    measureRestarts("full");
    client.verify(random.ints(SAMPLE, 0, entities));
    report("end: " + client.outcomes());
  }

  @Test
  @EnabledIfSystemProperty(named = "durability.kills", matches = "\\d+")
  @DisplayName("kills of one, two or all nodes under load lose and double no write")
  void survivesKills() throws Exception {
    jvmOptions = List.of("-XX:TieredStopAtLevel=1"); // The processes live only for seconds.
    var active = 1_000;
    var writesPerLedger = 50;
    var client = new LedgerClient(this::anyNode, 1_000_000, 300);
    var sent = new AtomicInteger();
    start(List.of(0, 1, 2));
    var load =
        startLoad(
            () -> {
              var number = sent.getAndIncrement();
              client.write(number / (active * writesPerLedger) * active + number % active);
            });

    for (int round = 0, kills = 0; kills < Integer.getInteger("durability.kills"); round++) {
      var enough = client.acknowledged() + 1_000 + random.nextInt(4_000);
      Futures.awaitUntil(() -> client.acknowledged() >= enough);
      var order = new ArrayList<>(nodes.keySet());
      Collections.shuffle(order, random);
      var victims = order.subList(0, 1 + round % 3);
      victims.forEach(this::kill);
      start(victims);
      kills += victims.size();
      report(kills + " kills: " + client.outcomes());
    }
    stop(load);

    // After a restart of all nodes, each state comes from the stored events.
    List.of(0, 1, 2).forEach(this::kill);
    start(List.of(0, 1, 2));
    client.verify(IntStream.range(0, sent.get() / writesPerLedger + active));
    report("end: " + client.outcomes());
  }

  @Test
  @EnabledIfSystemProperty(named = "durability.projection-kills", matches = "\\d+")
  @DisplayName(
      "with a kill every 20 s, a projection's table equals the stored events, which have each"
          + " acknowledged write once")
  void projectionSurvivesKills() throws Exception {

    try (var postgres = Postgres.start()) {
      postgres.execute(
          "CREATE TABLE ledgers (id text PRIMARY KEY, writes bigint, events int, bytes bigint)");
      application = PlainLedgerNode.class;
      jvmOptions =
          List.of(
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              "-Dledgers.database=" + postgres.url());
      start(List.of(0, 1, 2));
      Futures.await(anyNode().ask("create-tables " + postgres.url()));
      var active = 200;
      var writesPerLedger = 50;
      var client = new LedgerClient(this::anyNode, 1_000_000, 100);
      client.writeAll(IntStream.range(0, active));
      var sent = new AtomicInteger();
      var load =
          startLoad(
              () -> {
                // An unlimited load would leave a restarting node too little of two cores.
                new CompletableFuture<>().completeOnTimeout(null, 10, TimeUnit.MILLISECONDS).join();
                var number = sent.getAndIncrement();
                client.write(number / (active * writesPerLedger) * active + number % active);
              });

      var loadBegan = System.nanoTime();
      for (var kills = 1; kills <= Integer.getInteger("durability.projection-kills"); kills++) {
        var due = loadBegan + Duration.ofSeconds(20L * kills).toNanos();
        Futures.awaitUntil(() -> System.nanoTime() - due >= 0);
        assertThat(Duration.ofNanos(System.nanoTime() - due))
            .as("the delay of kill %d behind its schedule", kills)
            .isLessThan(Duration.ofSeconds(20));
        var victim = random.nextInt(3);
        kill(victim);
        report(
            kills
                + " kills: "
                + client.outcomes()
                + " "
                + postgres.pairs("SELECT 'projected', sum(events) FROM ledgers"));
        start(List.of(victim));
      }
      stop(load);

      var ledgers = sent.get() / writesPerLedger + active;
      client.verify(IntStream.range(0, ledgers));
      var stored = new TreeMap<String, String>();
      for (var ledger = 0; ledger < ledgers; ledger++) {
        stored.put("Ledger|" + ledger, client.verifyStored(ledger));
      }
      stored.values().removeIf("state 0 0 0"::equals);
      var query = "SELECT id, concat_ws(' ', 'state', writes, events, bytes) FROM ledgers";
      Futures.awaitValue(() -> differences(stored, postgres.pairs(query)), List::isEmpty);
      report("the table equals the events of " + stored.size() + " entities: " + client.outcomes());
    }
  }

  private static List<String> differences(Map<String, String> stored, Map<String, String> table) {
    return Stream.concat(stored.keySet().stream(), table.keySet().stream())
        .filter(id -> !Objects.equals(stored.get(id), table.get(id)))
        .limit(10)
        .map(id -> id + ": stored " + stored.get(id) + ", in the table " + table.get(id))
        .toList();
  }

  @Test
  @EnabledIfSystemProperty(named = "durability.recoveries", matches = "\\d+")
  @DisplayName(
      "after a cold start, persistent actors that all recover at once answer their first command")
  void coldStart() throws Exception {

    int entities = Integer.getInteger("durability.recoveries");
    application = PlainLedgerNode.class;
    jvmOptions = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dledgers.timeout=180");
    start(List.of(0, 1, 2));
    new LedgerClient(this::anyNode, entities, 100).writeAll(IntStream.range(0, entities));
    List.of(0, 1, 2).forEach(this::kill);
    report("all nodes are killed");

    launch(List.of(0, 1, 2));
    var replies =
        IntStream.range(0, entities)
            .mapToObj(ledger -> nodes.get(ledger % 3).ask("get " + ledger))
            .toList();

    assertThat(
            replies.stream()
                .collect(Collectors.groupingBy(CompletableFuture::join, Collectors.counting())))
        .isEqualTo(Map.of("state 1 1 100", (long) entities));
    report(entities + " entities have recovered");
  }

  private void measureRestarts(String store) throws Exception {
    for (var node = 0; node < 3; node++) {
      kill(node);
      var killed = System.nanoTime();
      start(List.of(node));
      report("restart, " + store + " store: " + (System.nanoTime() - killed) / 1_000_000 + " ms");
    }
  }

  private void launch(List<Integer> numbers) throws Exception {
    for (var number : numbers) {
      nodes.put(
          number,
          new LedgerProcess(
              application,
              data.resolve("n" + number),
              ports.get(number),
              ports.subList(0, 3),
              jvmOptions));
    }
  }

  private void start(List<Integer> numbers) throws Exception {
    launch(numbers);
    for (var number : numbers) {
      nodes.get(number).awaitReady();
    }
    serving = List.copyOf(nodes.values());
  }

  private void kill(int number) {
    nodes.get(number).requireRunning();
    nodes.remove(number).kill();
    if (!nodes.isEmpty()) {
      serving = List.copyOf(nodes.values());
    }
  }

  private LedgerProcess anyNode() {
    var candidates = serving;
    return candidates.get(random.nextInt(candidates.size()));
  }

  private CompletableFuture<Void> startLoad(Runnable request) {
    isLoaded = true;
    return CompletableFuture.runAsync(
        () -> {
          while (isLoaded) {
            request.run();
          }
        },
        task -> new Thread(task, "load").start());
  }

  private void stop(CompletableFuture<Void> load) throws Exception {
    isLoaded = false;
    Futures.await(load);
  }

  private void report(String progress) {
    System.out.printf("%4d s  %s%n", (System.nanoTime() - began) / 1_000_000_000, progress);
  }
}
