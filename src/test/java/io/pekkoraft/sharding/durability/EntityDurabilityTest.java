package io.pekkoraft.sharding.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.Futures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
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
 * -Ddurability.entities=1000000} or {@code -Ddurability.kills=50}.
 */
class EntityDurabilityTest {
  private static final int SAMPLE = 10_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path data;

  private final List<Integer> ports = Stream.generate(FreePorts::next).limit(4).toList();
  private final Map<Integer, LedgerProcess> nodes = new TreeMap<>();
  private final Random random = new Random();
  private final long began = System.nanoTime();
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

  private void measureRestarts(String store) throws Exception {
    for (var node = 0; node < 3; node++) {
      kill(node);
      var killed = System.nanoTime();
      start(List.of(node));
      report("restart, " + store + " store: " + (System.nanoTime() - killed) / 1_000_000 + " ms");
    }
  }

  private void start(List<Integer> numbers) throws Exception {
    for (var number : numbers) {
      nodes.put(
          number,
          new LedgerProcess(
              data.resolve("n" + number), ports.get(number), ports.subList(0, 3), jvmOptions));
    }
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
