package io.pekkoraft.internal.journal;

import io.pekkoraft.journal.JournalException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Wraps an {@link EventStore} and reopens it after a failure. After a failed write, for example on
 * a full disk, the state of the disk is unknown until it is read again. The store is therefore
 * closed and opened again. Operations wait until the store is open again, and fail if it can't be
 * opened.
 */
final class ReopeningEventStore implements AutoCloseable {
  @FunctionalInterface
  interface Opener {
    /**
     * Opens the store.
     *
     * @param failed the store that has failed; empty for the first opening
     * @param onFailure called by the store when a write fails
     */
    EventStore open(Optional<EventStore> failed, Consumer<JournalException.Failed> onFailure);
  }

  private final Opener opener;
  private final Executor readers;
  private final Duration backoff;
  private final Consumer<JournalException> onError;
  private volatile CompletableFuture<EventStore> current;
  private volatile Optional<EventStore> failedStore = Optional.empty();
  private volatile JournalException lastError;
  // Guarded by the monitor of this object.
  private long lastAttemptNanos;
  private boolean closed;

  /**
   * Opens the store for the first time.
   *
   * @param readers runs the reopening, which blocks
   * @param backoff the minimum time from the start of a failed attempt to reopen the store until
   *     the next attempt
   * @param onError called when a write or an attempt to reopen the store fails
   */
  ReopeningEventStore(
      Opener opener, Executor readers, Duration backoff, Consumer<JournalException> onError) {
    this.opener = opener;
    this.readers = readers;
    this.backoff = backoff;
    this.onError = onError;
    this.current = CompletableFuture.completedFuture(open());
  }

  /** Runs an operation when the store is open. */
  <T> CompletableFuture<T> use(Function<EventStore, CompletableFuture<T>> operation) {
    var store = current;
    return store.isDone() && !store.isCompletedExceptionally()
        ? operation.apply(store.join())
        : useWhenOpen(operation);
  }

  /**
   * Chains the waiting operations so that they run in the order of their calls. Callbacks on one
   * future would run in no defined order.
   */
  private synchronized <T> CompletableFuture<T> useWhenOpen(
      Function<EventStore, CompletableFuture<T>> operation) {
    var operationResult = new AtomicReference<CompletableFuture<T>>();
    var storeAfterStart =
        reopenIfDue()
            .thenApply(
                store -> {
                  operationResult.set(start(operation, store));
                  return store;
                });
    current = storeAfterStart; // The next operation waits until this one has started.
    return storeAfterStart.thenCompose(store -> operationResult.get());
  }

  private static <T> CompletableFuture<T> start(
      Function<EventStore, CompletableFuture<T>> operation, EventStore store) {
    try {
      return operation.apply(store);
    } catch (RuntimeException | Error e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * The number and size of the writes that are waiting or in progress; 0 while the store is not
   * open.
   */
  GroupCommit.Queued queued() {
    return ifOpen().map(EventStore::queued).orElse(GroupCommit.Queued.NOTHING);
  }

  /** The store; empty from a failure until it is open again. */
  Optional<EventStore> ifOpen() {
    var store = current;
    return store.isDone() && !store.isCompletedExceptionally()
        ? Optional.of(store.join())
        : Optional.empty();
  }

  /**
   * Why the store is not open; empty if it is. Like an operation, the call starts an attempt to
   * reopen the store if one is due: a node that is not ready may get no requests.
   */
  Optional<JournalException> problem() {
    if (ifOpen().isPresent()) {
      return Optional.empty();
    }
    reopenIfDue();
    return Optional.of(lastError);
  }

  private EventStore open() {
    var openedStore = new CompletableFuture<EventStore>();
    var store =
        opener.open(
            failedStore,
            failure ->
                openedStore.thenAccept(failingStore -> onWriteFailed(failingStore, failure)));
    openedStore.complete(store);
    return store;
  }

  /** Starts reopening the store. Called on the thread whose write has failed. */
  private synchronized void onWriteFailed(EventStore store, JournalException.Failed failure) {
    lastError = failure;
    onError.accept(failure);
    if (!closed) {
      lastAttemptNanos = System.nanoTime();
      failedStore = Optional.of(store);
      current = CompletableFuture.supplyAsync(() -> closeAndReopen(store), readers);
    }
  }

  private EventStore closeAndReopen(EventStore store) {
    store.closeAfterReplays();
    return reopen();
  }

  private EventStore reopen() {
    try {
      return open();
    } catch (JournalException e) {
      lastError = e;
      onError.accept(e);
      throw e;
    }
  }

  private synchronized CompletableFuture<EventStore> reopenIfDue() {
    var due = System.nanoTime() - lastAttemptNanos >= backoff.toNanos();
    if (due && !closed && current.isCompletedExceptionally()) {
      lastAttemptNanos = System.nanoTime();
      current = CompletableFuture.supplyAsync(this::reopen, readers);
    }
    return current;
  }

  @Override
  public void close() {
    CompletableFuture<EventStore> lastStore;
    synchronized (this) {
      closed = true;
      lastStore = current;
      failedStore.ifPresent(
          EventStore::abortReplays); // The reopening may be waiting for these replays.
    }
    try {
      lastStore.join().close();
    } catch (CompletionException notOpen) {
      // The last attempt to reopen the store failed, so there is nothing to close.
    }
  }
}
