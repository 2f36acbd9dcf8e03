package io.pekkoraft.internal.store.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.scrub.QuarantineWatch.Recovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuarantineWatchTest {
  @TempDir Path directory;

  private final ScrubStatus status = new ScrubStatus();
  private Supplier<Recovery> recovery;
  private long spareBytes = Long.MAX_VALUE;
  private NodeStore store;
  private QuarantineWatch watch;
  private Path damaged;

  @BeforeEach
  void quarantineOneReplica() throws IOException {
    damaged = Files.createDirectories(directory.resolve("state/events-0.s1/damaged-1"));
    Files.write(damaged.resolve("1.sst"), new byte[100]);
    store =
        new NodeStore(
            new LocalFiles(16 << 20),
            directory.resolve("state"),
            new NodeStore.Environment(
                Runnable::run, workload -> Runnable::run, 1, () -> spareBytes, SystemClock.JDK));
    watch =
        new QuarantineWatch(
            store, status, group -> CompletableFuture.completedStage(recovery.get()));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private Next stepWith(Recovery found) {
    recovery = () -> found;
    return watch.step();
  }

  @Test
  @DisplayName("damaged files are reported, and stay until their replica is refilled")
  void refill() {
    stepWith(Recovery.QUORUM);
    assertThat(damaged).exists();
    assertThat(status.damage()).singleElement().asString().contains("is being copied again");

    stepWith(Recovery.REFILLED);
    watch.step();
    assertThat(damaged).doesNotExist();
    assertThat(status.damage()).isEmpty();
  }

  @Test
  @DisplayName("they make room for the refill, but only while their group has a sound quorum")
  void shortOfSpace() {
    spareBytes = 100;
    stepWith(Recovery.AT_RISK);
    assertThat(damaged).exists();

    stepWith(Recovery.QUORUM);
    assertThat(damaged).doesNotExist();
  }

  @Test
  @DisplayName("outvoted files stay until they are released")
  void outvoted() throws IOException {
    Files.createFile(damaged.resolve("OUTVOTED"));
    stepWith(Recovery.REFILLED);
    watch.step();
    assertThat(status.outvoted()).hasSize(1);
    assertThat(status.damage()).isEmpty();

    store.quarantine().release("A test");
    watch.step();
    assertThat(damaged).doesNotExist();
  }

  @Test
  @DisplayName("the watch outlasts failures, and slows down only while they last")
  void failures() {
    recovery =
        () -> {
          throw new StoreException("The disk has failed.");
        };

    assertThat(Stream.generate(watch::step).limit(10))
        .startsWith(Next.after(Duration.ofSeconds(1)), Next.after(Duration.ofSeconds(2)))
        .endsWith(Next.after(Scrub.SOON));
    assertThat(stepWith(Recovery.AT_RISK)).isEqualTo(Next.after(Duration.ofMillis(500)));
  }
}
