package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Long-running background work that is written as a list of named states and advances in short
 * steps. Examples are copying a replica, verifying stored data (the scrub), erasing data from disk,
 * and uploading to the backup archive.
 *
 * <p>Such work spends most of its time waiting for other nodes or for a rate limit. On a dedicated
 * thread it would need locks for its status, and it could not run in the tests that simulate a
 * cluster on a single thread. A job therefore never waits: each step does what is possible now, and
 * returns a {@link Next} that says when the next step is due. A {@link JobActor} runs the steps and
 * owns the job's fields, whereas a unit test simply calls {@link #step}.
 *
 * <p>For example, suppose that a job is in a state in which it waits for a backup to end. Its step
 * checks whether the backup is still running. If it is, the step returns {@link Next#after} with a
 * short delay. Otherwise the job enters its next state.
 */
public interface BackgroundJob {
  /**
   * Performs a bounded amount of work, and returns a value that says when the next step is due. A
   * step may read or write the disk or the object store, but must not wait for an actor or another
   * node. Work that can take minutes, such as a compaction, must run on another thread, because the
   * actor system cannot terminate during a step.
   *
   * <p>A step may run earlier than the job requested, so each state must check its own condition.
   */
  Next step();

  /** Releases the job's resources. No step runs after this call. */
  default void close() {}

  /** The result of a step, which specifies when the job's next step is due. */
  sealed interface Next {
    /**
     * The next step runs as soon as the functions that were already submitted with {@link
     * JobActor#call} have run.
     */
    Next NOW = new After(Duration.ZERO);

    /** The next step runs when the job is {@linkplain JobActor#wake woken}. */
    Next IDLE = new Idle();

    /** The job has finished. No further step runs, the job is closed, and its actor stops. */
    Next END = new End();

    static Next after(Duration delay) {
      return new After(delay);
    }

    /**
     * Requests the next step for when {@code stage} has completed or failed. The result is not
     * passed to the job, so the job must keep the stage and read the result itself.
     */
    static Next when(CompletionStage<?> stage) {
      return new When(stage);
    }

    /**
     * Applies {@code rest} to the result of {@code future} if the future has completed. Otherwise,
     * requests the next step for when the future completes. If the future has failed, this method
     * throws the future's original exception.
     */
    static <T> Next withResultOf(CompletableFuture<T> future, Function<T, Next> rest) {
      return future.isDone() ? rest.apply(CompletionStages.await(future)) : when(future);
    }

    record After(Duration delay) implements Next {}

    record When(CompletionStage<?> stage) implements Next {}

    record Idle() implements Next {}

    record End() implements Next {}
  }
}
