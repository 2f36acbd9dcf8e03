package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Runs the passes of a migration, which copies persisted data from one journal to another, and
 * reports their progress. A <em>pass</em>, such as checking or copying, applies one action to a set
 * of persistence ids.
 *
 * <p>A pass that processed one id at a time would spend most of its time waiting for the database
 * and for commits. A pass therefore splits the ids into chunks, and processes 16 chunks
 * concurrently. It submits the next chunk only when a thread is free, which bounds the heap usage.
 */
public record PassRunner(Progress progress) {
  /**
   * The number of chunks that are processed concurrently. Each thread may use its own connection to
   * the database.
   */
  private static final int THREADS = 16;

  /**
   * The average number of rows per id that a chunk is sized for. A chunk ends when it has the
   * maximum number of ids, or when its rows reach that maximum times this value. For example, a
   * chunk of at most 64 ids also ends when its ids have 2048 rows in total.
   */
  private static final int ROWS_PER_ID = 32;

  /**
   * Receives the progress of the passes, in order to display it. The methods are never called
   * concurrently.
   */
  public interface Progress {
    void begin(String pass, long ids);

    /** Reports that one more persistence id has been processed. */
    void advance();

    default void end() {}
  }

  /**
   * Signals a problem with the data of a particular persistence id. It does not stop the pass,
   * which continues with the other chunks and fails afterwards.
   */
  public static final class Obstacle extends RuntimeException {
    public Obstacle(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * Runs an action whose amount of work is not known in advance, and reports it as a pass with a
   * single step.
   */
  void step(String pass, Runnable action) {
    progress.begin(pass, 1);
    try {
      action.run();
    } finally {
      progress.end();
    }
  }

  public void forEachId(String pass, Collection<String> ids, Consumer<String> action) {
    forEachChunk(
        pass, ids.size(), ids.stream(), id -> 0, /* chunkIds= */ 1, one -> one.forEach(action));
  }

  /**
   * Splits the ids into chunks, and applies the action to the chunks on several threads. The pass
   * stops at the first failure that is not an {@link Obstacle}. When this method returns or throws,
   * no action is still running.
   *
   * @param pass the name under which the progress is displayed
   * @param count the total number of ids, for the progress display
   * @param rows returns the number of rows that an id has, so that ids with long histories are
   *     spread over the threads
   * @param chunkIds the maximum number of ids in a chunk
   * @throws IllegalStateException if any action threw an {@code Obstacle}, and no other failure
   *     occurred. The message lists all obstacles
   */
  <T> void forEachChunk(
      String pass,
      long count,
      Stream<T> ids,
      ToLongFunction<T> rows,
      int chunkIds,
      Consumer<List<T>> action) {
    progress.begin(pass, count);
    var threads = Executors.newFixedThreadPool(THREADS);
    var idle = new Semaphore(THREADS);
    var failure = new CompletableFuture<Void>();
    var obstacles = new ConcurrentLinkedQueue<String>();
    try {
      for (var rest = ids.iterator(); !failure.isDone() && rest.hasNext(); ) {
        var chunk = nextChunk(rest, rows, chunkIds);
        idle.acquireUninterruptibly();
        CompletableFuture.runAsync(() -> action.accept(chunk), threads)
            .thenRun(() -> advance(chunk))
            .whenComplete((done, thrown) -> {
              if (ExceptionCauses.unwrapped(thrown) instanceof Obstacle obstacle) {
                obstacles.add(obstacle.getMessage());
              } else if (thrown != null) {
                failure.completeExceptionally(thrown);
              }
              idle.release();
            });
      }
    } finally {
      idle.acquireUninterruptibly(THREADS);
      threads.shutdown();
      progress.end();
    }
    if (failure.isDone()) {
      failure.join();
    }
    CopyFailures.require(obstacles.isEmpty(), String.join("\n", new TreeSet<>(obstacles)));
  }

  private static <T> List<T> nextChunk(Iterator<T> ids, ToLongFunction<T> rows, int maxIds) {
    var chunk = new ArrayList<T>();
    for (var sum = 0L; sum < maxIds * ROWS_PER_ID && chunk.size() < maxIds && ids.hasNext(); ) {
      var id = ids.next();
      chunk.add(id);
      sum += rows.applyAsLong(id);
    }
    return chunk;
  }

  private synchronized void advance(List<?> chunk) {
    chunk.forEach(id -> progress.advance());
  }
}
