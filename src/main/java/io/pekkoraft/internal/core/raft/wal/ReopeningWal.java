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
 * Wraps an {@link Wal} and reopens it after a failure. After a failed write, for example on a full
 * disk, the state of the disk is unknown until it is read again. The WAL is therefore closed and
 * opened again. Operations wait until the WAL is open again, and fail if it can't be opened.
 *
 * <p>A failing commit takes this monitor while it holds the lock of its {@link GroupCommit}. So the
 * WAL must not be closed under this monitor, because closing waits for the commit.
 */
final class ReopeningWal implements AutoCloseable {
  @FunctionalInterface
  interface Opener {
    /**
     * Opens the WAL.
     *
     * @param failed the WAL that has failed; empty for the first opening
     * @param onFailure called by the WAL when a write fails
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
  // Guarded by the monitor of this object.
  private long lastAttemptNanos;
  private boolean closed;

  /**
   * Opens the WAL for the first time.
   *
   * @param readers runs the reopening, which blocks
   * @param backoff the minimum time from the start of a failed attempt to reopen the WAL until the
   *     next attempt
   * @param onError called when a write or an attempt to reopen the WAL fails
   */
  ReopeningWal(Opener opener, Executor readers, Duration backoff, Consumer<WalException> onError) {
    this.opener = opener;
    this.readers = readers;
    this.backoff = backoff;
    this.onError = onError;
    this.current = CompletableFuture.completedFuture(open());
  }

  /** Runs an operation when the WAL is open. */
  <T> CompletableFuture<T> use(Function<Wal, CompletableFuture<T>> operation) {
    var wal = current;
    return wal.isDone() && !wal.isCompletedExceptionally()
        ? operation.apply(wal.join())
        : useWhenOpen(operation);
  }

  /**
   * Chains the waiting operations so that they run in the order of their calls. Callbacks on one
   * future would run in no defined order.
   */
  private synchronized <T> CompletableFuture<T> useWhenOpen(
      Function<Wal, CompletableFuture<T>> operation) {
    var operationResult = new AtomicReference<CompletableFuture<T>>();
    var opening = reopenIfDue();
    var walAfterStart =
        opening.thenApply(
            wal -> {
              operationResult.set(start(operation, wal));
              return wal;
            });
    // If the operation has already run on this thread and has failed the WAL, `current` is the next
    // attempt to reopen it, and must not be replaced.
    if (current == opening) {
      current = walAfterStart; // The next operation waits until this one has started.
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
   * The number and size of the writes that are waiting or in progress; 0 while the WAL is not open.
   */
  GroupCommit.Queued queued() {
    return ifOpen().map(Wal::queued).orElse(GroupCommit.Queued.NOTHING);
  }

  /** The WAL; empty from a failure until it is open again. */
  Optional<Wal> ifOpen() {
    var wal = current;
    return wal.isDone() && !wal.isCompletedExceptionally()
        ? Optional.of(wal.join())
        : Optional.empty();
  }

  /**
   * Why the WAL is not open; empty if it is. Like an operation, the call starts an attempt to
   * reopen the WAL if one is due: a node that is not ready may get no requests.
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

  /** Starts reopening the WAL. Called on the thread whose write has failed. */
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
      failedWal.ifPresent(Wal::abortReplays); // The reopening may be waiting for these replays.
    }
    try {
      lastWal.join().close();
    } catch (CompletionException notOpen) {
      // The last attempt to reopen the WAL failed, so there is nothing to close.
    }
  }
}
