package io.pekkoraft.internal.storage;

import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;

/**
 * Deletes the journal of a peer that has stopped and is no longer a member of its group. If a peer
 * with the same name is added to the group later, it starts as a new one.
 */
public record JournalEraser(RaftStore store) {
  /**
   * The actor that deletes the journal and then stops.
   *
   * @param ended called at the end: with the error if the journal could not be deleted, otherwise
   *     with an empty value
   */
  public Props props(Consumer<Optional<Throwable>> ended) {
    return Props.create(PersistentEraser.class, () -> new PersistentEraser(ended));
  }

  /**
   * An inner class, because the constructor of the superclass calls {@link #journalPluginId} before
   * the fields of this class are set.
   */
  private final class PersistentEraser extends AbstractPersistentActor {
    private final Consumer<Optional<Throwable>> ended;

    private PersistentEraser(Consumer<Optional<Throwable>> ended) {
      this.ended = ended;
    }

    @Override
    public String persistenceId() {
      return store.persistenceId();
    }

    @Override
    public String journalPluginId() {
      return store.journalPluginId();
    }

    @Override
    public String snapshotPluginId() {
      return RaftStore.NO_SNAPSHOTS;
    }

    /** Replays no events; only the last sequence number is needed. */
    @Override
    public Recovery recovery() {
      return Recovery.none();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(RecoveryCompleted.class, completed -> deleteMessages(lastSequenceNr()))
          .build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(DeleteMessagesSuccess.class, deleted -> end(Optional.empty()))
          .match(DeleteMessagesFailure.class, failed -> end(Optional.of(failed.cause())))
          .build();
    }

    @Override
    public void onRecoveryFailure(Throwable cause, scala.Option<Object> event) {
      end(Optional.of(cause));
    }

    private void end(Optional<Throwable> failure) {
      ended.accept(failure);
      getContext().stop(getSelf());
    }
  }
}
