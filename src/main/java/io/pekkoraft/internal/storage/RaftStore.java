package io.pekkoraft.internal.storage;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.protocol.SelfMessage;
import io.pekkoraft.internal.protocol.SelfMessage.StoreFailed;
import io.pekkoraft.internal.protocol.SelfMessage.Stored;
import java.util.List;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the term, the vote and the log of a peer, in a child actor. The peer does not persist
 * them itself, because a persistent actor handles no messages while it persists, and the peer must
 * keep receiving heartbeats.
 *
 * <p>It is a classic actor, because a typed one deletes only events that a snapshot in Pekko's
 * snapshot store includes.
 *
 * @param persistenceId identifies the journal
 * @param journalPluginId the path of the journal plugin in the configuration
 */
public record RaftStore(String persistenceId, String journalPluginId) {
  /** Peers write snapshots to files, and not to Pekko's snapshot store. */
  static final String NO_SNAPSHOTS = "pekko.persistence.no-snapshot-store";

  private static final Logger LOG = LoggerFactory.getLogger(RaftStore.class);

  /** Starts the store of a peer. */
  @FunctionalInterface
  public interface Factory {
    /**
     * @param peer the parent of the store
     * @param replyTo receives {@link SelfMessage.Recovered} first, then {@link Stored} for each
     *     write. If it receives {@link StoreFailed}, the store has stopped, and it is unknown
     *     whether the last write is on disk
     */
    ActorRef<Write> spawn(ActorContext<?> peer, ActorRef<SelfMessage> replyTo, String dispatcher);
  }

  /**
   * Writes all {@code events} or none.
   *
   * @param staged the number of the last of these events, which {@link Stored} confirms
   */
  public record Write(long staged, List<StoreEvent> events) {}

  public static String persistenceId(String group, PeerId peer) {
    return "raft|" + group + "/" + peer.value();
  }

  /** See {@link Factory}. */
  public ActorRef<Write> spawn(
      ActorContext<?> peer, ActorRef<SelfMessage> replyTo, String dispatcher) {
    var props =
        Props.create(PersistentStore.class, () -> new PersistentStore(replyTo))
            .withDispatcher(dispatcher);
    return Adapter.toTyped(Adapter.actorOf(peer, props, "store"));
  }

  /**
   * An inner class, because the constructor of the superclass calls {@link #journalPluginId},
   * before fields of this class are set.
   */
  private final class PersistentStore extends AbstractPersistentActor {
    private final ActorRef<SelfMessage> peer;
    private final RecoveredState state = new RecoveredState();
    private int unconfirmed;

    private PersistentStore(ActorRef<SelfMessage> peer) {
      this.peer = peer;
    }

    @Override
    public String persistenceId() {
      return persistenceId;
    }

    @Override
    public String journalPluginId() {
      return journalPluginId;
    }

    @Override
    public String snapshotPluginId() {
      return NO_SNAPSHOTS;
    }

    @Override
    public Recovery recovery() {
      return Recovery.create(SnapshotSelectionCriteria.none());
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(StoreEvent.class, state::apply)
          .match(RecoveryCompleted.class, completed -> onRecovered())
          .build();
    }

    private void onRecovered() {
      try {
        peer.tell(state.toRecovered());
      } catch (RuntimeException e) {
        // Pekko calls onRecoveryFailure only for errors before the end of the replay.
        fail(e);
      }
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(Write.class, this::onWrite)
          .match(DeleteMessagesSuccess.class, deleted -> {})
          .match(DeleteMessagesFailure.class, this::onNotDeleted)
          .build();
    }

    /**
     * Persists the events. If one of them contradicts the state, none is written and the store
     * fails.
     */
    private void onWrite(Write write) {
      try {
        write.events().forEach(state::apply);
      } catch (RuntimeException e) {
        fail(e);
        return;
      }
      unconfirmed = write.events().size();
      persistAll(
          write.events(),
          event -> { // Pekko calls this once for each event, after all of them are written.
            if (--unconfirmed == 0) {
              onStored(write);
            }
          });
    }

    private void onStored(Write write) {
      peer.tell(new Stored(write.staged()));
      var unneeded = lastSequenceNr() - state.neededEvents();
      if (unneeded > 0
          && write.events().stream().anyMatch(StoreEvent.Compacted.class::isInstance)) {
        deleteMessages(unneeded);
      }
    }

    private void onNotDeleted(DeleteMessagesFailure failed) {
      LOG.warn(
          "Could not delete the events of persistence id {} up to sequence number {}. This is tried"
              + " again after the next snapshot. If it fails again, check the journal: {}",
          persistenceId,
          failed.toSequenceNr(),
          failed.cause().toString());
    }

    // Failures. The peer logs them.

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      fail(cause);
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
      fail(cause);
    }

    @Override
    public void onRecoveryFailure(Throwable cause, scala.Option<Object> event) {
      fail(cause);
    }

    private void fail(Throwable cause) {
      peer.tell(new StoreFailed(cause));
      getContext().stop(getSelf());
    }
  }
}
