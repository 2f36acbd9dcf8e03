package io.pekkoraft.internal.core.raft;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Receives the counts and durations that one Raft peer measures, and passes them to a metrics or
 * tracing library. Each peer calls its own instance from its actor, so the methods must not block.
 * Durations are in nanoseconds. Methods that are not overridden do nothing.
 *
 * <p>The setting {@code pekko-raft.monitoring.metrics} can select a {@link Factory} that creates
 * the instances: the built-in factory for Micrometer, or a factory given by its class name.
 */
public interface RaftMetrics {
  /** An implementation that ignores all measurements. */
  RaftMetrics NONE = new RaftMetrics() {};

  /**
   * Creates the metrics of each peer. Implementations need a public constructor without parameters.
   */
  interface Factory {
    /**
     * Called once in each actor system, before the first peer starts.
     *
     * @throws IllegalArgumentException if a setting is invalid. The Raft group that is being
     *     started then fails to start
     */
    default void start(ActorSystem<?> system) {}

    /** Creates the metrics of one peer. */
    RaftMetrics of(ActorSystem<?> system, String group, PeerId peer);

    /** Removes the metrics of a stopped peer whose data is being deleted. Called on any thread. */
    default void remove(ActorSystem<?> system, String group, PeerId peer) {}

    /**
     * Creates the metrics for one type of persistent entity in the event store (this library's
     * replicated Pekko Persistence journal). Called when this node first uses the type.
     *
     * @param type the name of the entity type; {@code (none)} for persistence ids without a type,
     *     and {@code (other)} for all types after the first 100
     */
    default EntityType ofEntityType(ActorSystem<?> system, String type) {
      return (nanos, hasFailed) -> {};
    }
  }

  /**
   * Receives the measurements for the writes of one entity type, on the node that sends the writes.
   * It may be called on any thread.
   */
  interface EntityType {
    /**
     * Called when a write of events or of a durable state has completed, successfully or not.
     *
     * @param nanos the time since the write was started
     * @param hasFailed true if the write was rejected, failed or timed out
     */
    void completed(long nanos, boolean hasFailed);
  }

  /**
   * Called when this peer, as the leader, has appended a command or a session request of {@code
   * bytes} bytes to its log. A session request, for example, opens or closes a client session
   * (thesis §6.3).
   */
  default void proposed(int bytes) {}

  /**
   * Called when this peer, as the leader, has rejected a command or a session request for one of
   * the reasons in {@link ProposalsRefused.Reason}.
   */
  default void refused(ProposalsRefused.Reason reason) {}

  /**
   * Called when this peer, as the leader, has applied a batch of entries.
   *
   * @param entries the number of entries in the batch
   * @param nanos the time since the leader began to replicate the batch
   */
  default void applied(int entries, long nanos) {}

  /** Called when this peer has appended entries to its log. The entries are not on disk yet. */
  default void appended(int entries, long bytes) {}

  /**
   * Called when a write to the storage that holds this peer's term, vote and log has become
   * durable. The write took {@code nanos} nanoseconds.
   */
  default void written(long nanos) {}

  /** Called when this peer has answered a read successfully. */
  default void read(ReadConsistency consistency) {}

  /**
   * Called when this peer has answered a subscriber's poll with {@code count} notifications. A
   * notification contains the values that the state machine published while it applied one command.
   * The count may be 0.
   */
  default void notified(int count) {}

  /**
   * Called when this peer has rejected a subscriber's poll because it no longer has the requested
   * notifications. Another peer may still have them.
   */
  default void subscriberTooLate() {}

  /**
   * Called while and after a handler of the state machine runs for a second or longer.
   *
   * @param kind "command" or "query"
   * @param type the class of the command or query
   * @param nanos the part of the handler's time that no earlier call has reported
   */
  default void slowHandler(String kind, Class<?> type, long nanos) {}

  /** Called when this peer has become a candidate. */
  default void electionStarted() {}

  /**
   * Called when this peer has won an election, {@code nanos} nanoseconds after it became a
   * candidate.
   */
  default void electionWon(long nanos) {}
}
