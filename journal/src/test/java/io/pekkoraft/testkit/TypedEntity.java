package io.pekkoraft.testkit;

import io.pekkoraft.testkit.Activation.Command;
import io.pekkoraft.testkit.Activation.Write;
import java.util.Set;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.persistence.typed.DeleteEventsCompleted;
import org.apache.pekko.persistence.typed.DeleteEventsFailed;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.SnapshotCompleted;
import org.apache.pekko.persistence.typed.SnapshotFailed;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * The actor of a {@link ModelEntity} that uses the typed event sourcing API. It is an {@code
 * EventSourcedBehavior} with tags and snapshot retention, like the entities of the sample shop, and
 * reports what it recovers and stores to its {@link Activation}.
 */
final class TypedEntity extends EventSourcedBehavior<Command, Written, Written> {
  private final Activation activation;
  private final ActorContext<Command> context;

  TypedEntity(Activation activation, ActorContext<Command> context) {
    super(PersistenceId.ofUniqueId(activation.entity.localId));
    this.activation = activation;
    this.context = context;
  }

  @Override
  public Written emptyState() {
    return Written.NOTHING;
  }

  @Override
  public CommandHandler<Command, Written, Written> commandHandler() {
    return (state, command) -> {
      if (!(command instanceof Write write)) {
        return Effect().none().thenRun(activation::handled);
      }
      var events = activation.next(state, lastSequenceNumber(context) + 1, write);
      return Effect()
          .persist(events)
          .thenRun(() -> events.forEach(activation::acknowledged))
          .thenRun(activation::handled);
    };
  }

  @Override
  public EventHandler<Written, Written> eventHandler() {
    return activation::apply;
  }

  @Override
  public SignalHandler<Written> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), activation::recovered)
        .onSignal(
            SnapshotCompleted.class, (state, saved) -> onSnapshot(saved.metadata().sequenceNr()))
        .onSignal(SnapshotFailed.class, (state, failed) -> activation.failed(failed.failure()))
        .onSignal(
            DeleteEventsCompleted.class,
            (state, deleted) -> activation.entity.history.deleted(deleted.toSequenceNr()))
        .onSignal(DeleteEventsFailed.class, (state, failed) -> activation.failed(failed.failure()))
        .build();
  }

  private void onSnapshot(long number) {
    activation.entity.history.snapshotSaved(number);
    activation.entity.history.deletionBegins(number);
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return activation.entity.deletes
        ? RetentionCriteria.snapshotEvery(5, 1).withDeleteEventsOnSnapshot()
        : RetentionCriteria.disabled();
  }

  @Override
  public Set<String> tagsFor(Written event) {
    return ModelEntity.tagsOf(event);
  }

  @Override
  public String journalPluginId() {
    return activation.entity.plugin("journal");
  }

  @Override
  public String snapshotPluginId() {
    return activation.entity.plugin("snapshot-store");
  }
}
