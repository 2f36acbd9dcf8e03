package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.raft.wal.GroupCommit.AtomicWrite;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Function0;
import scala.concurrent.BlockContext;
import scala.concurrent.CanAwait;

class GroupCommitTest {
  private static final AtomicInteger NEXT_ID = new AtomicInteger();

  @TempDir Path directory;

  private final List<WalException.Failed> failures = new CopyOnWriteArrayList<>();
  private final CountingMetrics metrics = new CountingMetrics();
  private SegmentedLog log;
  private GroupCommit commits;

  private static final class CountingMetrics implements WalMetrics {
    private final List<Integer> writesPerSync = new CopyOnWriteArrayList<>();
    private final AtomicInteger failed = new AtomicInteger();

    @Override
    public void synced(int writes, long bytes, Duration duration) {
      assertThat(bytes).isPositive();
      assertThat(duration).isPositive();
      writesPerSync.add(writes);
    }

    @Override
    public void failed() {
      failed.incrementAndGet();
    }
  }

  @BeforeEach
  void open() throws IOException {
    log = SegmentedLog.open(LogScan.requireIntact(directory), JournalFixture.SMALL_SEGMENT_BYTES);
    commits = new GroupCommit(log, JournalFixture.EXECUTORS, metrics, failures::add);
  }

  @AfterEach
  void close() throws IOException {
    commits.close();
    log.close();
  }

  @Test
  @DisplayName("a write counts as queued until its sync is done")
  void countsQueuedWrites() {
    var blocking = new BlockingWrite();
    var first = commits.commit(blocking, 1);
    blocking.awaitReached();
    var second = commitEvent(10);
    var third = commitEvent(20);
    assertThat(commits.queued().writes()).isEqualTo(3);
    assertThat(commits.queued().bytes()).isGreaterThanOrEqualTo(30);

    blocking.release();
    await(first);
    await(second);
    await(third);
    assertThat(commits.queued()).isEqualTo(GroupCommit.Queued.NOTHING);
  }

  @Test
  @DisplayName("a successful sync is reported to the metrics with the number of its writes")
  void measuresSyncs() {
    var blocking = new BlockingWrite();
    commits.commit(blocking, 1);
    blocking.awaitReached();
    var sameBatch = List.of(commitEvent(10), commitEvent(20));

    blocking.release();
    sameBatch.forEach(JournalFixture::await);

    assertThat(metrics.writesPerSync.get(metrics.writesPerSync.size() - 1)).isEqualTo(2);
    assertThat(metrics.failed).hasValue(0);
  }

  @Test
  @DisplayName("while the disk stalls, all writes wait, and they complete when the stall ends")
  void stalledDisk() {
    var blocking = new BlockingWrite();
    commits.commit(blocking, 1);
    blocking.awaitReached();
    var waiting = new ArrayList<CompletableFuture<Void>>();
    for (var i = 0; i < 100; i++) {
      waiting.add(commitEvent(1024 * 1024));
    }
    assertThat(waiting).noneMatch(CompletableFuture::isDone);

    blocking.release();
    waiting.forEach(JournalFixture::await);
  }

