package io.pekkoraft.internal.storage;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.protocol.SelfMessage;
import io.pekkoraft.internal.protocol.SelfMessage.StoreFailed;
import io.pekkoraft.internal.protocol.SelfMessage.Stored;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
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
 * <p>The store is a classic persistent actor. A typed one can delete events only after it has saved
 * a snapshot in Pekko's snapshot store, which peers do not use.
 *
 * @param persistenceId identifies the journal
 * @param journalPluginId the path of the journal plugin in the configuration
 */
public record RaftStore(String persistenceId, String journalPluginId) {
  /**
   * The id of the plugin that disables Pekko's snapshot store. Peers write their snapshots to files
   * instead.
   */
  static final String NO_SNAPSHOT_STORE = "pekko.persistence.no-snapshot-store";

  private static final Logger LOG = LoggerFactory.getLogger(RaftStore.class);

  /** Starts the store of a peer. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Spawns the store as a child of the peer.
     *
     * @param peer the context of the peer
     * @param replyTo receives {@link SelfMessage.Recovered} first, then {@link Stored} for each
     *     write. After {@link StoreFailed}, the store has stopped, and it is unknown whether the
     *     last write is on disk
     */
    ActorRef<Write> spawn(ActorContext<?> peer, ActorRef<SelfMessage> replyTo, String dispatcher);
  }

  /**
   * Writes all {@code events} or none.
   *
   * @param lastEventNumber the number that the {@link StoreWriter} gave to the last of these
   *     events; {@link Stored} repeats it
   */
  public record Write(long lastEventNumber, List<StoreEvent> events) {}

  public static String persistenceId(String group, PeerId peer) {
    return "raft|" + group + "/" + peer.value();
  }

  /**
   * Returns a factory for this store.
   *
   * @param journalLoss identifies the last loss of acknowledged writes that the journal has
   *     detected, also before a restart; 0 if there was none. It is read after the replay
   */
  public Factory factory(LongSupplier journalLoss) {
    return (peer, replyTo, dispatcher) -> {
      var props =
          Props.create(PersistentStore.class, () -> new PersistentStore(replyTo, journalLoss))
              .withDispatcher(dispatcher);
      return Adapter.toTyped(Adapter.actorOf(peer, props, "store"));
    };
  }

  /**
   * This is an inner class, because the constructor of the superclass calls {@link
   * #journalPluginId} before the fields of this class are set.
   */
  private final class PersistentStore extends AbstractPersistentActor {
    private final ActorRef<SelfMessage> peer;
    private final LongSupplier journalLoss;
    private final RecoveredState state = new RecoveredState();
    private int unconfirmedEvents;

    private PersistentStore(ActorRef<SelfMessage> peer, LongSupplier journalLoss) {
      this.journalLoss = journalLoss;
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
      return NO_SNAPSHOT_STORE;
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
        peer.tell(state.toRecovered(journalLoss.getAsLong()));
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
          .match(DeleteMessagesFailure.class, this::onDeleteFailed)
          .build();
    }

    /**
     * Persists the events. If one of them contradicts the earlier events, none is written and the
     * store fails.
     */
    private void onWrite(Write write) {
      try {
        write.events().forEach(state::apply);
      } catch (RuntimeException e) {
        fail(e);
        return;
      }
      var events = withCompleteness(write.events());
      unconfirmedEvents = events.size();
      persistAll(
          events,
          event -> { // Pekko calls this once for each event, after all of them are written.
            if (--unconfirmedEvents == 0) {
              onStored(write);
            }
          });
    }

    /** Adds the peer's completeness to a write with which a later replay may begin. */
    private List<StoreEvent> withCompleteness(List<StoreEvent> events) {
      var completeness = state.completeness();
      if (completeness.equals(StoreEvent.Completeness.INITIAL)
          || events.stream()
              .noneMatch(
                  event ->
                      event instanceof StoreEvent.PeerCreated
                          || event instanceof StoreEvent.Compacted)) {
        return events;
      }
      state.apply(completeness);
      return Stream.concat(events.stream(), Stream.of(completeness)).toList();
    }

    private void onStored(Write write) {
      peer.tell(new Stored(write.lastEventNumber()));
      var lastUnneeded = lastSequenceNr() - state.neededEvents();
      if (lastUnneeded > 0
          && write.events().stream().anyMatch(StoreEvent.Compacted.class::isInstance)) {
        deleteMessages(lastUnneeded);
      }
    }

    private void onDeleteFailed(DeleteMessagesFailure failed) {
      LOG.warn(
          "Could not delete the events of persistence id {} up to sequence number {}. The deletion"
              + " is retried after the next snapshot. If this warning repeats, check the journal's"
              + " disk or database. Cause: {}",
          persistenceId,
          failed.toSequenceNr(),
          failed.cause().toString());
    }

    // These overrides replace Pekko's log messages, because the peer logs the failures.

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
