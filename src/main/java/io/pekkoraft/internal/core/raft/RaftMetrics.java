package io.pekkoraft.internal.core.raft;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Receives counts and durations of one peer, for a metrics library or for tracing. Each peer calls
 * its own instance from its actor, so the methods must not block. Durations are in nanoseconds.
 * Methods that are not overridden do nothing.
 *
 * <p>{@code pekko-raft.monitoring.metrics} names the class of a {@link Factory}.
 */
public interface RaftMetrics {
  /** Ignores all measurements. */
  RaftMetrics NONE = new RaftMetrics() {};

  /**
   * Creates the metrics of each peer. Implementations need a public constructor without parameters.
   */
  interface Factory {
    /**
     * Called once in each actor system, before the first peer starts.
     *
     * @throws IllegalArgumentException if a setting is invalid; the group then does not start
     */
    default void start(ActorSystem<?> system) {}

    /** Creates the metrics of one peer. */
    RaftMetrics of(ActorSystem<?> system, String group, PeerId peer);

    /**
     * Creates the metrics of an entity type, when this node first uses it.
     *
     * @param type the name of the type; {@code (none)} for persistence ids without a type, and
     *     {@code (other)} for all types after the first 100
     */
    default EntityType ofEntityType(ActorSystem<?> system, String type) {
      return (nanos, hasFailed) -> {};
    }
  }

  /** Receives the measurements of an entity type on the sending node, on any thread. */
  interface EntityType {
    /**
     * A write of events or of a durable state, has ended.
     *
     * @param nanos the time since it was sent
     * @param hasFailed whether it was refused, has failed or has timed out
     */
    void completed(long nanos, boolean hasFailed);
  }

  /** A leader has appended a command or a session request of {@code bytes} bytes to its log. */
  default void proposed(int bytes) {}

  /** A leader has refused a command or a session request. */
  default void refused(ProposalsRefused.Reason reason) {}

  /**
   * A leader has applied a batch of entries.
   *
   * @param entries the number of entries in the batch
   * @param nanos the time since the leader began to replicate the batch
   */
  default void applied(int entries, long nanos) {}

  /** This peer has appended entries to its log. They are not on disk yet. */
  default void appended(int entries, long bytes) {}

  /**
   * A write to this peer's journal has become durable. The write took {@code nanos} nanoseconds.
   */
  default void written(long nanos) {}

  /** This peer has answered a read. */
  default void read(ReadConsistency consistency) {}

  /** This peer has answered a subscriber's poll with {@code count} notifications, 0 or more. */
  default void notified(int count) {}

  /** This peer no longer has the values that a subscriber has asked for. Another peer may. */
  default void subscriberTooLate() {}

  /** This peer has become a candidate. */
  default void electionStarted() {}

  /** This peer has won an election, {@code nanos} nanoseconds after it became a candidate. */
  default void electionWon(long nanos) {}
}
