package io.pekkoraft.internal.store.plugin;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures what stalled queries cost a node. Takes about a minute. */
class StalledReadersBenchmark {

  @Test
  @DisplayName("stalled readers need little heap, and writes go on")
  void measure(@TempDir Path directory) throws Exception {
    int count = Integer.getInteger("readers", 1000);
    try (var systems = new PersistenceSystems(directory)) {
      var system = systems.start("node", "");
      var journal =
          PersistenceQuery.get(system)
              .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
      var texts = Collections.nCopies(50, "x".repeat(1000)).toArray(String[]::new);
      for (var id = 0; id < 320; id++) {
        await(Notebook.write(system, "Order|" + id * 37, texts));
      }
      var heapBefore = heapMiB();
      var served = new CountDownLatch(count);
      for (var i = 0; i < count; i++) {
        journal
            .eventsByTag("notes", Offset.noOffset())
            .mapAsync(
                1,
                event -> {
                  served.countDown();
                  return new CompletableFuture<>();
                })
            .run(system);
      }
      var slowestWrite = 0L;
      var writes = 0;
      for (; served.getCount() > 0 || writes < 100; writes++) {
        var start = System.nanoTime();
        await(Notebook.write(system, "Later|" + writes, "a"));
        slowestWrite = Math.max(slowestWrite, (System.nanoTime() - start) / 1_000_000);
      }
      var heapAfter = heapMiB();
      System.out.printf(
          "Readers: heap from %d to %d of %d MiB; the slowest of %d writes took %d ms%n",
          heapBefore, heapAfter, Runtime.getRuntime().maxMemory() >> 20, writes, slowestWrite);
      assertThat(heapAfter - heapBefore).isLessThan(32 + count / 16);
    }
  }

  private static long heapMiB() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
  }
}
