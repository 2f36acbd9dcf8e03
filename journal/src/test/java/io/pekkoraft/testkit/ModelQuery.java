package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.plugin.state.ReplicatedDurableStateStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.testkit.ModelEntity.Kind;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A Pekko Persistence Query that a simulation runs, together with a filter for the entities whose
 * data the query must deliver.
 *
 * @param isOfStates true if the query delivers changes of durable states instead of events
 */
record ModelQuery(String name, boolean isOfStates, Predicate<ModelEntity> filter, Opener opener) {
  /** An event or a change of a state. The id has its namespace. */
  record Element(String id, long number, long offset, Optional<Object> payload) {
    static final Element START = new Element("", 0, 0, Optional.empty());

    private Element(String id, long number, Offset offset, Object payload) {
      this(id, number, ((Sequence) offset).value(), Optional.ofNullable(payload));
    }

    Written write() {
      return (Written) payload.orElseGet(() -> Written.empty(number));
    }

    private Offset position() {
      return this == START ? Offset.noOffset() : Offset.sequence(offset);
    }
  }

  interface Opener {
    Source<Element, NotUsed> open(ActorSystem<?> system, Element after, boolean isLive);
  }

  boolean has(ModelEntity entity) {
    return isOfStates == (entity.kind == Kind.STATE) && filter.test(entity);
  }

  static ModelQuery eventsByTag() {
    return new ModelQuery(
        "eventsByTag",
        false,
        ModelQuery::isInDefault,
        (system, after, isLive) -> {
          var journal = journal(system, Namespace.DEFAULT);
          return elements(
              Namespace.DEFAULT,
              isLive
                  ? journal.eventsByTag(ModelEntity.TAG, after.position())
                  : journal.currentEventsByTag(ModelEntity.TAG, after.position()));
        });
  }

  static ModelQuery allEvents(Namespace namespace) {
    return new ModelQuery(
        "allEvents",
        false,
        entity -> entity.namespace.equals(namespace),
        (system, after, isLive) -> {
          var journal = journal(system, namespace);
          return elements(
              namespace,
              isLive
                  ? journal.allEvents(after.position())
                  : journal.currentAllEvents(after.position()));
        });
  }

  static ModelQuery eventsBySlices(Kind type, int min, int max) {
    Predicate<ModelEntity> isInSlices =
        entity -> Slices.sliceOf(entity.id) >= min && Slices.sliceOf(entity.id) <= max;
    return new ModelQuery(
        "eventsBySlices",
        false,
        isInSlices.and(entity -> entity.kind == type && isInDefault(entity)),
        (system, after, isLive) -> {
          var journal = journal(system, Namespace.DEFAULT);
          var events =
              isLive
                  ? journal.eventsBySlices(type.name(), min, max, after.position())
                  : journal.currentEventsBySlices(type.name(), min, max, after.position());
          return events.map(
              it -> new Element(it.persistenceId(), it.sequenceNr(), it.offset(), it.event()));
        });
  }

  static ModelQuery eventsOf(ModelEntity entity) {
    return new ModelQuery(
        "eventsByPersistenceId",
        false,
        entity::equals,
        (system, after, isLive) -> {
          var journal = journal(system, entity.namespace);
          var from = after.number() + 1;
          return elements(
              entity.namespace,
              isLive
                  ? journal.eventsByPersistenceId(entity.localId, from, Long.MAX_VALUE)
                  : journal.currentEventsByPersistenceId(entity.localId, from, Long.MAX_VALUE));
        });
  }

  static ModelQuery changesByTag() {
    return new ModelQuery(
        "changes",
        true,
        ModelQuery::isInDefault,
        (system, after, isLive) -> {
          var store =
              DurableStateStoreRegistry.get(system)
                  .getDurableStateStoreFor(
                      ReplicatedDurableStateStore.class,
                      EntityLoad.plugin(Namespace.DEFAULT, "state"));
          var changes =
              isLive
                  ? store.changes(ModelEntity.TAG, after.position())
                  : store.currentChanges(ModelEntity.TAG, after.position());
          return changes.map(ModelQuery::element);
        });
  }

  private static Element element(DurableStateChange<Object> change) {
    return change instanceof UpdatedDurableState<Object> updated
        ? new Element(change.persistenceId(), updated.revision(), change.offset(), updated.value())
        : new Element(
            change.persistenceId(),
            ((DeletedDurableState<?>) change).revision(),
            change.offset(),
            null);
  }

  private static Source<Element, NotUsed> elements(
      Namespace namespace, Source<EventEnvelope, NotUsed> events) {
    return events.map(it ->
        new Element(
            namespace.qualify(it.persistenceId()), it.sequenceNr(), it.offset(), it.event()));
  }

  private static boolean isInDefault(ModelEntity entity) {
    return entity.namespace.equals(Namespace.DEFAULT);
  }

  private static RaftReadJournal journal(ActorSystem<?> system, Namespace namespace) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(RaftReadJournal.class, EntityLoad.plugin(namespace, "query"));
  }
}
