package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.internal.core.common.pekko.PortableActors;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.pekko.RecoveryPermitMailbox;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;

/**
 * Deletes the journal of a peer that has stopped and is no longer a member of its group. The
 * journal consists of the Pekko Persistence events in which {@link PeerPersistence} stores the
 * peer's term, vote and log. If a peer with the same name is added to the group later, it starts
 * with an empty journal and counts as a new incarnation, that is, as a different peer that has none
 * of the old peer's votes or entries.
 */
public record JournalEraser(PeerPersistence persistence) {
  /**
   * Returns the props of an actor that deletes the journal and then stops.
   *
   * @param onDone receives the error if the journal could not be deleted, and an empty value if the
   *     journal was deleted
   */
  public Props props(Consumer<Optional<Throwable>> onDone) {
    return PortableActors.props(PersistentEraser.class, () -> new PersistentEraser(onDone));
  }

  /**
   * The persistent actor that deletes the events. It is an inner class so that it can read the
   * settings from the enclosing record: the constructor of the superclass calls {@link
   * #journalPluginId} before the fields of this class are set.
   */
  private final class PersistentEraser extends AbstractPersistentActor
      implements RecoveryPermitMailbox.Exempt {
    private final Consumer<Optional<Throwable>> onDone;

    private PersistentEraser(Consumer<Optional<Throwable>> onDone) {
      this.onDone = onDone;
    }

    @Override
    public String persistenceId() {
      return persistence.persistenceId();
    }

    @Override
    public String journalPluginId() {
      return persistence.journalPluginId();
    }

    @Override
    public String snapshotPluginId() {
      return PeerPersistence.NO_SNAPSHOT_PERSISTENCE;
    }

    /** Disables the replay of events, because only the last sequence number is needed. */
    @Override
    public Recovery recovery() {
      return Recovery.none();
    }

    @Override
    public Receive createReceiveRecover() {
      return PortableReceive.builder()
          .match(RecoveryCompleted.class, completed -> deleteMessages(lastSequenceNr()))
          .build();
    }

    @Override
    public Receive createReceive() {
      return PortableReceive.builder()
          .match(DeleteMessagesSuccess.class, deleted -> finish(Optional.empty()))
          .match(DeleteMessagesFailure.class, failed -> finish(Optional.of(failed.cause())))
          .build();
    }

    @Override
    public void onRecoveryFailure(Throwable cause, scala.Option<Object> event) {
      finish(Optional.of(cause));
    }

    private void finish(Optional<Throwable> failure) {
      onDone.accept(failure);
      getContext().stop(getSelf());
    }
  }
}
