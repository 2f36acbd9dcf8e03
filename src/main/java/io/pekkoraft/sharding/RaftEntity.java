package io.pekkoraft.sharding;

import io.pekkoraft.internal.common.pekko.PersistenceTyped;
import java.util.Set;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerBuilder;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReplyBuilder;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandlerBuilder;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.jspecify.annotations.Nullable;

/**
 * An event-sourced entity whose events are replicated by a Raft group. It is written like Pekko's
 * {@code EventSourcedBehavior}, with Pekko's own handlers, effects and adapters. It is not an
 * actor, so it has no children, timers, signals or stash.
 *
 * <pre>{@code
 * class Account extends RaftEntity<Deposit, Deposited, Long> {
 *   public Long emptyState() {
 *     return 0L;
 *   }
 *
 *   public CommandHandler<Deposit, Deposited, Long> commandHandler() {
 *     return (balance, deposit) ->
 *         Effect().persist(new Deposited(deposit.amount())).thenReply(deposit.replyTo(), sum -> sum);
 *   }
 *
 *   public EventHandler<Long, Deposited> eventHandler() {
 *     return (balance, event) -> balance + event.amount();
 *   }
 * }
 * }</pre>
 *
 * <p>An entity runs on the node that leads its group, and handles one command at a time. Its state
 * may be mutable or null. After a failed command, a new instance is loaded from the stored events.
 *
 * <p>After a leader change, the command handler may run again for a command whose events were not
 * committed. So side effects belong in {@code thenRun} and {@code thenReply}. These run at most
 * once: after the events are committed or, if there are none, after a quorum has confirmed that the
 * state is current.
 *
 * @param <Command> the type of the entity's commands
 * @param <Event> the type of the events, which Pekko Serialization must support
 * @param <State> the type of the state, which must be serializable if the entity takes snapshots
 */
public abstract class RaftEntity<Command, Event, State extends @Nullable Object> {
  /** The state before the first event. A mutable state must be a new object for each instance. */
  public abstract State emptyState();

  /**
   * The handler that returns the effect of each command. To let the compiler enforce replies,
   * declare the result as {@code CommandHandlerWithReply}. If the handler throws, nothing is
   * persisted and the command fails with {@link io.pekkoraft.RaftException.CommandFailed}.
   */
  public abstract CommandHandler<Command, Event, State> commandHandler();

  /**
   * The handler that computes the state after an event. It also runs whenever the entity is loaded,
   * so it must be deterministic and must change nothing but the state.
   */
  public abstract EventHandler<State, Event> eventHandler();

  /** The tags that are stored with an event; none by default. */
  public Set<String> tagsFor(Event event) {
    return Set.of();
  }

  /**
   * Whether to save a snapshot after the command that persists this event; {@code snapshotWhen} in
   * Pekko's Scala API. Such a snapshot deletes no older snapshots or events.
   *
   * @param state as in Pekko, the state after the event for {@code persist(event)}, and the state
   *     before the event for {@code persist(list)}
   */
  public boolean shouldSnapshot(State state, Event event, long sequenceNr) {
    return false;
  }

  /**
   * How often snapshots are saved, and which older snapshots and events are then deleted. By
   * default, no snapshot is saved and all events are kept.
   */
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.disabled();
  }

  /**
   * Selects the snapshot from which the entity is loaded; the latest by default. With {@code
   * SnapshotSelectionCriteria.none()}, all events are replayed. {@code Recovery.disabled()} is not
   * supported, because an entity may be loaded again at any time.
   */
  public Recovery recovery() {
    return PersistenceTyped.defaultRecovery();
  }

  /** Converts events to and from their stored form. By default, they are stored as they are. */
  public EventAdapter<Event, ?> eventAdapter() {
    return PersistenceTyped.noEventAdapter();
  }

  /** Converts states to and from their snapshots. By default, they are stored as they are. */
  public SnapshotAdapter<State> snapshotAdapter() {
    return PersistenceTyped.noSnapshotAdapter();
  }

  /** The same as {@link EntityContext#lastSequenceNumber()}, in the form that Pekko uses. */
  public final long lastSequenceNumber(EntityContext<?> context) {
    return context.lastSequenceNumber();
  }

  /** Creates the effects that a command handler returns. */
  public final EntityEffects<Event, State> Effect() {
    return new EntityEffects<>();
  }

  /** A new builder for the result of {@link #commandHandler()}. */
  public final CommandHandlerBuilder<Command, Event, State> newCommandHandlerBuilder() {
    return CommandHandlerBuilder.builder();
  }

  /** A new builder for the result of {@link #commandHandler()}, with enforced replies. */
  public final CommandHandlerWithReplyBuilder<Command, Event, State>
      newCommandHandlerWithReplyBuilder() {
    return CommandHandlerWithReplyBuilder.builder();
  }

  /** A new builder for the result of {@link #eventHandler()}. */
  public final EventHandlerBuilder<State, Event> newEventHandlerBuilder() {
    return EventHandlerBuilder.builder();
  }
}
