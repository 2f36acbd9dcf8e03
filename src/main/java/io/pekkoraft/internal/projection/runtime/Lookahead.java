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
 * Passes an element on only after the upstream stages have had the chance to emit the next one.
 *
 * <p>If a source splits an event, {@link SourceOrder} notices that at the second part. By then the
 * first part could be committed, and the second would be lost. With this stage, the first part is
 * still here when the run stops, and is dropped.
 *
 * <p>No timer is involved. The stage sends itself a callback, which the stream runs as soon as it
 * has no synchronous work left.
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
              // While an element is held, the stage pulls only if downstream has demand.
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

    /** If the element is no longer the held one, its successor gets a callback of its own. */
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
