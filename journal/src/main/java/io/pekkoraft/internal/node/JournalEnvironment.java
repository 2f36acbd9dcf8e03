package io.pekkoraft.internal.node;

import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.store.replica.ReplicaStateMachine;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/** The counterpart of {@link NodeEnvironment} for the journal, which the simulator replaces. */
@NullMarked
public final class JournalEnvironment extends Setup {
  final Supplier<MovableStateMachine<?>> replica;
  final int cores;
  final long maxReaderBytes;

  /**
   * Creates an environment.
   *
   * @param replica creates the state machine of an event group
   * @param maxReaderBytes an upper limit on the bytes that the node's persistence queries read
   *     ahead. The node's {@code MemoryBudget} also limits these bytes, and the lower limit applies
   */
  public JournalEnvironment(
      Supplier<MovableStateMachine<?>> replica, int cores, long maxReaderBytes) {
    this.replica = replica;
    this.cores = cores;
    this.maxReaderBytes = maxReaderBytes;
  }

  static JournalEnvironment of(ActorSystem<?> system) {
    return system
        .settings()
        .setup()
        .get(JournalEnvironment.class)
        .orElseGet(JournalEnvironment::real);
  }

  private static JournalEnvironment real() {
    int cores = Runtime.getRuntime().availableProcessors();
    return new JournalEnvironment(ReplicaStateMachine::new, cores, Long.MAX_VALUE);
  }
}
