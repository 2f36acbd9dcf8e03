package io.pekkoraft.internal.core.common.util;

import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.jspecify.annotations.NullMarked;
import scala.concurrent.ExecutionContextExecutor;

/** The dispatchers that the journal module adds to the {@link RaftDispatchers}. */
@NullMarked
public final class JournalDispatchers {
  public static final String PROJECTIONS_ID = "pekko-raft.projection-dispatcher";

  /**
   * The dispatcher for the application's code in projections. That code may block indefinitely, so
   * only projections use this dispatcher.
   */
  public static final DispatcherSelector PROJECTIONS =
      DispatcherSelector.fromConfig(PROJECTIONS_ID);

  private JournalDispatchers() {}

  public static ExecutionContextExecutor projections(ActorSystem<?> system) {
    return system.dispatchers().lookup(PROJECTIONS);
  }

  /**
   * Returns a new executor for the application's serializers, which may block. The executor
   * normally uses one thread, and adds further threads while queued tasks are delayed.
   */
  public static Executor newEntityExecutor(ActorSystem<?> system) {
    return CallbackExecutor.create(system, "pekko-raft.entity-dispatcher");
  }
}
