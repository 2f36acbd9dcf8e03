package io.pekkoraft.testkit;

import io.pekkoraft.sharding.RaftEntity;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/** An entity that behaves like another one, and reports each event that it persists. */
final class ObservedEntity<Command, Event, State> extends RaftEntity<Command, Event, State> {
  private final RaftEntity<Command, Event, State> entity;
  private final BiConsumer<Event, Object> onPersist;

  /**
   * @param onPersist receives each new event and its stored form, before the event is applied
   */
  ObservedEntity(RaftEntity<Command, Event, State> entity, BiConsumer<Event, Object> onPersist) {
    this.entity = entity;
    this.onPersist = onPersist;
  }

  /** Unlike the event handler, this method is not called during a replay. */
  @Override
  public Set<String> tagsFor(Event event) {
    onPersist.accept(event, entity.eventAdapter().toJournal(event));
    return entity.tagsFor(event);
  }

  @Override
  public boolean shouldSnapshot(State state, Event event, long sequenceNr) {
    return entity.shouldSnapshot(state, event, sequenceNr);
  }

  @Override
  public State emptyState() {
    return entity.emptyState();
  }

  @Override
  public CommandHandler<Command, Event, State> commandHandler() {
    return entity.commandHandler();
  }

  @Override
  public EventHandler<State, Event> eventHandler() {
    return entity.eventHandler();
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return entity.retentionCriteria();
  }

  @Override
  public Recovery recovery() {
    return entity.recovery();
  }

  @Override
  public EventAdapter<Event, ?> eventAdapter() {
    return entity.eventAdapter();
  }

  @Override
  public SnapshotAdapter<State> snapshotAdapter() {
    return entity.snapshotAdapter();
  }
}
