package io.pekkoraft.internal.core.common.handler;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.LoggerFactory;

/**
 * The actors in which one start of a peer calls the application's code: one for the commands and
 * everything else that needs the current state, one for queries of an immutable state, and one for
 * checks that need no state and must not wait for a handler.
 *
 * <p>They are system actors, because a parent cannot stop while a child is blocked. The peer has a
 * further actor as its child, which delays the peer's stop by a bounded time: it lets a running
 * handler finish, then interrupts it, and finally gives up. The next start of the same peer calls
 * its state machine only after these actors have stopped, because the two state machines may share
 * files or other resources.
 */
public final class HandlerActors {
  private static final Duration TIME_TO_FINISH = Duration.ofSeconds(1);
  private static final Duration TIME_AFTER_INTERRUPT = Duration.ofSeconds(3);
  private static final ExtensionKey<Registry> REGISTRY =
      new ExtensionKey<>(_ -> new Registry(new ConcurrentHashMap<>(), new AtomicLong()));

  private final ActorSystem<?> system;
  private final String peerName;
  private final HandlerMode mode;
  private final Consumer<Runnable> tellPeer;
  private final HandlerActor commands;
  private final HandlerActor queries;
  private final HandlerActor checks;
  private volatile boolean isCancelled;
  private CompletableFuture<Void> predecessor = CompletableFuture.completedFuture(null);

  /**
   * @param terminations for each peer, completes when the actors of all its starts have stopped
   */
  private record Registry(
      ConcurrentMap<String, CompletableFuture<Void>> terminations, AtomicLong lastNumber)
      implements Extension {}

  private HandlerActors(
      ActorSystem<?> system, String peerName, HandlerMode mode, Consumer<Runnable> tellPeer) {
    this.system = system;
    this.peerName = peerName;
    this.mode = mode;
    this.tellPeer = tellPeer;
    // Names that start with "raft-" could collide with those of the groups' guardians.
    this.commands = newActor("pekko-raft-commands-");
    this.queries = newActor("pekko-raft-queries-");
    this.checks = newActor("pekko-raft-checks-");
  }

  /**
   * Creates the actors of the peer that is starting in {@code peer}.
   *
   * @param peerName identifies the peer within its actor system
   * @param tellPeer makes the peer run an action on its thread
   */
  public static HandlerActors start(
      ActorContext<?> peer, String peerName, HandlerMode mode, Consumer<Runnable> tellPeer) {
    var actors = new HandlerActors(peer.getSystem(), peerName, mode, tellPeer);
    if (!mode.isInPlace()) {
      actors.tieTo(peer);
    }
    return actors;
  }

  private HandlerActor newActor(String prefix) {
    return new HandlerActor(
        mode,
        this::onPeer,
        behavior ->
            system.systemActorOf(
                behavior,
                prefix + REGISTRY.apply(system).lastNumber().incrementAndGet(),
                RaftDispatchers.HANDLERS));
  }

  private void tieTo(ActorContext<?> peer) {
    var terminated = new CompletableFuture<Void>();
    peer.spawn(
        Behaviors.receive(Void.class)
            .onSignal(
                PostStop.class,
                _ -> {
                  stop(terminated);
                  return Behaviors.same();
                })
            .build(),
        "handler-stop",
        RaftDispatchers.HANDLERS);
    var terminations = REGISTRY.apply(system).terminations();
    CompletableFuture<Void> earlier = terminations.put(peerName, terminated);
    var _ = terminated.thenRun(() -> terminations.remove(peerName, terminated));
    if (earlier != null && !earlier.isDone()) {
      predecessor = earlier;
      commands.holdUntil(earlier);
    }
  }

  private void stop(CompletableFuture<Void> terminated) {
    cancel();
    var own = CompletableFuture.allOf(commands.stop(), queries.stop(), checks.stop());
    var _ = CompletableFuture.allOf(own, predecessor).thenRun(() -> terminated.complete(null));
    // The simulator has one thread, so no job is running, and waiting would be a deadlock.
    boolean isSimulated = system.settings().setup().get(SystemClock.Provided.class).isPresent();
    if (isSimulated || completesWithin(own, TIME_TO_FINISH)) {
      return;
    }
    commands.interrupt();
    queries.interrupt();
    checks.interrupt();
    if (!completesWithin(own, TIME_AFTER_INTERRUPT)) {
      LoggerFactory.getLogger(HandlerActors.class)
          .warn(
              "{} stops while its state machine is still running, although it was interrupted. The"
                  + " peer cannot start again, and the actor system cannot terminate, until that"
                  + " call returns. A thread dump shows it on pekko-raft.handler-dispatcher.",
              peerName);
    }
  }

  private static boolean completesWithin(CompletableFuture<Void> future, Duration timeout) {
    try {
      future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException _) {
      // The result below tells the caller.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return future.isDone();
  }

  public boolean isInPlace() {
    return mode.isInPlace();
  }

  public HandlerActor commands() {
    return commands;
  }

  public HandlerActor queries() {
    return queries;
  }

  public HandlerActor checks() {
    return checks;
  }

  /** Returns whether a handler of an earlier start of the peer is still running. */
  public boolean awaitsEarlierStart() {
    return !predecessor.isDone();
  }

  /** Runs {@code action} on the peer's thread, unless the peer has stopped. Thread-safe. */
  public void onPeer(Runnable action) {
    if (mode.isInPlace()) {
      action.run();
    } else if (!isCancelled) {
      // Check again on arrival, because a peer that its supervisor restarts keeps its mailbox.
      tellPeer.accept(() -> {
        if (!isCancelled) {
          action.run();
        }
      });
    }
  }

  /**
   * Sets an action that the actor for the commands runs after its last job, when the peer stops.
   * The action does not run if the handlers run in place. Thread-safe.
   */
  public void onStop(Runnable cleanup) {
    commands.onStop(cleanup);
  }

  /** Discards the results of all jobs from now on, because the peer is stopping. */
  public void cancel() {
    isCancelled = true;
  }

  /** Returns whether a job should end early, because the peer is stopping. Thread-safe. */
  public boolean isCancelled() {
    return isCancelled;
  }
}
