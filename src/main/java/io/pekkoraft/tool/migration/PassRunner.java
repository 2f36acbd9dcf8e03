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
 * Runs the passes of a migration, such as checking or copying, and shows their progress. A pass
 * visits the persistence ids.
 *
 * <p>One id at a time would mostly wait for the database and for commits. So a pass works on 16
 * chunks of ids at once, and takes the next chunk only when a thread is free, which bounds the
 * heap.
 */
public record PassRunner(Progress progress) {
  /** The chunks that are processed at a time, each with a connection to the database. */
  private static final int THREADS = 16;

  /** A chunk has fewer ids if they have more rows than this on average. */
  private static final int ROWS_PER_ID = 32;

  /** Its methods are called one at a time. */
  public interface Progress {
    void begin(String pass, long ids);

    /** One more id is done. */
    void advance();

    default void end() {}
  }

  /** Concerns only one id, so the pass goes on. */
  public static final class Obstacle extends RuntimeException {
    public Obstacle(String message) {
      super(message, null, false, false);
    }
  }

  /** Shows a pass whose length is not known. */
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
   * Stops at the first failure that is no {@link Obstacle}. No action is still running when it
   * returns.
   *
   * @param rows how many an id has, so that long histories are spread over the threads
   * @param chunkIds the most ids in a chunk
   * @throws IllegalStateException with all obstacles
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
            .whenComplete(
                (done, thrown) -> {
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
