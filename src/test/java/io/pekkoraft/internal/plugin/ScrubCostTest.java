package io.pekkoraft.internal.plugin;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Effect;
import io.pekkoraft.internal.eventstore.replica.CopyThrottle;
import io.pekkoraft.internal.eventstore.scrub.Scrub;
import io.pekkoraft.internal.eventstore.scrub.ScrubStatus;
import io.pekkoraft.internal.node.Node;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the writes of three nodes in one JVM, in windows with and without a scrub at its default
 * rate on each node. {@code -Dscrub.windows=48} takes two and a half minutes, and writes the result
 * to {@code target/scrub-cost.txt}.
 */
@EnabledIfSystemProperty(named = "scrub.windows", matches = "\\d+")
class ScrubCostTest {
  private static final int WRITERS = 96;
  private static final Duration WINDOW = Duration.ofSeconds(2);

  private final AtomicLong writes = new AtomicLong();
  private volatile CompletableFuture<Void> mayScrub = new CompletableFuture<>();

  @Test
  @DisplayName("the cost of the scrub is measured")
  void measure(@TempDir Path directory) throws Exception {
    int windows = Integer.getInteger("scrub.windows");
    try (var systems = new PersistenceSystems(directory)) {
      var nodes =
          Stream.of("n1", "n2", "n3")
              .map(
                  name ->
                      systems.startNode(
                          name, "store", "pekko-raft.event-store.scrub.interval = off"))
              .toList();
      for (var node : nodes) {
        await(Node.get(node).ready());
        startScrub(node);
      }
      for (var i = 0; i < WRITERS; i++) {
        var id = PersistenceId.of("Writer", Integer.toString(i));
        nodes
            .get(i % nodes.size())
            .systemActorOf(
                Behaviors.<String>setup(context -> new Writer(id, context.getSelf())),
                "writer-" + i,
                Props.empty())
            .tell("x".repeat(100));
      }
      for (var warmUp = 0; warmUp < windows / 3; warmUp++) {
        window(true);
      }
      var cpuBefore = scrubCpuNanos();
      var bytesBefore = ScrubStatus.get(nodes.get(0)).bytes();
      var without = 0L;
      var with = 0L;
      var ratios = new ArrayList<Double>();
      for (var i = 0; i < windows / 4; i++) { // This order cancels a steady drift.
        var off = window(false);
        var on = window(true) + window(true);
        off += window(false);
        without += off;
        with += on;
        ratios.add(Math.round(100.0 * on / off) / 100.0);
      }
      var seconds = 2.0 * ratios.size() * WINDOW.toSeconds();
      Files.writeString(
          Path.of("target/scrub-cost.txt"),
          String.format(
              Locale.ROOT,
              "writes/s: %.0f without, %.0f with; ratios %s%neach node: %.1f MiB/s, %.1f ms of"
                  + " CPU/s in the scrub's threads%n",
              without / seconds,
              with / seconds,
              ratios,
              (ScrubStatus.get(nodes.get(0)).bytes() - bytesBefore) / seconds / (1 << 20),
              (scrubCpuNanos() - cpuBefore) / 1e6 / seconds / nodes.size()));
      assertThat(nodes).allMatch(node -> ScrubStatus.get(node).findings() == 0);
    }
  }

  private long window(boolean isScrubbing) throws InterruptedException {
    if (isScrubbing) {
      mayScrub.complete(null);
    } else if (mayScrub.isDone()) {
      mayScrub = new CompletableFuture<>();
    }
    var before = writes.get();
    TimeUnit.MILLISECONDS.sleep(WINDOW.toMillis());
    return writes.get() - before;
  }

  private void startScrub(ActorSystem<?> node) {
    var throttle =
        new CopyThrottle(Scrub.Settings.of(node).rate(), System::nanoTime, LockSupport::parkNanos);
    var thread =
        new Thread(
            () -> {
              while (true) {
                Node.get(node)
                    .scrub()
                    .orElseThrow()
                    .runPass(throttle.andThen(size -> mayScrub.join()));
              }
            },
            "measured-scrub");
    thread.setDaemon(true);
    thread.start();
  }

  private static long scrubCpuNanos() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().endsWith("-scrub"))
        .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId()))
        .sum();
  }

  /** Persists its command again and again. */
  private final class Writer extends EventSourcedBehavior<String, String, String> {
    private final ActorRef<String> self;

    Writer(PersistenceId id, ActorRef<String> self) {
      super(id);
      this.self = self;
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String, String, String> commandHandler() {
      return (state, text) ->
          Effect()
              .persist(text)
              .thenRun(
                  () -> {
                    writes.incrementAndGet();
                    self.tell(text);
                  });
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return (state, event) -> state;
    }
  }
}
