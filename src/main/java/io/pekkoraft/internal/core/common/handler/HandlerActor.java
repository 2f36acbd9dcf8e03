package io.pekkoraft.internal.core.common.handler;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * A peer's handle for an actor that runs jobs which may block. The public methods must be called on
 * the peer's thread.
 *
 * <p>The actor has at most one job, and the other jobs wait in this object. Whatever the jobs use
 * therefore has one owner at a time: the actor during a job, and the peer between two jobs.
 */
public final class HandlerActor {
  private final HandlerMode mode;
  private final Consumer<Runnable> toPeer;
  private final Function<Behavior<Message>, ActorRef<Message>> spawn;
  private final Deque<Runnable> waiting = new ArrayDeque<>();
  private final CompletableFuture<Void> terminated = new CompletableFuture<>();

  /** True from the start of a job until the peer has handled its result. */
  private boolean isBusy;

  // Guarded by this object's monitor.
  private @Nullable ActorRef<Message> actor;
  private @Nullable Thread threadOfJob;
  private boolean isStopped;

  private volatile Runnable cleanup = () -> {};

  sealed interface Message {}

  private record Job(Runnable body) implements Message {}

  private record Stop() implements Message {}

  HandlerActor(
      HandlerMode mode,
      Consumer<Runnable> toPeer,
      Function<Behavior<Message>, ActorRef<Message>> spawn) {
    this.mode = mode;
    this.toPeer = toPeer;
    this.spawn = spawn;
  }

  public boolean isBusy() {
    return isBusy;
  }

  /** Runs {@code action} on the peer's thread, after all jobs that were submitted before. */
  public void whenIdle(Runnable action) {
    if (isBusy) {
      waiting.addLast(action);
    } else {
      action.run();
    }
  }

  /**
   * Runs {@code job} in the actor, after all jobs that were submitted before, and then passes the
   * result to {@code then} on the peer's thread. The next job starts after {@code then} has
   * returned. Whatever {@code job} throws fails the peer.
   */
  public <T> void run(Supplier<T> job, Consumer<T> then) {
    if (mode.isInPlace()) {
      then.accept(job.get());
      return;
    }
    whenIdle(() -> {
      isBusy = true;
      send(new Job(() -> execute(job, then)));
    });
  }

  /** Keeps all jobs waiting until {@code condition} has completed. */
  void holdUntil(CompletableFuture<Void> condition) {
    isBusy = true;
    var _ = condition.thenRun(() -> toPeer.accept(this::becomeIdle));
  }

  private void becomeIdle() {
    isBusy = false;
    while (!isBusy && !waiting.isEmpty()) {
      waiting.removeFirst().run();
    }
  }

  private synchronized void send(Job job) {
    if (isStopped) {
      return;
    }
    if (actor == null) {
      actor = spawn.apply(behavior());
    }
    actor.tell(job);
  }

  private Behavior<Message> behavior() {
    return Behaviors.receive(Message.class)
        .onMessage(
            Job.class,
            job -> {
              job.body().run();
              return Behaviors.same();
            })
        .onMessage(Stop.class, _ -> Behaviors.stopped())
        .onSignal(
            PostStop.class,
            _ -> {
              try {
                cleanup.run();
              } finally {
                terminated.complete(null);
              }
              return Behaviors.same();
            })
        .build();
  }

  private <T> void execute(Supplier<T> job, Consumer<T> then) {
    if (!beginJob()) {
      return;
    }
    Runnable onPeer;
    try {
      T result = job.get();
      onPeer =
          () -> {
            then.accept(result);
            becomeIdle();
          };
    } catch (RuntimeException | Error failure) {
      onPeer =
          () -> {
            throw failure;
          };
    } finally {
      endJob();
    }
    Runnable report = onPeer;
    mode.completion().accept(() -> toPeer.accept(report));
  }

  private synchronized boolean beginJob() {
    threadOfJob = isStopped ? null : Thread.currentThread();
    return !isStopped;
  }

  private synchronized void endJob() {
    threadOfJob = null;
    var _ = Thread.interrupted(); // Pekko would fail the actor.
  }

  void onStop(Runnable action) {
    cleanup = action;
  }

  /** Discards the jobs that have not started. The result completes when the actor has stopped. */
  synchronized CompletableFuture<Void> stop() {
    isStopped = true;
    if (actor == null) {
      terminated.complete(null);
    } else {
      actor.tell(new Stop());
    }
    return terminated;
  }

  synchronized void interrupt() {
    if (threadOfJob != null) {
      threadOfJob.interrupt();
    }
  }
}
