package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Background work that is a list of named states, and advances in short steps: a copy, the scrub,
 * an erasure, the archiver.
 *
 * <p>Such work waits most of the time, for other nodes or for a rate limit. On a thread of its own,
 * it would need locks for its status, and could not run in the simulator, which has one thread. So
 * a job never waits. A step does what is possible now, and says when the next one is due. A {@link
 * JobActor} runs the steps, and owns the job's fields; a unit test simply calls {@link #step}.
 *
 * <p>Example: an erasure is in the state "waiting for the archive". Its step looks at the backlog,
 * and either returns {@code Next.after(1 s)}, or enters the state "rewriting the files".
 */
public interface BackgroundJob {
  /**
   * Does a bounded piece of work. It may read or write the disk or the object store, but must not
   * wait for an actor or another node. Work that can take minutes, such as a compaction, goes to
   * another thread, because the actor system can't terminate during a step.
   *
   * <p>A step may come earlier than it was asked for, so each state checks its own condition.
   */
  Next step();

  /** Frees what the job holds. No step follows. */
  default void close() {}

  /** When the next step of a job is due. */
  sealed interface Next {
    /** As soon as the calls that are waiting have run. */
    Next NOW = new After(Duration.ZERO);

    /** When the job is {@linkplain JobActor#wake woken}. */
    Next IDLE = new Idle();

    /** Never: the job is closed, and its actor stops. */
    Next END = new End();

    static Next after(Duration delay) {
      return new After(delay);
    }

    /** When a stage has completed or failed. The job keeps the stage, and reads its result. */
    static Next when(CompletionStage<?> stage) {
      return new When(stage);
    }

    /**
     * Goes on with the result of a future if it is there, and otherwise waits for it. If the future
     * has failed, this throws its original exception.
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
