package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.await;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that {@link ReopeningWal} reopens the write-ahead log (WAL) after a failed write. The tests
 * make writes fail by moving the directory away, so that no new segment can be created.
 */
class ReopeningWalTest {
  private static final String LARGE_PAYLOAD = "x".repeat(50_000);

  @TempDir private Path temporary;

  private final List<WalException> errors = new CopyOnWriteArrayList<>();
  private Path directory;
  @AutoClose private ReopeningWal reopening;

  @BeforeEach
  void open() {
    directory = temporary.resolve("journal");
    var settings = new WalSettings(directory, JournalFixture.SMALL_SEGMENT_BYTES);
    var readers = ForkJoinPool.commonPool();
    reopening =
        new ReopeningWal(
            (failed, onFailure) ->
                Wal.open(settings, failed, JournalFixture.EXECUTORS, WalMetrics.NONE, onFailure),
            readers,
            Duration.ZERO,
            errors::add);
  }

  private CompletableFuture<Void> append(long sequenceNr) {
    return reopening.use(wal -> wal.append(List.of(event("id", sequenceNr, LARGE_PAYLOAD))));
  }

  private List<Long> read() {
    return await(reopening.use(wal -> CompletableFuture.supplyAsync(() -> replayed(wal, "id"))));
  }

  /**
   * Appends events from {@code first} on until one fails.
   *
   * @return the sequence number of the event whose write failed
   */
  private long appendUntilItFails(long first) {
    for (var next = first; next < 1000; next++) {
      try {
        await(append(next));
      } catch (RuntimeException failed) {
        return next;
      }
    }
    throw new AssertionError("No write has failed, although the directory was moved away.");
  }

  @Test
  @DisplayName("writes fail while no file can be created, and succeed again afterwards")
  void reopens() throws IOException {
    await(append(1));
    var movedAway = temporary.resolve("away");
    Files.move(directory, movedAway);
    var failed = appendUntilItFails(2);
    assertThatThrownBy(() -> await(append(failed))).isInstanceOf(RuntimeException.class);
    assertThatThrownBy(this::read).hasMessageContaining("are gone");
    assertThat(directory).doesNotExist();

    Files.move(movedAway, directory);
    var stored = read();
    // The failed write may or may not be stored; all acknowledged ones are.
    assertThat(stored).hasSizeBetween((int) failed - 1, (int) failed);
    await(append(stored.size() + 1L));
    assertThat(read()).hasSize(stored.size() + 1);
    assertThat(errors.get(0)).isInstanceOf(WalException.Failed.class);
  }

  @Test
  @DisplayName("operations that wait while the WAL is reopened run in the order of their calls")
  void keepsOrderOfOperations() throws IOException {
    await(append(1));
    var movedAway = temporary.resolve("away");
    Files.move(directory, movedAway);
    appendUntilItFails(2);
    assertThatThrownBy(this::read).hasMessageContaining("are gone");
    Files.move(movedAway, directory);

    var order = new CopyOnWriteArrayList<Integer>();
    var operations = new ArrayList<CompletableFuture<Boolean>>();
    for (var i = 0; i < 5; i++) {
      var number = i;
      operations.add(reopening.use(wal -> CompletableFuture.completedFuture(order.add(number))));
    }
    operations.forEach(JournalFixture::await);
    assertThat(order).containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  @DisplayName("a WAL that fails during the first operation after its reopening is reopened again")
  void failsDuringFirstOperation() {
    reopening.close();
    var settings = new WalSettings(directory, JournalFixture.SMALL_SEGMENT_BYTES);
    var failure = new WalException.Failed(directory.toString(), new IOException("on purpose"));
    var onFailure = new AtomicReference<Consumer<WalException.Failed>>();
    var openings = new AtomicInteger();
    var tasks = new ArrayDeque<Runnable>();
    var readers = new AtomicReference<Executor>(tasks::add);
    reopening =
        new ReopeningWal(
            (failed, listener) -> {
              if (openings.incrementAndGet() == 2) {
                throw new WalException.NotOpened("on purpose", null);
              }
              onFailure.set(listener);
              return Wal.open(
                  settings, failed, JournalFixture.EXECUTORS, WalMetrics.NONE, listener);
            },
            task -> readers.get().execute(task),
            Duration.ZERO,
            errors::add);
    onFailure.get().accept(failure);
    tasks.remove().run();

    // The third opening ends before the operation begins to wait for it, so the operation runs on
    // the caller's thread. A write fails on that thread if no thread can be started for its commit.
    readers.set(Runnable::run);
    reopening.use(wal -> {
      readers.set(tasks::add);
      onFailure.get().accept(failure);
      return CompletableFuture.failedFuture(failure);
    });
    tasks.remove().run();

    await(append(1));
    assertThat(read()).containsExactly(1L);
  }

  @Test
  @DisplayName("a closed WAL is not reopened")
  void notReopenedAfterClose() {
    await(append(1));
    reopening.close();
    assertThatThrownBy(() -> await(append(2))).hasCauseInstanceOf(WalException.Closed.class);
  }

  @Test
  @DisplayName("a WAL whose files are replaced by older ones fails, and is not reopened")
  void olderCopy() throws IOException {
    var segment = SegmentFiles.file(directory, 1);
    var olderSegment = Files.copy(segment, temporary.resolve("older"));
    await(append(1));
    Files.move(olderSegment, segment, StandardCopyOption.REPLACE_EXISTING);

    reopening.ifOpen().orElseThrow().maintain();

    assertThatThrownBy(() -> await(append(2))).hasMessageContaining("has lost acknowledged writes");
    reopening.close();
    try (var restarted = JournalFixture.open(directory)) {
      assertThat(restarted.lastLoss()).isNotZero();
    }
  }

  @Test
  @DisplayName("a WAL that can't write its manifest, as on a full disk, continues when it can")
  void unwritableManifest() throws IOException {
    await(append(1));
    var obstacle = Files.createDirectory(directory.resolve(WalManifest.FILE + ".new"));
    reopening.ifOpen().orElseThrow().maintain();
    assertThatThrownBy(() -> await(append(2))).hasMessageContaining("free space");

    Files.delete(obstacle);
    await(append(2));

    assertThat(read()).containsExactly(1L, 2L);
    assertThat(reopening.ifOpen().orElseThrow().lastLoss()).isZero();
  }
}
