package io.pekkoraft.internal.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.pekkoraft.Interleavings;
import io.pekkoraft.ModelChecked;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Uses the model checker Lincheck to test the classes through which a peer, the thread that writes
 * the peer's replica, and the readers of that replica cooperate.
 */
@ModelChecked
class ReplicaQueuesLincheckTest {
  private static BatchQueue.Queued batch() {
    return new BatchQueue.Queued(null, Fence.INITIAL, Mutations.NONE);
  }

  @Test
  @DisplayName("each queued batch is taken once and in order, if the first one schedules a write")
  void batches() {
    Interleavings.check(
        60,
        threads -> {
          var queue = new BatchQueue(() -> 1);
          var batches = List.of(batch(), batch());
          var stored = new ArrayList<BatchQueue.Queued>();
          var isWriteScheduled = new AtomicBoolean();
          assertTrue(queue.add(batches.get(0)));
          threads.run(
              () -> stored.addAll(queue.takeAll()),
              () -> isWriteScheduled.set(queue.add(batches.get(1))));
          if (isWriteScheduled.get()) {
            stored.addAll(queue.takeAll());
          }
          assertEquals(2, stored.size());
          assertSame(batches.get(0), stored.get(0));
          assertSame(batches.get(1), stored.get(1));
          assertFalse(queue.isFullFor(() -> {}), "the empty queue still counts bytes");
        });
  }

  @Test
  @DisplayName("a peer that has found the queue full is notified once when the queue is emptied")
  void pausedPeer() {
    Interleavings.check(
        50,
        threads -> {
          var queue = new BatchQueue(() -> 1);
          var isPaused = new AtomicBoolean();
          var notifications = new AtomicInteger();
          queue.add(batch());
          threads.run(
              queue::takeAll, () -> isPaused.set(queue.isFullFor(notifications::incrementAndGet)));
          assertEquals(isPaused.get() ? 1 : 0, notifications.get());
        });
  }

  @Test
  @DisplayName("a reader that begins to wait while its batch is stored is woken, and no other")
  void waitingReader() {
    Interleavings.check(
        60,
        threads -> {
          var waiters = new BatchWaiters(Runnable::run);
          var later = waiters.whenStored(2);
          var due = new AtomicReference<CompletableFuture<Long>>();
          threads.run(() -> waiters.stored(1), () -> due.set(waiters.whenStored(1)));
          assertEquals(1L, due.get().getNow(null));
          assertFalse(later.isDone());
          waiters.failAll(new StoreException("on purpose"));
          assertTrue(later.isCompletedExceptionally());
        });
  }

  @Test
  @DisplayName("a listener that is set during a failure is told of it")
  void failureListener() {
    Interleavings.check(
        50,
        threads -> {
          var latch = new FailureLatch();
          var failure = new StoreException("on purpose");
          var told = new AtomicReference<StoreException>();
          threads.run(() -> latch.fail(failure), () -> latch.onFailure(told::set));
          assertSame(failure, told.get());
        });
  }
}
