package io.pekkoraft.testkit;

import io.pekkoraft.testkit.Activation.Command;
import io.pekkoraft.testkit.Activation.Delete;
import io.pekkoraft.testkit.Activation.Write;
import io.pekkoraft.testkit.Activation.WriteUnserializable;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import scala.Option;

/**
 * A classic persistent actor for the simulations. Unlike a typed persistent actor, it keeps running
 * after a rejected event, which leaves a gap in its sequence numbers. It also saves and deletes its
 * snapshots explicitly.
 */
class ClassicEntity extends AbstractPersistentActor {
  private static final Write ONE_EVENT = new Write(1, 20);

  private final Activation activation;
  private final EntityHistory history;
  private Written state = Written.NOTHING;

  private record Unserializable() {}

  private ClassicEntity(Activation activation) {
    this.activation = activation;
    this.history = activation.entity.history;
  }

  static Props props(Activation activation) {
    return Props.create(
        ClassicEntity.class,
        () ->
            new ClassicEntity(activation) {
              // Pekko's constructor calls it, before any field is set.
              @Override
              public String journalPluginId() {
                return activation.entity.plugin("journal");
              }
            });
  }

  @Override
  public Receive createReceiveRecover() {
    return receiveBuilder()
        .match(SnapshotOffer.class, offer -> state = (Written) offer.snapshot())
        .match(Written.class, event -> state = activation.apply(state, event))
        .match(RecoveryCompleted.class, completed -> activation.recovered(state))
        .build();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(Command.class, this::onCommand)
        .match(SaveSnapshotSuccess.class, saved -> onSnapshot(saved.metadata().sequenceNr()))
        .match(SaveSnapshotFailure.class, failure -> activation.failed(failure.cause()))
        .match(DeleteMessagesSuccess.class, deleted -> history.deleted(deleted.toSequenceNr()))
        .match(DeleteMessagesFailure.class, failure -> activation.failed(failure.cause()))
        .build();
  }

  private void onCommand(Command command) {
    var next = lastSequenceNr() + 1;
    if (command instanceof Write write) {
      write(state, next, write);
    } else if (command instanceof WriteUnserializable write && write.isAlone()) {
      writeUnserializable();
    } else if (command instanceof WriteUnserializable) {
      var first = write(state, next, ONE_EVENT);
      writeUnserializable();
      write(first, next + 2, ONE_EVENT);
    } else if (command instanceof Delete delete
        && !state.isEmpty()
        && state.number() == lastSequenceNr()) {
      saveSnapshot(state.withPadding(delete.snapshotBytes()));
    }
    defer(
        command,
        same -> {
          activation.handled();
        });
  }

  /** Returns the last event. */
  private Written write(Written after, long first, Write write) {
    var events = activation.next(after, first, write);
    persistAll(
        events.stream().map(event -> new Tagged(event, ModelEntity.tagsOf(event))).toList(),
        tagged -> {
          state = (Written) tagged.payload();
          activation.acknowledged(state);
        });
    return events.get(events.size() - 1);
  }

  private void writeUnserializable() {
    persist(
        new Unserializable(),
        event -> {
          activation.failed(new AssertionError("An event without a serializer was acknowledged."));
        });
  }

  private void onSnapshot(long number) {
    history.snapshotSaved(number);
    history.deletionBegins(number);
    deleteMessages(number);
    deleteSnapshots(SnapshotSelectionCriteria.create(number - 1, Long.MAX_VALUE));
  }

  @Override
  public void onPersistRejected(Throwable cause, Object event, long number) {
    if (!(event instanceof Unserializable)) {
      activation.failed(new AssertionError("A valid event was rejected: " + cause));
    }
  }

  @Override
  public void onPersistFailure(Throwable cause, Object event, long number) {
    activation.failed(cause);
  }

  @Override
  public void onRecoveryFailure(Throwable cause, Option<Object> event) {
    activation.failed(cause);
  }

  @Override
  public String persistenceId() {
    return activation.entity.localId;
  }

  @Override
  public String snapshotPluginId() {
    return activation.entity.plugin("snapshot-store");
  }
}
