package io.pekkoraft.internal.core.common.util;

import java.util.concurrent.Executor;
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

  /** For peers, and for other actors and callbacks that must not block. */
  public static final DispatcherSelector PEERS = DispatcherSelector.fromConfig(PEERS_ID);

  /** For tasks that block briefly. The pool is bounded, so they must not wait for each other. */
  public static final DispatcherSelector BLOCKING =
      DispatcherSelector.fromConfig("pekko-raft.blocking-dispatcher");

  /** For snapshots, which may occupy all threads of their pool for minutes. */
  public static final DispatcherSelector SNAPSHOTS =
      DispatcherSelector.fromConfig("pekko-raft.snapshot-dispatcher");

  /** For actors that serve the application's streams, and must not compete with peers. */
  public static final DispatcherSelector CLIENTS =
      DispatcherSelector.fromConfig("pekko-raft.client-dispatcher");

  public static final String PROJECTIONS_ID = "pekko-raft.projection-dispatcher";

  /** For the application's code in projections, which may block for ever. Nothing else needs it. */
  public static final DispatcherSelector PROJECTIONS =
      DispatcherSelector.fromConfig(PROJECTIONS_ID);

  /** The dispatcher of {@link #timers}. */
  public static final String TIMERS_ID = "pekko.actor.internal-dispatcher";

  private RaftDispatchers() {}

  public static ExecutionContextExecutor peers(ActorSystem<?> system) {
    return system.dispatchers().lookup(PEERS);
  }

  public static ExecutionContextExecutor blocking(ActorSystem<?> system) {
    return system.dispatchers().lookup(BLOCKING);
  }

  public static ExecutionContextExecutor projections(ActorSystem<?> system) {
    return system.dispatchers().lookup(PROJECTIONS);
  }

  /** The executor for callbacks of the application, which may block. */
  public static ExecutionContextExecutor clients(ActorSystem<?> system) {
    return CallbackExecutor.get(system);
  }

  /**
   * Runs work that completes many requests, and wakes a thread for their callbacks only at its end,
   * or after about 10 ms. A thread that is woken for the first callback would go back to sleep
   * before the second one, so each would cost two context switches.
   *
   * @return the result of {@code work}
   */
  public static boolean withCallbacksTogether(BooleanSupplier work) {
    return CallbackExecutor.together(work);
  }

  /**
   * The executor for timeouts and health checks, which must work while peers and callbacks are
   * blocked. It is the dispatcher of Pekko's own actors.
   */
  public static ExecutionContextExecutor timers(ActorSystem<?> system) {
    return system.dispatchers().lookup(DispatcherSelector.fromConfig(TIMERS_ID));
  }

  /**
   * A new executor for the application's serializers, which may block. It uses one thread, and
   * further ones while tasks have to wait.
   */
  public static Executor newEntityExecutor(ActorSystem<?> system) {
    return CallbackExecutor.create(system, "pekko-raft.entity-dispatcher");
  }
}
