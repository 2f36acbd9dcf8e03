package io.pekkoraft.model;

import io.pekkoraft.CborSerializable;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;

/**
 * Identifies one entity of the application that the model test runs, and defines its persistent
 * actor. The actor uses only Pekko's API, and no API of this library.
 */
record Entity(Type type, String name) {
  static final List<String> TAGS = List.of("red", "green");
  static final String STATE_TAG = "states";
  static final int SNAPSHOT_EVERY = 5;

  enum Type {
    /** Has tagged events and snapshots, and keeps them all. */
    LEDGER,
    /** Has untagged events, which Pekko's retention deletes, also before a view has them. */
    SENSOR,
    /** Has a durable state. */
    PROFILE
  }

  /**
   * @param serial tells it from all other events
   * @param secret the text that is searched in the files after an erasure
   * @param padding makes some events so large that they are stored in pieces
   * @param remark is what a replacement changes. The event stays equal, so states and views do too
   */
  record Event(long serial, String secret, List<String> tags, String padding, String remark)
      implements CborSerializable {
    Event withRemark(String text) {
      return new Event(serial, secret, tags, padding, text);
    }

    private List<Object> content() {
      return List.of(serial, secret, tags, padding);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Event that && content().equals(that.content());
    }

    @Override
    public int hashCode() {
      return content().hashCode();
    }

    @Override
    public String toString() {
      return "event %x %s".formatted(serial, tags);
    }
  }

  /**
   * @param digest depends on each event and on their order
   * @param secret that of the last event, so that snapshots and durable states have it too
   */
  record State(long digest, String secret) implements CborSerializable {
    static final State EMPTY = new State(0, "");

    State after(List<Event> events) {
      var state = this;
      for (var event : events) {
        state = new State(31 * state.digest + event.hashCode(), event.secret());
      }
      return state;
    }
  }

  /** A state with its sequence number or revision. */
  record Reply(long number, State state) {}

  /** Stores the events atomically. Without events, it only asks for the state. */
  record Command(List<Event> events, CompletableFuture<Reply> reply) {}

  String persistenceId() {
    return PersistenceId.of(type.name(), name).id();
  }

  Behavior<Command> behavior() {
    return Behaviors.setup(
        context -> type == Type.PROFILE ? new Durable(context) : new EventSourced(context));
  }

  @Override
  public String toString() {
    return persistenceId();
  }

  private final class EventSourced extends EventSourcedBehavior<Command, Event, State> {
    private final ActorContext<Command> context;

    EventSourced(ActorContext<Command> context) {
      super(PersistenceId.of(type.name(), name));
      this.context = context;
    }

    @Override
    public State emptyState() {
      return State.EMPTY;
    }

    @Override
    public CommandHandler<Command, Event, State> commandHandler() {
      return (state, command) ->
          Effect()
              .persist(command.events())
              .thenRun((State next) ->
                  command.reply().complete(new Reply(lastSequenceNumber(context), next)));
    }

    @Override
    public EventHandler<State, Event> eventHandler() {
      return (state, event) -> state.after(List.of(event));
    }

    @Override
    public Set<String> tagsFor(Event event) {
      return Set.copyOf(event.tags());
    }

    @Override
    public boolean shouldSnapshot(State state, Event event, long sequenceNr) {
      return type == Type.LEDGER && sequenceNr % SNAPSHOT_EVERY == 0;
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return type == Type.SENSOR
          ? RetentionCriteria.snapshotEvery(SNAPSHOT_EVERY, 1).withDeleteEventsOnSnapshot()
          : RetentionCriteria.disabled();
    }
  }

  private final class Durable extends DurableStateBehavior<Command, State> {
    private final ActorContext<Command> context;

    Durable(ActorContext<Command> context) {
      super(PersistenceId.of(type.name(), name));
      this.context = context;
    }

    @Override
    public State emptyState() {
      return State.EMPTY;
    }

    @Override
    public org.apache.pekko.persistence.typed.state.javadsl.CommandHandler<Command, State>
        commandHandler() {
      return (state, command) -> {
        var effect =
            command.events().isEmpty()
                ? Effect().none()
                : Effect().persist(state.after(command.events()));
        return effect.thenRun(
            (State next) -> command.reply().complete(new Reply(lastSequenceNumber(context), next)));
      };
    }

    @Override
    public String tag() {
      return STATE_TAG;
    }
  }
}
