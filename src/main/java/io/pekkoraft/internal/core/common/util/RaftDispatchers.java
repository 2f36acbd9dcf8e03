package io.pekkoraft.internal.core.common.util;

import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The dispatchers that the library uses. They are separate from the default dispatcher, so that an
 * application that blocks the default dispatcher does not stall any group.
 */
public final class RaftDispatchers {
  public static final String PEERS_ID = "pekko-raft.dispatcher";

  /** The dispatcher for peers, and for other actors and callbacks that must not block. */
  public static final DispatcherSelector PEERS = DispatcherSelector.fromConfig(PEERS_ID);

  /**
   * The dispatcher for tasks that block briefly. Its thread pool is bounded, so these tasks must
   * not wait for each other.
   */
  public static final DispatcherSelector BLOCKING =
      DispatcherSelector.fromConfig("pekko-raft.blocking-dispatcher");

  /** The dispatcher for work on snapshots, which may occupy all threads of the pool for minutes. */
  public static final DispatcherSelector SNAPSHOTS =
      DispatcherSelector.fromConfig("pekko-raft.snapshot-dispatcher");

  /**
   * The dispatcher for the application's callbacks, and for actors that serve the application's
   * streams and must not compete with peers for threads.
   */
  public static final DispatcherSelector CLIENTS =
      DispatcherSelector.fromConfig("pekko-raft.client-dispatcher");

  /** The dispatcher for the application's state machines, which may block indefinitely. */
  public static final DispatcherSelector HANDLERS =
      DispatcherSelector.fromConfig("pekko-raft.handler-dispatcher");

  /** The id of the dispatcher that {@link #timers} returns. */
  public static final String TIMERS_ID = "pekko.actor.internal-dispatcher";

  private RaftDispatchers() {}

  public static ExecutionContextExecutor peers(ActorSystem<?> system) {
    return system.dispatchers().lookup(PEERS);
  }

  public static ExecutionContextExecutor blocking(ActorSystem<?> system) {
    return system.dispatchers().lookup(BLOCKING);
  }

  /**
   * Returns the executor for the application's callbacks, which may block. Until the actor system
   * terminates, it runs the callbacks in batches on the {@link #CLIENTS} dispatcher.
   */
  public static ExecutionContextExecutor clients(ActorSystem<?> system) {
    return CallbackExecutor.get(system);
  }

  /**
   * Runs work that completes many requests, and so queues many callbacks on {@link #clients}. The
   * thread that runs these callbacks is normally woken only when the work has finished, or after
   * about 10 ms. Otherwise, a thread that was woken for the first callback would go back to sleep
   * before the second callback arrived, and each callback would cost two context switches.
   *
   * @return the result of {@code work}
   */
  public static boolean withCallbacksTogether(BooleanSupplier work) {
    return CallbackExecutor.together(work);
  }

  /**
   * Returns the executor for timeouts and health checks, which must keep working while peers and
   * callbacks are blocked. This executor is the dispatcher of Pekko's internal actors.
   */
  public static ExecutionContextExecutor timers(ActorSystem<?> system) {
    return system.dispatchers().lookup(DispatcherSelector.fromConfig(TIMERS_ID));
  }
}
