package io.pekkoraft.internal.store.reader;

import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SchedulerTimers;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production {@link ReaderHost}. It runs the tasks of a node's {@link NodeReaders} one at a
 * time in an actor. The actor uses the same dispatcher as the Raft peers, so tasks must not block.
 */
public final class ActorHost implements ReaderHost {
  private static final Logger LOG = LoggerFactory.getLogger(ActorHost.class);

  private final ActorSystem<?> system;
  private final LongSupplier wallClock;
  private final MessageBatcher<Runnable> tasks;

  /**
   * Creates the host and spawns its actor.
   *
   * @param wallClock returns the current time in milliseconds since 1970
   */
  public ActorHost(ActorSystem<?> system, String actorName, LongSupplier wallClock) {
    this.system = system;
    this.wallClock = wallClock;
    var actor =
        system.systemActorOf(
            Behaviors.<Tasks>receive((context, message) -> run(message)),
            actorName,
            RaftDispatchers.PEERS);
    this.tasks = new MessageBatcher<>(batch -> actor.tell(new Tasks(batch)));
  }

  private record Tasks(Batch<Runnable> batch) implements DeadLetterSuppression {}

  private static Behavior<Tasks> run(Tasks message) {
    for (var task : message.batch().take()) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.error("A task of the event store has failed. Please report this error.", e);
      }
    }
    return Behaviors.same();
  }

  @Override
  public void execute(Runnable task) {
    tasks.tell(task);
  }

  @Override
  public void schedule(Duration delay, Runnable task) {
    SchedulerTimers.once(
        system.scheduler(), delay, () -> execute(task), RaftDispatchers.peers(system));
  }

  @Override
  public long currentTimeMillis() {
    return wallClock.getAsLong();
  }
}
