package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.ScratchSpace;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.schema.EntityCopy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the commands that read the archive through a node: to list or verify it, and to read or
 * undelete one entity as of a time.
 *
 * <p>Such a read can take hours, far longer than an HTTP request may. So it runs in the background,
 * and the client polls by repeating its request. Each request gets the progress or the result
 * within 1 s. A read without a request for 10 s is cancelled. A node runs one read at a time.
 * Thread-safe.
 */
public final class ArchiveReads {
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(1);
  private static final Duration ABANDONED_AFTER = Duration.ofSeconds(10);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(15);

  private final Archive archive;
  private final EventClient client;
  private final Optional<ScratchSpace> scratch;
  private final Consumer<Damage> onDamage;
  private final Executor executor;

  /** The read that is running, or whose result is still kept. Guarded by this. */
  private @Nullable Read current;

  /** The answer to one request. Its result is empty while the read goes on. */
  public record Outcome<T>(BackupProgress progress, Optional<T> result) {}

  private static final class Read {
    /** Equal for all requests that ask for the same read. */
    final Object key;

    final CompletableFuture<Object> result = new CompletableFuture<>();
    volatile BackupProgress progress = new BackupProgressValue(0, 0);

    /** Counts the requests, so that a timer can tell whether another has followed its own. */
    int requests;

    Read(Object key) {
      this.key = key;
    }

    void advance(BackupProgress next) {
      if (result.isCancelled()) {
        throw new CancellationException();
      }
      progress = next;
    }
  }

  /**
   * @param scratch empty on a node without a data directory
   * @param executor may block
   */
  ArchiveReads(
      Archive archive,
      EventClient client,
      Optional<ScratchSpace> scratch,
      Consumer<Damage> onDamage,
      Executor executor) {
    this.archive = archive;
    this.client = client;
    this.scratch = scratch;
    this.onDamage = onDamage;
    this.executor = executor;
  }

  public CompletionStage<Outcome<List<RestorableRange>>> ranges(boolean verifies) {
    return read(
        verifies,
        progress ->
            verifies
                ? archive.planner().reportingTo(onDamage).verify(progress)
                : archive.planner().ranges());
  }

  public CompletionStage<Outcome<EntityCopy>> entity(String persistenceId, Instant time) {
    return read(
        List.of(persistenceId, time),
        progress -> {
          var copy =
              archive
                  .planner()
                  .reportingTo(onDamage)
                  .to(RestorePoint.at(time))
                  .entity(
                      persistenceId,
                      Runtime.getRuntime().maxMemory() / 16,
                      requireScratch(),
                      progress);
          if (!copy.exists()) {
            throw archive.refused(
                "has no entity "
                    + persistenceId
                    + " at "
                    + time
                    + ". Check its type and id, and choose a time before its deletion.");
          }
          return copy;
        });
  }

  private ScratchSpace requireScratch() {
    return scratch.orElseThrow(
        () ->
            archive.refused("can't be searched by a node without a data directory. Ask another."));
  }

  /** Writes a copy from {@link #entity} back to the running store. */
  public CompletionStage<Undeleted> undelete(String persistenceId, EntityCopy copy, boolean force) {
    return client
        .ask(new Inspect(persistenceId), WRITE_TIMEOUT)
        .thenApplyAsync(
            stored -> {
              if (stored.replacedAt() > copy.replacedAt() && !force) {
                throw new SequenceConflict(
                    "An event of "
                        + persistenceId
                        + " was replaced after that time, and its old payload would return. Choose"
                        + " a time after the replacement, or accept that with --force.");
              }
              return copy.undelete(stored.highest());
            },
            executor)
        .thenCompose(
            request ->
                client
                    .ask(request, WRITE_TIMEOUT)
                    .thenApply(
                        done ->
                            new Undeleted(
                                request.history().events().size(),
                                request.snapshot().isPresent(),
                                request.state().isPresent(),
                                request.expectedSequenceNr())));
  }

  @SuppressWarnings("unchecked") // Equal keys have results of the same type.
  private synchronized <T> CompletionStage<Outcome<T>> read(
      Object key, Function<Consumer<BackupProgress>, T> task) {
    if (current == null || !current.key.equals(key)) {
      if (current != null && !current.result.isDone()) {
        return CompletableFuture.failedStage(
            archive.refused(
                "is being read for another command. Try again later, or ask another node."));
      }
      var started = new Read(key);
      started.result.completeAsync(() -> task.apply(started::advance), executor);
      current = started;
    }
    var read = current;
    var request = ++read.requests;
    CompletableFuture.delayedExecutor(ABANDONED_AFTER.toSeconds(), TimeUnit.SECONDS, Runnable::run)
        .execute(() -> forget(read, request));
    return read.result
        .copy()
        .completeOnTimeout(null, ANSWER_WITHIN.toSeconds(), TimeUnit.SECONDS)
        .whenCompleteAsync(
            (result, failure) -> {
              // Only an entity is kept, for its further pages.
              if (failure != null || result instanceof List) {
                forget(read, request);
              }
            },
            executor)
        .thenApply(result -> new Outcome<>(read.progress, Optional.ofNullable((T) result)));
  }

  /** Ends the read that is running, at its next report of progress. */
  synchronized void cancel() {
    if (current != null) {
      forget(current, current.requests);
    }
  }

  private synchronized void forget(Read read, int lastRequest) {
    if (current == read && read.requests == lastRequest) {
      read.result.cancel(false);
      current = null;
    }
  }
}
