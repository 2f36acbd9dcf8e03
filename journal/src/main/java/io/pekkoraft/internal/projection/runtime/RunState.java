package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.projection.view.InstanceRun;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The state of a {@link ProjectionRun} (one execution of a projection instance), and all of its
 * transitions. The state has two independent parts: the {@link Phase} records how far the startup
 * has progressed, and the {@link Ending} records whether the run has failed or is stopping. They
 * are independent because a run can be asked to stop in any phase, and a startup that has already
 * begun then still continues.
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
 * <p>Only the run's startup sequence changes the {@link Phase}, and its steps run one after the
 * other on the run's executor. The {@link Ending} has no single owner, because the {@link
 * InstanceActor} stops a run, whereas a failure arrives on a thread of a stream or of the store.
 * Each transition of the {@link Ending} is therefore atomic. Any thread may read both parts.
 */
final class RunState<E> {
  /**
   * How far the startup of a run has progressed. If a startup step fails, the run stays in that
   * step's phase.
   */
  enum Phase {
    /**
     * The run is registering with the event store. Only a registered run can commit. The run of a
     * paused instance stays in this phase.
     */
    REGISTERING,
    /**
     * The run is registered and may write to the store. If the instance is new and its source
     * provides an initial offset, the run normally stores that offset in this phase.
     */
    STORING_INITIAL_OFFSET,
    /**
     * The handler has been created and is starting. From this phase on, the run must stop the
     * handler before it finishes.
     */
    STARTING_HANDLER,
    /** The run opens its source, and passes the envelopes to the handler. */
    STREAMING
  }

  /** Whether a run is continuing normally, draining after a failure, or stopping. */
  enum Ending {
    NONE,
    /**
     * A stage of the stream has failed. The later stages still process the envelopes that they have
     * buffered.
     */
    DRAINING,
    /**
     * The run is stopping. It accepts no further envelopes, does not retry failed envelopes, and
     * starts no background work.
     */
    STOPPING
  }

  /**
   * The {@link Ending} and the failure of a run, combined so that both can be updated atomically.
   *
   * @param failure the run's first recorded failure, which normally becomes the result of the run;
   *     empty if no failure has been recorded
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

  /** The run's registration in the store. It is null in the phase {@code REGISTERING}. */
  private volatile @Nullable InstanceRun instance;

  /** The run's handler. It is null before the phase {@code STARTING_HANDLER}. */
  private volatile ProcessingStrategy.@Nullable Started<E> handler;

  private final AtomicReference<Outcome> outcome =
      new AtomicReference<>(new Outcome(Ending.NONE, Optional.empty()));

  // Transitions of the Phase. Only the run's startup sequence may call these methods.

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

  // Transitions of the Ending. Any thread may call these methods.

  /** Marks the run as stopping. Returns true for the first call, and false for later calls. */
  boolean stop() {
    return outcome.getAndUpdate(Outcome::stopped).ending() != Ending.STOPPING;
  }

  /** Records the failure, unless an earlier failure has been recorded. */
  void fail(Throwable cause) {
    outcome.updateAndGet(it -> it.failed(cause));
  }

  // Queries

  Phase phase() {
    return phase;
  }

  /**
   * Returns the run's registration in the store. This method may be called only after the phase
   * {@code REGISTERING}.
   */
  InstanceRun instance() {
    return instance;
  }

  /** Returns the run's handler, or empty before the phase {@code STARTING_HANDLER}. */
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
