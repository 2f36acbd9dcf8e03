package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static io.pekkoraft.NumberedView.EMAIL;
import static io.pekkoraft.NumberedView.VIEW;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.NumberedView;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the heap usage of a view does not grow with its number of rows, by filling, streaming
 * and rebuilding a view in a separate JVM. That JVM's heap limit bounds the peak usage, and
 * measurements of the live heap reveal memory that is retained for each row. Use {@code
 * -Dview.rows=1000000} for the long run.
 */
@FullTier
class LargeViewTest {
  private static final int FEW_ROWS = 1000;
  private static final int ROWS = Integer.getInteger("view.rows", 30_000);
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  /** For pages and buffers that a thousand rows do not fill. */
  private static final long TOLERANCE_KIB = 3 << 10;

  @TempDir Path directory;

  @Test
  @DisplayName("a large view needs no more heap than one of a thousand rows")
  void heap() throws Exception {
    var log = directory.resolve("log");
    var process =
        ChildJvm.process(
                "-Xmx64m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:MarkSweepDeadRatio=0", // A collection must leave no garbage.
                "-Dview.rows=" + ROWS,
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      process.waitFor(PATIENCE.toMinutes(), TimeUnit.MINUTES);
    } finally {
      process.destroyForcibly().waitFor();
    }
    assertThat(process.exitValue()).as("%s", Files.readString(log)).isZero();
    System.out.print(Files.readString(log));
  }

  static final class Application {
    private final ActorSystem<?> system;
    private final ViewReader<String> reader;
    private final AtomicInteger sourceSize = new AtomicInteger(FEW_ROWS);

    private Application(ActorSystem<?> system) {
      this.system = system;
      this.reader = ViewReader.of(system, VIEW);
      NumberedView.fill(system, sourceSize::get);
    }

    public static void main(String[] arguments) throws Exception {
      try (var systems = new PersistenceSystems(Path.of(arguments[0]))) {
        var application = new Application(systems.start("data", "pekko-raft.client.timeout = 60s"));
        var small = application.measure(FEW_ROWS);
        application.rebuildWith(ROWS);
        var large = application.measure(ROWS);
        large.forEach(
            (step, kib) -> assertThat(kib).as(step).isLessThan(small.get(step) + TOLERANCE_KIB));
      }
    }

    private Map<String, Long> measure(int rows) throws Exception {
      var heap = new LinkedHashMap<String, Long>();
      awaitValue(PATIENCE, () -> await(reader.get(Integer.toString(rows))), Optional::isPresent);
      heap.put("filled", liveKib());
      heap.put("streaming by key", liveKibWhileStreaming(VIEW.byKey(), rows));
      heap.put("streaming by index", liveKibWhileStreaming(VIEW.by(EMAIL).descending(), rows));

      rebuildWith(0);
      RaftStore.get(system).erase().toCompletableFuture().join(); // It waits for the last key.
      assertThat(await(reader.get("1"))).isEmpty();
      heap.put("cleared", liveKib());
      System.out.println("Live heap with " + rows + " rows, in KiB: " + heap);
      return heap;
    }

    private void rebuildWith(int rows) throws Exception {
      sourceSize.set(rows);
      var admin = RaftStore.get(system).projections();
      await(admin.rebuild(VIEW.name(), /* force= */ true));
      // After an empty view, the rebuild is ahead at once, and may finish by itself.
      await(admin.finishRebuild(VIEW.name()).exceptionally(finished -> null));
      assertThat(await(admin.status(VIEW.name())).rebuild()).isEmpty();
    }

    /** Reads all rows, and measures while the consumer stands still in the middle. */
    private long liveKibWhileStreaming(ViewQuery<String, ?> query, int rows) throws Exception {
      var groups = reader.stream(query).grouped(100).runWith(Sink.queue(), system);
      var read = 0;
      var kib = 0L;
      for (var group = await(groups.pull()); group.isPresent(); group = await(groups.pull())) {
        read += group.get().size();
        if (kib == 0 && read >= rows / 2) {
          kib = liveKib();
        }
      }
      assertThat(read).isEqualTo(rows);
      return kib;
    }

    /**
     * A checkpoint comes first, because Raft's log keeps the latest writes, up to its own limit.
     */
    private long liveKib() throws Exception {
      for (var group : RaftStore.get(system).groups()) {
        await(group.admin().takeSnapshot(group.admin().peers().first(), PATIENCE));
      }
      System.gc();
      return ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP)
          .mapToLong(pool -> pool.getCollectionUsage().getUsed() >> 10)
          .sum();
    }
  }
}
