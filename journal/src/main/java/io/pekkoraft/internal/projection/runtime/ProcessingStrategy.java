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

/**
 * Defines how one kind of projection passes envelopes to its handler, and when it stores their
 * offsets. There are strategies for handlers with external effects ({@link HandlerProcessing}), for
 * flows ({@link #ofFlow}), and for views ({@link ViewProcessing}). A <em>view</em> is a set of
 * tables in the event store that a projection fills. Its rows are committed together with the
 * offset.
 *
 * <p>A {@link ProjectionRun} (one execution of a projection instance) calls {@link #create} to
 * obtain its own handler and stream stages.
 */
public abstract class ProcessingStrategy<E> {
  /** The handler and the stream stages that a strategy has created for one run. */
  interface Started<E> {
    /**
     * Returns the flow that processes the envelopes and stores their offsets. The flow normally
     * emits one element for each commit. The flow of a view instead collects the envelopes into
     * batches, and emits one element for each batch.
     */
    Flow<ReceivedEnvelope<E>, Done, NotUsed> flow();

    /**
     * Returns the stream attributes to add to the application's source, where the event store's
     * queries can read them.
     */
    default Attributes sourceAttributes() {
      return Attributes.none();
    }

    default CompletionStage<Done> start() {
      return CompletableFuture.completedStage(Done.done());
    }

    default CompletionStage<Done> stop() {
      return CompletableFuture.completedStage(Done.done());
    }

    /**
     * Receives the projection's stored state periodically after the handler has started, so that
     * the strategy can do background work such as filling a secondary index of a view. The method
     * is not called again until the returned stage has completed.
     */
    default CompletionStage<Done> observe(ProjectionState state) {
      return CompletableFuture.completedStage(Done.done());
    }
  }

  /**
   * Signals a configuration error that only a new release of the application can fix, so the
   * instance is not restarted automatically. The error is detected when a run starts. If it were
   * thrown when the application creates the projection, Pekko's {@code ShardedDaemonProcess} would
   * repeat the failing creation several times per second.
   */
  static final class Misconfigured extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    Misconfigured(String message) {
      super(message);
    }
  }

  ProcessingStrategy() {}

  /**
   * Checks that this strategy can run under the given projection id.
   *
   * @throws Misconfigured if it cannot, for example because the name of the projection differs from
   *     the name of its view
   */
  void check(ProjectionId id) {}

  /**
   * Creates the handler and the stream stages for one run.
   *
   * @param isStepwise true if a view must commit its envelopes one by one where possible, so that a
   *     test can observe each commit
   */
  abstract Started<E> create(ProjectionRun<?, E> run, boolean isStepwise);

  Guarantee guarantee() {
    return Guarantee.AT_LEAST_ONCE;
  }

  /** Returns true if an envelope may take effect more than once. */
  final boolean mayRepeat() {
    return guarantee() == Guarantee.AT_LEAST_ONCE;
  }

  /**
   * Returns the ids of the view's secondary indexes, or an empty {@code Optional} if the projection
   * has no view.
   */
  Optional<List<String>> indexes() {
    return Optional.empty();
  }

  /**
   * Returns the version of the view and a hash of the structure of its rows, as this release of the
   * application declares them. Returns {@code Release.NONE} if the projection has no view.
   */
  Release release() {
    return Release.NONE;
  }

  /** Returns the tables of the view, or an empty list if the projection has no view. */
  List<Table> tables() {
    return List.of();
  }

  /** Returns the strategy for an at-least-once projection whose handler is a flow. */
  @SuppressWarnings("unchecked") // The flow can emit only the contexts that it has received.
  public static <E> ProcessingStrategy<E> ofFlow(
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return new ProcessingStrategy<>() {
      @Override
      Started<E> create(ProjectionRun<?, E> run, boolean isStepwise) {
        return () ->
            Flow.<ReceivedEnvelope<E>>create()
                .map(received -> Pair.<E, ProjectionContext>create(received.envelope(), received))
                .via(handler.asFlow())
                .map(result -> {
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
