package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.projection.view.InstanceRun;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The state of a {@link ProjectionRun}, and all of its transitions. The state has two independent
 * parts, because a run can be told to stop at any point of its start, and then still completes the
 * start.
 *
 * <pre>
 * Phase                   transition          next
 * REGISTERING             registered          STORING_INITIAL_OFFSET
 * STORING_INITIAL_OFFSET  handlerCreated      STARTING_HANDLER
 * STARTING_HANDLER        handlerStarted      STREAMING
 *
 * Ending                  transition          next
 * NONE                    fail                DRAINING
 * NONE, DRAINING          stop                STOPPING
 * STOPPING                fail                STOPPING, with the failure if it is the first
 * </pre>
 *
 * <p>The run's start sequence owns the {@link Phase}: its steps run one after the other on the
 * run's executor, and no other code changes the phase. The {@link Ending} has no single owner,
 * because the {@link InstanceActor} stops a run, and a failure arrives on the thread of a stream or
 * of the store. Each of its transitions is therefore atomic. Any thread may read both parts.
 */
final class RunState<E> {
  /** How far the run has started. It stays in the phase in which a step of the start fails. */
  enum Phase {
    /** The store has not accepted the run yet. The run of a paused instance stays here. */
    REGISTERING,
    /** The run may write to the store. A new instance stores its initial offset first. */
    STORING_INITIAL_OFFSET,
    /** The handler exists, so the end of the run must stop it. */
    STARTING_HANDLER,
    /** The run opens its source, and passes the envelopes to the handler. */
    STREAMING
  }

  /** Whether the run is about to end. */
  enum Ending {
    NONE,
    /** A stage of the stream has failed. The later stages still process the envelopes they hold. */
    DRAINING,
    /** The run takes no further envelope, retries none, and begins no work beside its stream. */
    STOPPING
  }

  /**
   * @param failure the first failure, with which the run will end
   */
  private record Outcome(Ending ending, Optional<Throwable> failure) {
    Outcome stopped() {
      return new Outcome(Ending.STOPPING, failure);
    }

    Outcome failed(Throwable cause) {
      return failure.isPresent()
          ? this
          : new Outcome(ending == Ending.NONE ? Ending.DRAINING : ending, Optional.of(cause));
    }
  }

  private volatile Phase phase = Phase.REGISTERING;

  /** Null in the phase {@code REGISTERING}. */
  private volatile @Nullable InstanceRun instance;

  /** Null before the phase {@code STARTING_HANDLER}. */
  private volatile ProcessingStrategy.@Nullable Started<E> handler;

  private final AtomicReference<Outcome> outcome =
      new AtomicReference<>(new Outcome(Ending.NONE, Optional.empty()));

  // Transitions of the phase, only for the start sequence

  void registered(InstanceRun registered) {
    instance = registered;
    advance(Phase.REGISTERING, Phase.STORING_INITIAL_OFFSET);
  }

  void handlerCreated(ProcessingStrategy.Started<E> created) {
    handler = created;
    advance(Phase.STORING_INITIAL_OFFSET, Phase.STARTING_HANDLER);
  }

  void handlerStarted() {
    advance(Phase.STARTING_HANDLER, Phase.STREAMING);
  }

  private void advance(Phase from, Phase to) {
    Invariant.check(phase == from, "a run must pass through its phases in order");
    phase = to;
  }

  // Transitions of the ending, for any thread

  /** Returns true for the first call only. */
  boolean stop() {
    return outcome.getAndUpdate(Outcome::stopped).ending() != Ending.STOPPING;
  }

  /** Records the failure, unless the run already has one. */
  void fail(Throwable cause) {
    outcome.updateAndGet(it -> it.failed(cause));
  }

  // Queries

  Phase phase() {
    return phase;
  }

  /** Only for code that runs after the phase {@code REGISTERING}. */
  InstanceRun instance() {
    return instance;
  }

  /** Empty before the phase {@code STARTING_HANDLER}. */
  Optional<ProcessingStrategy.Started<E>> handler() {
    return Optional.ofNullable(handler);
  }

  boolean isStopping() {
    return outcome.get().ending() == Ending.STOPPING;
  }

  Optional<Throwable> failure() {
    return outcome.get().failure();
  }
}
