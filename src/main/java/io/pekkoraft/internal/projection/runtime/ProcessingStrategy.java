package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.runtime.SourceOrder.Guarantee;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.FlowWithContext;

/** How a kind of projection passes envelopes to its handler, and when it stores their offsets. */
public abstract class ProcessingStrategy<E> {
  /** The handler and the stages of one run. */
  interface Started<E> {
    /** Emits an element for each commit, or for each envelope of a view. */
    Flow<ReceivedEnvelope<E>, Done, NotUsed> flow();

    /** The attributes for the queries inside the source. */
    default Attributes sourceAttributes() {
      return Attributes.none();
    }

    default CompletionStage<Done> start() {
      return CompletableFuture.completedStage(Done.done());
    }

    default CompletionStage<Done> stop() {
      return CompletableFuture.completedStage(Done.done());
    }

    /** Gets the stored state regularly once it has started, but not until its result is done. */
    default CompletionStage<Done> observe(ProjectionState state) {
      return CompletableFuture.completedStage(Done.done());
    }
  }

  /**
   * A mistake that only another release can mend, so the instance does not restart. If the factory
   * threw it, Pekko's {@code ShardedDaemonProcess} would call that again several times a second.
   */
  static final class Misconfigured extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    Misconfigured(String message) {
      super(message);
    }
  }

  ProcessingStrategy() {}

  /**
   * @throws Misconfigured if it can't run under this id
   */
  void check(ProjectionId id) {}

  abstract Started<E> create(ProjectionRun<?, E> run, boolean isStepwise);

  Guarantee guarantee() {
    return Guarantee.AT_LEAST_ONCE;
  }

  /** Whether an envelope may take effect twice. */
  final boolean mayRepeat() {
    return guarantee() == Guarantee.AT_LEAST_ONCE;
  }

  /** The ids of the view's indexes; empty without a view. */
  Optional<List<String>> indexes() {
    return Optional.empty();
  }

  /** The version of the view and the shape of its rows. */
  Release release() {
    return Release.NONE;
  }

  /** Of the view. */
  List<Table> tables() {
    return List.of();
  }

  /** At least once, with a flow as the handler. */
  @SuppressWarnings("unchecked") // The flow can only pass on the contexts that it has got.
  public static <E> ProcessingStrategy<E> ofFlow(
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return new ProcessingStrategy<>() {
      @Override
      Started<E> create(ProjectionRun<?, E> run, boolean isStepwise) {
        return () ->
            Flow.<ReceivedEnvelope<E>>create()
                .map(received -> Pair.<E, ProjectionContext>create(received.envelope(), received))
                .via(handler.asFlow())
                .map(
                    result -> {
                      var received = (ReceivedEnvelope<E>) result.second();
                      run.verifyOrder(() -> run.order.verifyOutOfFlow(received));
                      run.tell(observer -> observer.afterProcess(run.id, received.envelope()));
                      return received;
                    })
                .via(savingOffsets(run));
      }
    };
  }

  static <E> Flow<ReceivedEnvelope<E>, Done, NotUsed> savingOffsets(ProjectionRun<?, E> run) {
    return run.<ReceivedEnvelope<E>>endingOnFailure()
        .via(run.options.saves(run.system).flow(run.skips::has))
        .mapAsync(1, run::saveAfter);
  }
}
