package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.protocol.RaftMessage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Runs the peer actor of a {@link ProbedPeer}, from one start until the actor stops. This class
 * lets the test's thread wait until the peer is idle, and rethrows a failure of the peer on that
 * thread.
 */
final class ProbedActor {
  /**
   * The maximum time, in seconds of real time, for which the test's thread waits for the peer. The
   * limit is expected to be reached only if the state machine blocks.
   */
  private static final long TIMEOUT_SECONDS = 60;

  private static final AtomicLong COUNT = new AtomicLong();

  private final CompletableFuture<Void> failed = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final ActorRef<RaftMessage> ref;

  /**
   * A marker message that detects when the peer is idle. The actor keeps sending the marker to
   * itself until it has handled no other message between two arrivals of the marker, and then
   * completes {@code idle}.
   *
   * @param handledBefore the number of messages that the peer had handled when the marker was sent,
   *     or -1 for the first marker
   */
  private record AwaitIdle(long handledBefore, CompletableFuture<Void> idle)
      implements RaftMessage {}

  private record Stop() implements RaftMessage {}

  ProbedActor(ActorSystem<?> system, Behavior<RaftMessage> peer) {
    this.ref =
        system.systemActorOf(
            Behaviors.intercept(Interceptor::new, peer),
            "raft-probed-peer-" + COUNT.incrementAndGet(),
            RaftDispatchers.PEERS);
  }

  void tell(RaftMessage message) {
    ref.tell(message);
  }

  /**
   * Waits until the peer has handled all messages in its mailbox, including the messages that it
   * sends to itself in the meantime.
   */
  void awaitIdle() {
    var idle = new CompletableFuture<Void>();
    ref.tell(new AwaitIdle(-1, idle));
    await(idle);
  }

  /**
   * Waits until the peer completes {@code result}, and returns the value.
   *
   * @throws AssertionError if the peer has failed or does not respond in time
   * @throws IllegalStateException if the peer has stopped without a failure, and has not completed
   *     {@code result}
   */
  <T> T await(CompletableFuture<T> result) {
    waitFor(CompletableFuture.anyOf(result, failed, stopped));
    if (failed.isDone()) {
      waitFor(failed);
    }
    if (!result.isDone()) {
      throw new IllegalStateException("The peer has stopped. Call restart() to use it again.");
    }
    return result.join();
  }

  void stop() {
    ref.tell(new Stop());
    waitFor(stopped);
  }

  private static void waitFor(CompletableFuture<?> future) {
    try {
      future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError("The peer has failed: " + e.getCause(), e.getCause());
    } catch (TimeoutException e) {
      throw new AssertionError(
          "The peer has not responded for "
              + TIMEOUT_SECONDS
              + " s. Check whether a handler of its state machine blocks.",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for the peer.", e);
    }
  }

  private final class Interceptor extends BehaviorInterceptor<RaftMessage, RaftMessage> {
    private long handled;

    private Interceptor() {
      super(RaftMessage.class);
    }

    @Override
    public Behavior<RaftMessage> aroundStart(
        TypedActorContext<RaftMessage> context, PreStartTarget<RaftMessage> peer) {
      try {
        return peer.start(context);
      } catch (RuntimeException | Error e) {
        failed.completeExceptionally(e);
        // Record the stop here, because an actor that fails to start receives no PostStop signal.
        stopped.complete(null);
        throw e;
      }
    }

    @Override
    public Behavior<RaftMessage> aroundReceive(
        TypedActorContext<RaftMessage> context,
        RaftMessage message,
        ReceiveTarget<RaftMessage> peer) {
      if (message instanceof Stop) {
        return Behaviors.stopped();
      }
      if (message instanceof AwaitIdle round) {
        if (round.handledBefore() == handled) {
          round.idle().complete(null);
        } else {
          context.asJava().getSelf().tell(new AwaitIdle(handled, round.idle()));
        }
        return Behaviors.same();
      }
      handled++;
      return reportingFailure(() -> peer.apply(context, message));
    }

    @Override
    public Behavior<RaftMessage> aroundSignal(
        TypedActorContext<RaftMessage> context, Signal signal, SignalTarget<RaftMessage> peer) {
      try {
        return reportingFailure(() -> peer.apply(context, signal));
      } finally {
        if (signal instanceof PostStop) {
          stopped.complete(null);
        }
      }
    }

    private Behavior<RaftMessage> reportingFailure(Supplier<Behavior<RaftMessage>> step) {
      try {
        return step.get();
      } catch (RuntimeException | Error e) {
        failed.completeExceptionally(e);
        throw e;
      }
    }
  }
}
