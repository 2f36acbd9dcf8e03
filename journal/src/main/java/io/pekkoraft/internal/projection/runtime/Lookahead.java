package io.pekkoraft.internal.projection.runtime;

import java.util.function.BooleanSupplier;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * A stream stage that holds each element back until the upstream stages have had a chance to emit
 * the next element. A {@link ProjectionRun} places this stage between the source and the handler of
 * a projection.
 *
 * <p>If the application's source splits an event into two envelopes with the same offset, {@link
 * SourceOrder} detects this only at the second envelope, and then normally stops the run. By then,
 * the offset of the first envelope could have been committed, and the second envelope would be lost
 * after the restart. If the second envelope follows immediately, this stage still holds the first
 * envelope when the run stops, and drops it.
 *
 * <p>The stage does not use a timer. It sends itself an asynchronous callback, which the stream
 * runs after its current batch of synchronous work. Pekko limits the size of a batch, so the first
 * envelope is not guaranteed to be held until the second arrives.
 */
final class Lookahead<T> extends GraphStage<FlowShape<T, T>> {
  private final FlowShape<T, T> shape =
      FlowShape.of(Inlet.create("lookahead.in"), Outlet.create("lookahead.out"));
  private final BooleanSupplier isStopping;

  Lookahead(BooleanSupplier isStopping) {
    this.isStopping = isStopping;
  }

  @Override
  public FlowShape<T, T> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private final class Logic extends GraphStageLogic {
    private final AsyncCallback<T> release = createAsyncCallback(this::release);
    private @Nullable T held;
    private boolean isReleasePending;

    Logic() {
      super(shape);
      setHandlers(
          shape.in(),
          shape.out(),
          new AbstractInOutHandler() {
            @Override
            public void onPush() {
              // Pushing the held element is safe, because while an element is held, the stage pulls
              // only if downstream has demand.
              if (held != null) {
                push(shape.out(), held);
              }
              held = grab(shape.in());
              proceed();
            }

            @Override
            public void onPull() {
              proceed();
            }

            @Override
            public void onUpstreamFinish() {
              proceed();
            }
          });
    }

    private void proceed() {
      var isFinished = isClosed(shape.in());
      if (isFinished && (held == null || isStopping.getAsBoolean())) {
        completeStage();
      } else if (isAvailable(shape.out())) {
        if (isFinished) {
          push(shape.out(), held);
          completeStage();
          return;
        }
        if (!hasBeenPulled(shape.in())) {
          pull(shape.in());
        }
        if (held != null && !isReleasePending) {
          isReleasePending = true;
          release.invoke(held);
        }
      }
    }

    /**
     * Emits the element if it is still being held. If a later element has replaced it in the
     * meantime, {@code proceed} schedules a separate callback for that later element.
     */
    private void release(T element) {
      isReleasePending = false;
      if (element == held) {
        push(shape.out(), held);
        held = null;
      }
      proceed();
    }
  }
}
