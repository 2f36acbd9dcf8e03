package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.common.util.Causes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Checks, copies and compares, in three passes over the persistence ids.
 *
 * <p>Invariant: for each id, the items of the target are a prefix of those of the source. So the
 * target itself shows where an interrupted copy continues, and a target with other data is
 * recognized before the first write.
 */
public final class Migration {
  /** The ids that are processed at a time, each with a connection to the database. */
  private static final int THREADS = 16;

  private static final int MAX_BATCH_ITEMS = 500;
  private static final int MAX_BATCH_BYTES = 64 << 10;

  private final Storage source;
  private final Storage target;
  private final Progress progress;

  /** Its methods are called one at a time. */
  public interface Progress {
    void begin(String pass, long ids);

    /** One more id is done. */
    void advance();
  }

  /** What both sides hold. */
  public record Totals(long ids, long events, long snapshots, long states) {}

  public Migration(Storage source, Storage target, Progress progress) {
    this.source = source;
    this.target = target;
    this.progress = progress;
  }

  /**
   * @throws IllegalStateException if the source can't be copied to the target
   */
  public void check() {
    explained(
        "Nothing was changed.",
        () -> {
          if (source.ids().findAny().isEmpty()) {
            throw new IllegalStateException(
                "The source is empty. Check the direction, the URL and the data directory.");
          }
          forEachId("checking the target", target, this::requireInSource);
          forEachId(
              "checking the source",
              source,
              id -> missing(id, item -> {}).forEachRemaining(item -> requireFits(id, item)));
        });
  }

  /**
   * @throws IllegalStateException unless both sides are equal in the end
   */
  public Totals run() {
    check();
    explained(
        "The copy is incomplete: do not start the application on it. Run the command again to"
            + " continue.",
        () -> forEachId("copying", source, this::copy));
    var counts = new ConcurrentHashMap<Class<?>, Long>();
    explained(
        "The comparison has failed. Make sure that the application is stopped, and run the command"
            + " again.",
        () -> {
          forEachId(
              "comparing the data",
              source,
              id -> requireComplete(id, item -> counts.merge(item.getClass(), 1L, Long::sum)));
          forEachId("comparing the ids", target, this::requireInSource);
        });
    return new Totals(
        target.ids().count(),
        counts.getOrDefault(Item.Event.class, 0L),
        counts.getOrDefault(Item.Snapshot.class, 0L),
        counts.getOrDefault(Item.State.class, 0L));
  }

  private void requireInSource(String id) {
    if (source.read(id).findAny().isEmpty()) {
      target
          .read(id)
          .findFirst()
          .ifPresent(
              item -> {
                throw foreign(id, item);
              });
    }
  }

  private void requireFits(String id, Item item) {
    target
        .refusal(id, item)
        .ifPresent(
            reason -> {
              throw new IllegalStateException(
                  "The target can't store " + item.name() + " of " + id + ". " + reason);
            });
  }

  private void requireComplete(String id, Consumer<Item> onEqual) {
    var missing = missing(id, onEqual);
    if (missing.hasNext()) {
      throw new IllegalStateException(
          "The target lacks " + missing.next().name() + " of " + id + ".");
    }
  }

  private void copy(String id) {
    var missing = missing(id, item -> {});
    while (missing.hasNext()) {
      var batch = new ArrayList<Item>();
      var bytes = 0L;
      while (batch.size() < MAX_BATCH_ITEMS && bytes < MAX_BATCH_BYTES && missing.hasNext()) {
        var item = missing.next();
        batch.add(item);
        bytes += item.bytes();
      }
      target.write(id, batch);
    }
  }

  /** Checks the invariant, and returns the items that the target lacks. */
  private Iterator<Item> missing(String id, Consumer<Item> onEqual) {
    var originals = source.read(id).filter(item -> !(item instanceof Item.DeletedState)).iterator();
    target
        .read(id)
        .forEachOrdered(
            item -> {
              if (!originals.hasNext() || !originals.next().equals(item)) {
                throw foreign(id, item);
              }
              onEqual.accept(item);
            });
    return originals;
  }

  private static IllegalStateException foreign(String id, Item item) {
    return new IllegalStateException(
        "The target differs from the source at "
            + item.name()
            + " of "
            + id
            + ". It must be empty, or hold an earlier copy of the unchanged source.");
  }

  /** Stops at the first failure. No action is still running when it returns. */
  private void forEachId(String pass, Storage storage, Consumer<String> action) {
    progress.begin(pass, storage.ids().count());
    var threads = Executors.newFixedThreadPool(THREADS);
    var idle = new Semaphore(THREADS);
    var failure = new CompletableFuture<Void>();
    try {
      for (var ids = storage.ids().iterator(); !failure.isDone() && ids.hasNext(); ) {
        var id = ids.next();
        idle.acquireUninterruptibly();
        CompletableFuture.runAsync(() -> action.accept(id), threads)
            .thenRun(this::advance)
            .whenComplete(
                (done, thrown) -> {
                  if (thrown != null) {
                    failure.completeExceptionally(thrown);
                  }
                  idle.release();
                });
      }
    } finally {
      idle.acquireUninterruptibly(THREADS);
      threads.shutdown();
    }
    if (failure.isDone()) {
      failure.join();
    }
  }

  private synchronized void advance() {
    progress.advance();
  }

  private static void explained(String consequence, Runnable passes) {
    try {
      passes.run();
    } catch (RuntimeException e) {
      var cause = Causes.unwrapped(e);
      throw new IllegalStateException(
          Objects.requireNonNullElse(cause.getMessage(), cause) + "\n" + consequence, cause);
    }
  }
}
