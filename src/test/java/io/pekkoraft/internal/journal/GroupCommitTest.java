package io.pekkoraft.internal.journal;

import static io.pekkoraft.internal.journal.JournalFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.journal.GroupCommit.AtomicWrite;
import io.pekkoraft.journal.JournalException;
import io.pekkoraft.journal.JournalMetrics;
import java.io.IOException;
import java.nio.file.Path;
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

  private final List<JournalException.Failed> failures = new CopyOnWriteArrayList<>();
  private final CountingMetrics metrics = new CountingMetrics();
  private SegmentedLog log;
  private GroupCommit commits;

  private static final class CountingMetrics implements JournalMetrics {
    private final List<Integer> synced = new CopyOnWriteArrayList<>();
    private final AtomicInteger failed = new AtomicInteger();

    @Override
    public void synced(int writes, long bytes, long nanos) {
      assertThat(bytes).isPositive();
      assertThat(nanos).isPositive();
      synced.add(writes);
    }

    @Override
    public void failed() {
      failed.incrementAndGet();
    }
  }

  @BeforeEach
  void open() throws IOException {
    log = SegmentedLog.open(directory, JournalFixture.SMALL_SEGMENT);
    commits = new GroupCommit(log, JournalFixture.EXECUTORS, metrics, failures::add);
  }

  @AfterEach
  void close() throws IOException {
    commits.close();
    log.close();
  }

  @Test
  @DisplayName("each sync is measured, and a write counts as queued until its sync is done")
  void counts() {
    var blocker = new Blocker();
    var first = commits.commit(blocker, 1);
    blocker.awaitReached();
    var second = put(10);
    var third = put(20);
    assertThat(commits.queued().writes()).isEqualTo(3);
    assertThat(commits.queued().bytes()).isGreaterThanOrEqualTo(30);

    blocker.release();
    await(first);
    await(second);
    await(third);
    assertThat(metrics.synced.get(metrics.synced.size() - 1)).isEqualTo(2);
    assertThat(metrics.failed).hasValue(0);
    assertThat(commits.queued()).isEqualTo(GroupCommit.Queued.NOTHING);
  }

  @Test
  @DisplayName("while the disk stalls, all writes wait, and all complete when it continues")
  void stalledDisk() {
    var blocker = new Blocker();
    commits.commit(blocker, 1);
    blocker.awaitReached();
    var waiting = new ArrayList<CompletableFuture<Void>>();
    for (var i = 0; i < 100; i++) {
      waiting.add(put(1024 * 1024));
    }
    assertThat(waiting).noneMatch(CompletableFuture::isDone);

    blocker.release();
    waiting.forEach(JournalFixture::await);
  }

  @Test
  @DisplayName("a rejected write changes nothing, and the other writes of its batch complete")
  void refused() {
    var blocker = new Blocker();
    commits.commit(blocker, 1);
    blocker.awaitReached();
    var refused =
        commits.commit(
            () -> {
              throw new JournalException.OutOfSequence("a", 1, 3);
            },
            1);
    var other = put(1);
    blocker.release();

    await(other);
    assertThatThrownBy(() -> await(refused))
        .hasCauseInstanceOf(JournalException.OutOfSequence.class);
    assertThat(commits.syncedBatches()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "after a failed write all later ones fail with its cause, and the failure is reported once")
  void failsAfterAFailure() {
    var disk = new IllegalStateException("the disk is gone");
    var failing =
        commits.commit(
            () -> {
              throw disk;
            },
            1);

    assertThatThrownBy(() -> await(failing)).hasCauseInstanceOf(JournalException.Failed.class);
    CompletableFuture<Void> later = put(1);
    assertThat(later).isCompletedExceptionally();
    assertThatThrownBy(() -> await(later)).hasRootCause(disk).hasMessageContaining("is gone");
    assertThatThrownBy(() -> await(commits.barrier()))
        .hasCauseInstanceOf(JournalException.Failed.class);
    assertThat(failures).hasSize(1);
    assertThat(commits.syncedBatches()).isZero();
  }

  @Test
  @DisplayName("an exception from the metrics does not affect writes")
  void faultyMetrics() {
    var faulty =
        new JournalMetrics() {
          @Override
          public void synced(int writes, long bytes, long nanos) {
            throw new IllegalStateException("on purpose");
          }
        };
    try (var measured = new GroupCommit(log, JournalFixture.EXECUTORS, faulty, failures::add)) {
      await(put(measured, 1));
      await(put(measured, 1));
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @DisplayName(
      "syncs run on the writer executor while the disk is fast and that executor may block, and on"
          + " slowWriter otherwise")
  void choosesExecutor() {
    var used = new CopyOnWriteArrayList<String>();
    var pool = ForkJoinPool.commonPool();
    var slowWriter = recorded("slow", used, pool);
    var plain = new JournalExecutors(recorded("plain", used, pool), slowWriter, pool);
    try (var commits = new GroupCommit(log, plain, metrics, failures::add)) {
      await(put(commits, 1));
      await(put(commits, 1));
      assertThat(used).containsExactly("plain", "slow", "slow");
    }

    used.clear();
    Executor mayBlock = task -> pool.execute(() -> runWithBlockContext(task));
    var fast = new JournalExecutors(recorded("fast", used, mayBlock), slowWriter, pool);
    try (var commits = new GroupCommit(log, fast, metrics, failures::add)) {
      await(put(commits, 16 * 1024 * 1024));
      assertThat(used).containsExactly("fast");
      for (var i = 0; i < 30; i++) {
        await(put(commits, 16 * 1024 * 1024));
      }
      assertThat(used).endsWith("slow");
    }
  }

  private static Executor recorded(String name, List<String> used, Executor executor) {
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
    var blocker = new Blocker();
    commits.commit(blocker, 1);
    var barrier = commits.barrier();
    blocker.awaitReached();
    assertThat(barrier).isNotDone();

    blocker.release();
    await(barrier);
    long written = commits.syncedBatches();
    await(commits.barrier());
    assertThat(commits.syncedBatches()).isEqualTo(written);
  }

  private CompletableFuture<Void> put(int bytes) {
    return put(commits, bytes);
  }

  /** Writes an event with a payload of this many bytes. */
  private static CompletableFuture<Void> put(GroupCommit commits, int bytes) {
    var record = JournalFixture.event("id-" + NEXT_ID.incrementAndGet(), 1, "x".repeat(bytes));
    return commits.commit(() -> List.of(record), bytes);
  }

  /** A write that blocks the committing thread until it is released. */
  private static final class Blocker implements AtomicWrite {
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
