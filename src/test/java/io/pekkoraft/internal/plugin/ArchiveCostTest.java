package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.Bytes;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loads two clusters in one JVM in turn, one of them with an archive in a directory. {@code
 * -Darchive.windows=16} writes {@code target/archive-cost.txt}.
 */
@EnabledIfSystemProperty(named = "archive.windows", matches = "\\d+")
class ArchiveCostTest {
  private static final int WRITERS = 192;
  private static final int WARM_UP = 8;

  /** A window with the archive lasts until a round that began after this time has ended. */
  private static final Duration WINDOW = Duration.ofSeconds(4);

  @Test
  @DisplayName("the cost of the archive is measured")
  void measure(@TempDir Path directory) throws Exception {
    try (var one = new PersistenceSystems(directory.resolve("off"));
        var other = new PersistenceSystems(directory.resolve("on"))) {
      var clusters = List.of(start(one, "off"), start(other, directory.resolve("archive")));
      var report = new StringBuilder();
      for (var window = -WARM_UP; window < Integer.getInteger("archive.windows"); window++) {
        var which = (window + WARM_UP + 1) / 2 % 2; // This order cancels a steady drift.
        var before = cpu();
        var began = System.nanoTime();
        var writes = load(clusters.get(which));
        report.append(
            String.format(
                Locale.ROOT,
                "%3d %-3s %6d writes/s %5d us of CPU/write%n",
                window,
                which == 0 ? "off" : "on",
                writes * 1_000_000_000 / (System.nanoTime() - began),
                cpu().minus(before).toNanos() / 1000 / writes));
        Files.writeString(Path.of("target/archive-cost.txt"), report);
      }
      report.append(
          "Beside one that writes, a group is awake for "
              + percentAwake(clusters.get(1).get(0))
              + " % of the time.\n");
      Files.writeString(Path.of("target/archive-cost.txt"), report);
    }
  }

  /** Samples the idle groups for two rounds. */
  private static long percentAwake(ActorSystem<?> system) throws Exception {
    var node = Node.get(system);
    var groups = node.groups();
    var isOver = new AtomicBoolean();
    var writer = write(node.client(), TestEvents.idInGroup("Writer", 0, groups.size()), 1, isOver);
    var begin = Instant.now().plusSeconds(2);
    var samples = new IntSummaryStatistics();
    awaitUntil(() -> Instant.now().isAfter(begin));
    awaitUntil(
        () -> {
          var admin = groups.get(ThreadLocalRandom.current().nextInt(1, groups.size())).admin();
          samples.accept(
              await(admin.status(admin.peers().first())).orElseThrow().quiescent() ? 0 : 100);
          return Instant.now().isAfter(begin.plusSeconds(10));
        });
    isOver.set(true);
    await(writer);
    return Math.round(samples.getAverage());
  }

  private static Duration cpu() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  private static List<ActorSystem<Void>> start(PersistenceSystems systems, Object location)
      throws Exception {
    var settings = "pekko-raft { client.timeout = 60s, archive.location = \"" + location + "\" }";
    var nodes =
        Stream.of("n1", "n2", "n3")
            .map(name -> systems.startNode(name, "store", settings))
            .toList();
    for (var node : nodes) {
      await(Node.get(node).ready());
    }
    return nodes;
  }

  /** Returns the number of writes. */
  private static long load(List<ActorSystem<Void>> nodes) throws Exception {
    var end = Instant.now().plus(WINDOW);
    var isOver = new AtomicBoolean();
    var writers =
        IntStream.range(0, WRITERS)
            .mapToObj(
                i ->
                    write(
                        Node.get(nodes.get(i % 3)).client(),
                        "Writer|" + UUID.randomUUID(),
                        1,
                        isOver))
            .toList();
    awaitUntil(
        () ->
            Instant.now().isAfter(end)
                && nodes.stream()
                    .map(node -> RaftStore.get(node).backups().archive())
                    .anyMatch(
                        it -> it.isEmpty() || it.get().newest().filter(end::isBefore).isPresent()));
    isOver.set(true);
    var writes = 0L;
    for (var writer : writers) {
      writes += await(writer);
    }
    return writes;
  }

  /** Without persistent actors, whose work would make the archive's share look smaller. */
  private static CompletionStage<Long> write(
      EventClient client, String id, long number, AtomicBoolean isOver) {
    var text = Long.toString(ThreadLocalRandom.current().nextLong()).repeat(5);
    var event =
        new EventRecord(
            number,
            0,
            id,
            new Payload(20, "", Bytes.wrap(text.getBytes(UTF_8))),
            "",
            Optional.empty(),
            Set.of());
    return client
        .ask(new Append(id, Append.ANY, List.of(event)), Notebook.TIMEOUT)
        .thenCompose(
            done ->
                isOver.get()
                    ? CompletableFuture.completedStage(number)
                    : write(client, id, number + 1, isOver));
  }
}