  @Test
  @DisplayName("a refused write changes nothing, and the other writes of its batch complete")
  void refusedWrite() {
    var blocking = new BlockingWrite();
    commits.commit(blocking, 1);
    blocking.awaitReached();
    var refused =
        commits.commit(
            () -> {
              throw new WalException.OutOfSequence("a", 1, 3);
            },
            1);
    var other = commitEvent(1);
    blocking.release();

    await(other);
    assertThatThrownBy(() -> await(refused)).hasCauseInstanceOf(WalException.OutOfSequence.class);
    assertThat(commits.syncedBatches()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "after a failed write, all later writes fail with the same cause, which is reported once")
  void failsAfterAFailure() {
    var diskError = new IllegalStateException("the disk is gone");
    var failing =
        commits.commit(
            () -> {
              throw diskError;
            },
            1);

    assertThatThrownBy(() -> await(failing)).hasCauseInstanceOf(WalException.Failed.class);
    CompletableFuture<Void> later = commitEvent(1);
    assertThat(later).isCompletedExceptionally();
    assertThatThrownBy(() -> await(later)).hasRootCause(diskError).hasMessageContaining("is gone");
    assertThatThrownBy(() -> await(commits.barrier()))
        .hasCauseInstanceOf(WalException.Failed.class);
    assertThat(failures).hasSize(1);
    assertThat(commits.syncedBatches()).isZero();
  }

  @Test
  @DisplayName("if no thread can be started, the write fails and no longer counts as queued")
  void noThread() {
    try (var failing = withoutThreads(() -> {})) {
      assertThat(commitEvent(failing, 10)).isCompletedExceptionally();
      assertThat(failing.queued()).isEqualTo(GroupCommit.Queued.NOTHING);
      assertThat(failures).hasSize(1);
    }
  }

  @Test
  @DisplayName("a failure to start a thread does not fail the batch that close is writing")
  void noThreadDuringClose() {
    var blocking = new BlockingWrite();
    commits =
        withoutThreads(() -> {
          new Thread(commits::close).start();
          blocking.awaitReached();
        });

    var written = commits.commit(blocking, 1);
    blocking.release();

    await(written);
  }

  /**
   * Creates a {@link GroupCommit} whose executors run {@code beforeFailure} and then fail to start
   * a thread.
   */
  private GroupCommit withoutThreads(Runnable beforeFailure) {
    Executor failing =
        task -> {
          beforeFailure.run();
          throw new OutOfMemoryError("unable to create native thread");
        };
    return new GroupCommit(
        log, new WalExecutors(failing, failing, failing), metrics, failures::add);
  }

  @Test
  @DisplayName("an exception from the metrics does not affect writes")
  void faultyMetrics() {
    var faulty =
        new WalMetrics() {
          @Override
          public void synced(int writes, long bytes, Duration duration) {
            throw new IllegalStateException("on purpose");
          }
        };
    try (var measured = new GroupCommit(log, JournalFixture.EXECUTORS, faulty, failures::add)) {
      await(commitEvent(measured, 1));
      await(commitEvent(measured, 1));
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @DisplayName("if the writer executor must not block, all syncs run on slowWriter")
  void usesSlowWriterIfWriterMustNotBlock() {
    var used = new CopyOnWriteArrayList<String>();
    var pool = ForkJoinPool.commonPool();
    var slowWriter = recording("slowWriter", used, pool);
    var executors = new WalExecutors(recording("writer", used, pool), slowWriter, pool);
    try (var commits = new GroupCommit(log, executors, metrics, failures::add)) {
      await(commitEvent(commits, 1));
      await(commitEvent(commits, 1));
      // The first task on the writer finds no BlockContext, and passes its commit to slowWriter.
      assertThat(used).containsExactly("writer", "slowWriter", "slowWriter");
    }
  }

  @Test
  @FullTier
  @DisplayName(
      "syncs run on a writer executor that may block, and move to slowWriter when they become slow")
  void usesSlowWriterIfSyncsAreSlow() {
    var bytesOfSlowWrite = 16 * 1024 * 1024;
    var used = new CopyOnWriteArrayList<String>();
    var pool = ForkJoinPool.commonPool();
    var slowWriter = recording("slowWriter", used, pool);
    Executor mayBlock = task -> pool.execute(() -> runWithBlockContext(task));
    var executors = new WalExecutors(recording("writer", used, mayBlock), slowWriter, pool);
    try (var commits = new GroupCommit(log, executors, metrics, failures::add)) {
      await(commitEvent(commits, bytesOfSlowWrite));
      assertThat(used).containsExactly("writer");
      // Enough slow syncs to raise the moving average of the sync time.
      for (var i = 0; i < 30; i++) {
        await(commitEvent(commits, bytesOfSlowWrite));
      }
      assertThat(used).endsWith("slowWriter");
    }
  }

  private static Executor recording(String name, List<String> used, Executor executor) {
    return task -> {
      used.add(name);
      executor.execute(task);
    };
  }

  private static void runWithBlockContext(Runnable task) {
    BlockContext.withBlockContext(
        new ForwardingBlockContext(),
        () -> {
          task.run();
          return null;
        });
  }

  private static final class ForwardingBlockContext implements BlockContext {
    @Override
    public <T> T blockOn(Function0<T> call, CanAwait permission) {
      return call.apply();
    }
  }

  @Test
  @DisplayName("a barrier waits for earlier writes and writes nothing itself")
  void barrier() {
    var blocking = new BlockingWrite();
    commits.commit(blocking, 1);
    var barrier = commits.barrier();
    blocking.awaitReached();
    assertThat(barrier).isNotDone();

    blocking.release();
    await(barrier);
    long written = commits.syncedBatches();
    await(commits.barrier());
    assertThat(commits.syncedBatches()).isEqualTo(written);
  }

  private CompletableFuture<Void> commitEvent(int bytes) {
    return commitEvent(commits, bytes);
  }

  /** Commits an event whose payload has {@code bytes} bytes. */
  private static CompletableFuture<Void> commitEvent(GroupCommit commits, int bytes) {
    var record = JournalFixture.event("id-" + NEXT_ID.incrementAndGet(), 1, "x".repeat(bytes));
    return commits.commit(() -> List.of(record), bytes);
  }

  /** A write that blocks the committing thread until it is released. */
  private static final class BlockingWrite implements AtomicWrite {
    private final CountDownLatch reached = new CountDownLatch(1);
    private final CountDownLatch release = new CountDownLatch(1);

    @Override
    public List<LogRecord> records() {
      reached.countDown();
      await(release);
      return List.of(JournalFixture.event("blocker-" + NEXT_ID.incrementAndGet(), 1));
    }

    void awaitReached() {
      await(reached);
    }

    void release() {
      release.countDown();
    }

    private static void await(CountDownLatch latch) {
      try {
        assertThat(latch.await(60, TimeUnit.SECONDS))
            .as("the latch is released within 60 s")
            .isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }
}
