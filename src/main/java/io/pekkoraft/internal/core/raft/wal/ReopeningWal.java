package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.util.Invariant;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Wraps the embedded journal's write-ahead log ({@link Wal}) and reopens it after a failure, so
 * that a temporary disk problem does not require a restart of the node.
 *
 * <p>After a failed write, for example on a full disk, the content of the files is unknown until
 * they are read again. This class therefore closes the failed WAL and opens a new instance.
 * Operations wait while an attempt to reopen the WAL is in progress, and fail if that attempt
 * fails. After a backoff, the next operation starts another attempt.
 *
 * <p>Lock order: a failing commit acquires this object's monitor while it holds the commit lock of
 * its {@link GroupCommit}. Closing the WAL waits for that commit, so closing the WAL while holding
 * the monitor could deadlock.
 */
final class ReopeningWal implements AutoCloseable {
  @FunctionalInterface
  interface Opener {
    /**
     * Opens the WAL.
     *
     * @param failed the failed WAL that the new instance replaces, or empty if the WAL is being
     *     opened for the first time
     * @param onFailure the callback that the new WAL calls when it fails, for example in a write
     */
    Wal open(Optional<Wal> failed, Consumer<WalException.Failed> onFailure);
  }

  private final Opener opener;
  private final Executor readers;
  private final Duration backoff;
  private final Consumer<WalException> onError;
  private volatile CompletableFuture<Wal> current;
  private volatile Optional<Wal> failedWal = Optional.empty();
  private volatile WalException lastError;
  // The following two fields are guarded by the monitor of this object.
  private long lastAttemptNanos;
  private boolean closed;

  /**
   * Opens the WAL for the first time.
   *
   * @param readers the executor on which the WAL is reopened. Reopening blocks a thread of this
   *     executor
   * @param backoff the minimum time from the start of a failed attempt to reopen the WAL until the
   *     next attempt
   * @param onError called when the WAL fails, or when an attempt to reopen it fails
   */
  ReopeningWal(Opener opener, Executor readers, Duration backoff, Consumer<WalException> onError) {
    this.opener = opener;
    this.readers = readers;
    this.backoff = backoff;
    this.onError = onError;
    this.current = CompletableFuture.completedFuture(open());
  }

  /**
   * Runs an operation immediately if the WAL is open, or else once the WAL has been reopened. The
   * returned future fails if the attempt to reopen the WAL fails, or if the previous attempt has
   * failed and no new attempt is due yet.
   */
  <T> CompletableFuture<T> use(Function<Wal, CompletableFuture<T>> operation) {
    var wal = current;
    return wal.isDone() && !wal.isCompletedExceptionally()
        ? operation.apply(wal.join())
        : useWhenOpen(operation);
  }

  /**
   * Runs an operation once the WAL has been reopened. Waiting operations are chained to each other
   * so that they start in the order of their calls, because several callbacks on the same future
   * would run in an undefined order.
   */
  private synchronized <T> CompletableFuture<T> useWhenOpen(
      Function<Wal, CompletableFuture<T>> operation) {
    var operationResult = new AtomicReference<CompletableFuture<T>>();
    var opening = reopenIfDue();
    var walAfterStart =
        opening.thenApply(wal -> {
          operationResult.set(start(operation, wal));
          return wal;
        });
    // The operation may already have run on this thread and caused the WAL to fail again. In that
    // case `current` is the next attempt to reopen the WAL, and must not be replaced.
    if (current == opening) {
      current = walAfterStart; // Make the next operation wait until this operation has started.
    }
    return walAfterStart.thenCompose(wal -> operationResult.get());
  }

  private static <T> CompletableFuture<T> start(
      Function<Wal, CompletableFuture<T>> operation, Wal wal) {
    try {
      return operation.apply(wal);
    } catch (RuntimeException | Error e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Returns the number and total size of the writes that are waiting or in progress. Both values
   * are 0 while the WAL is not open.
   */
  GroupCommit.Queued queued() {
    return ifOpen().map(Wal::queued).orElse(GroupCommit.Queued.NOTHING);
  }

  /** Returns the WAL, or empty if the WAL has failed and has not been reopened yet. */
  Optional<Wal> ifOpen() {
    var wal = current;
    return wal.isDone() && !wal.isCompletedExceptionally()
        ? Optional.of(wal.join())
        : Optional.empty();
  }

  /**
   * Returns the error because of which the WAL is not open, or empty if the WAL is open. Like an
   * operation, this call also starts an attempt to reopen the WAL if one is due. The node's health
   * check calls this method, and a node that reports itself as not ready may receive no requests,
   * in which case no operation would start that attempt.
   */
  Optional<WalException> problem() {
    if (ifOpen().isPresent()) {
      return Optional.empty();
    }
    reopenIfDue();
    return Optional.of(lastError);
  }

  private Wal open() {
    var openedWal = new CompletableFuture<Wal>();
    var wal =
        opener.open(
            failedWal,
            failure -> openedWal.thenAccept(failingWal -> onWriteFailed(failingWal, failure)));
    openedWal.complete(wal);
    return wal;
  }

  /** Starts reopening the WAL. Called on the thread that has detected the failure. */
  private synchronized void onWriteFailed(Wal wal, WalException.Failed failure) {
    lastError = failure;
    onError.accept(failure);
    if (!closed) {
      lastAttemptNanos = System.nanoTime();
      failedWal = Optional.of(wal);
      current = CompletableFuture.supplyAsync(() -> closeAndReopen(wal), readers);
    }
  }

  private Wal closeAndReopen(Wal wal) {
    Invariant.check(!Thread.holdsLock(this), "the WAL must not be closed under this monitor");
    wal.closeAfterReplays();
    return reopen();
  }

  private Wal reopen() {
    try {
      return open();
    } catch (WalException e) {
      lastError = e;
      onError.accept(e);
      throw e;
    }
  }

  private synchronized CompletableFuture<Wal> reopenIfDue() {
    var due = System.nanoTime() - lastAttemptNanos >= backoff.toNanos();
    if (due && !closed && current.isCompletedExceptionally()) {
      lastAttemptNanos = System.nanoTime();
      current = CompletableFuture.supplyAsync(this::reopen, readers);
    }
    return current;
  }

  @Override
  public void close() {
    CompletableFuture<Wal> lastWal;
    synchronized (this) {
      closed = true;
      lastWal = current;
      // Abort the replays (reads of the stored records) that still use the failed WAL, because the
      // task that reopens the WAL waits for them before it closes the failed instance.
      failedWal.ifPresent(Wal::abortReplays);
    }
    try {
      lastWal.join().close();
    } catch (CompletionException notOpen) {
      // The last attempt to reopen the WAL failed, so there is nothing to close.
    }
  }
}
