package io.pekkoraft.internal.core.raft.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@ModelChecked
class GroupCommitLincheckTest {
  /** A write of this size shares its batch with no other write. */
  private static final long LARGE_BYTES = 8 << 20;

  /** A {@link GroupCommit} on a disk in memory, and the writes that a scenario has made. */
  private static final class Journal implements GroupCommit.Log {
    private final GroupCommit commits;

    /** The commits that were scheduled and have not run yet. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final CompletableFuture<?>[] writes = new CompletableFuture<?>[2];
    private final List<Long> synced = new ArrayList<>();
    private final AtomicInteger reportedFailures = new AtomicInteger();
    private final AtomicBoolean isAppending = new AtomicBoolean();
    private final int failingSync;
    private int syncs;
    private volatile long syncedBits;
    private volatile String violation;

    /**
     * @param failingSync the number of the sync that fails, counted from 1; 0 if none fails
     */
    Journal(int failingSync) {
      this.failingSync = failingSync;
      // A thread of the scenario has no BlockContext, so the writer would only pass its task on.
      var executors = new WalExecutors(Runnable::run, tasks::add, tasks::add);
      this.commits =
          new GroupCommit(
              "journal",
              this,
              executors,
              WalMetrics.NONE,
              failure -> reportedFailures.incrementAndGet());
    }

    @Override
    public void append(List<LogRecord> records) throws IOException {
      if (isAppending.getAndSet(true)) {
        violation = "two threads append at once";
      }
      try {
        if (++syncs == failingSync) {
          throw new IOException("on purpose");
        }
        for (var record : records) {
          synced.add(record.sequenceNr());
          syncedBits |= 1L << record.sequenceNr();
        }
      } finally {
        isAppending.set(false);
      }
    }

    void write(int number, long bytes) {
      var records = List.of(new LogRecord(LogRecord.Kind.EVENT, "id", number, List.of()));
      var done = commits.commit(() -> records, bytes);
      writes[number] = done;
      done.thenRun(() -> requireSynced(number));
    }

    void requireSynced(int number) {
      if ((syncedBits & 1L << number) == 0) {
        violation = "write " + number + " was acknowledged before its sync";
      }
    }

    void fail() {
      commits.fail(new IOException("on purpose"));
    }

    /**
     * Runs the scheduled commits, and checks that each write has a result, and is on disk once if
     * and only if it succeeded.
     */
    void assertSettled() {
      Interleavings.runAll(tasks);
      assertNull(violation);
      for (var number = 0; number < writes.length; number++) {
        if (writes[number] != null) {
          assertTrue(writes[number].isDone(), "a write waits forever");
          var expected = writes[number].isCompletedExceptionally() ? 0 : 1;
          assertEquals(expected, Collections.frequency(synced, (long) number), "copies on disk");
        }
      }
      assertEquals(0, commits.queued().writes());
      assertEquals(0, commits.queued().bytes());
    }
  }

  @Test
  @DisplayName("two concurrent writes are both synced once, and schedule only one commit")
  void concurrentWrites() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(0);
          threads.run(() -> journal.write(0, 1), () -> journal.write(1, 1));
          assertEquals(1, journal.tasks.size());
          journal.assertSettled();
          assertEquals(2, journal.synced.size());
        });
  }

  @Test
  @DisplayName("a write that arrives during a commit is synced once, after the earlier write")
  void writeDuringCommit() {
    Interleavings.check(
        150,
        threads -> {
          var journal = new Journal(0);
          journal.write(0, 1);
          threads.run(journal.tasks.remove(), () -> journal.write(1, 1));
          journal.assertSettled();
          assertEquals(List.of(0L, 1L), journal.synced);
        });
  }

  @Test
  @DisplayName("a barrier completes after the earlier write, also if it arrives during that commit")
  void barrier() {
    Interleavings.check(
        100,
        threads -> {
          var journal = new Journal(0);
          var passed = new AtomicReference<CompletableFuture<Void>>();
          journal.write(0, 1);
          threads.run(
              journal.tasks.remove(),
              () -> passed.set(journal.commits.barrier().thenRun(() -> journal.requireSynced(0))));
          journal.assertSettled();
          assertTrue(passed.get().isDone(), "the barrier waits forever");
          assertFalse(passed.get().isCompletedExceptionally());
        });
  }

  @Test
  @DisplayName("close returns only when the commit of another thread has ended")
  void closeDuringCommit() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(0);
          journal.write(0, 1);
          threads.run(
              journal.tasks.remove(),
              () -> {
                journal.commits.close();
                journal.requireSynced(0);
              });
          journal.assertSettled();
        });
  }

  @Test
  @DisplayName(
      "close commits or rejects a concurrent write, even if no executor runs tasks any more")
  void closeWithoutExecutors() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(0);
          threads.run(() -> journal.write(0, 1), journal.commits::close);
          journal.tasks.clear();
          journal.assertSettled();
          assertEquals(0, journal.reportedFailures.get());
        });
  }

  @Test
  @DisplayName("after a failed sync, all waiting and later writes fail, and none reaches the disk")
  void failedSync() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(1);
          journal.write(0, 1);
          threads.run(journal.tasks.remove(), () -> journal.write(1, LARGE_BYTES));
          journal.assertSettled();
          assertEquals(1, journal.syncs);
          assertEquals(1, journal.reportedFailures.get());
        });
  }

  @Test
  @DisplayName("a failure from another thread during a failed sync is reported only once")
  void twoFailures() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(1);
          journal.write(0, 1);
          threads.run(journal.tasks.remove(), journal::fail);
          journal.assertSettled();
          assertEquals(1, journal.reportedFailures.get());
        });
  }

  @Test
  @DisplayName("a failure from another thread completes each write, and leaves no gap on disk")
  void failureDuringCommit() {
    Interleavings.check(
        60,
        threads -> {
          var journal = new Journal(0);
          journal.write(0, LARGE_BYTES);
          journal.write(1, LARGE_BYTES);
          threads.run(journal.tasks.remove(), journal::fail);
          journal.assertSettled();
          assertEquals(List.of(0L, 1L).subList(0, journal.synced.size()), journal.synced);
          assertEquals(1, journal.reportedFailures.get());
        });
  }
}
