package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.pekko.JournalReplay;
import io.pekkoraft.internal.core.common.pekko.PortableActors;
import io.pekkoraft.internal.core.common.pekko.PortableReceive;
import io.pekkoraft.internal.core.common.pekko.RecoveryPermitMailbox;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesNotRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PersistenceFailed;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the term, the vote and the log of a peer as {@link PeerEvent}s in a Pekko Persistence
 * journal. This record holds the settings, and {@link #factory} provides the <em>persistence
 * actor</em>, a child of the peer that performs the writes. The peer does not persist the events
 * itself, because a persistent actor handles no messages while it persists, and the peer must keep
 * receiving heartbeats.
 *
 * <p>The persistence actor also replays the journal when the peer starts, reads old log entries
 * back for followers that are far behind, and deletes the events that are no longer needed.
 *
 * <p>The persistence actor is a classic persistent actor, because a typed persistent actor can
 * delete events only after it has saved a snapshot in Pekko's snapshot store, which peers do not
 * use.
 *
 * @param persistenceId the persistence id under which the peer's events are stored
 * @param journalPluginId the path of the journal plugin in the configuration
 * @param keepBytes the maximum size of the entries that are retained for followers after a
 *     snapshot, apart from the extra allowance in {@link Retain}
 */
public record PeerPersistence(String persistenceId, String journalPluginId, long keepBytes) {
  /**
   * The id of the plugin that disables Pekko's snapshot store. Peers write their snapshots to files
   * instead.
   */
  static final String NO_SNAPSHOT_PERSISTENCE = "pekko.persistence.no-snapshot-store";

  /** The prefix of a peer's persistence id. The rest of the id is {@code group/peer}. */
  public static final String ID_PREFIX = "raft|";

  private static final Logger LOG = LoggerFactory.getLogger(PeerPersistence.class);

  /** Starts the persistence actor of a peer. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Spawns the persistence actor as a child of the peer.
     *
     * @param peer the actor context of the peer
     * @param replyTo receives {@link SelfMessage.Recovered} first, and then {@link Stored} for each
     *     write. After {@link PersistenceFailed}, the persistence actor has stopped, and it is
     *     unknown whether the last write is on disk
     */
    ActorRef<Command> spawn(ActorContext<?> peer, ActorRef<SelfMessage> replyTo, String dispatcher);
  }

  /**
   * Compares the peer's journal with its other data. The persistence actor calls the guard before
   * it informs the peer, and fails if the guard throws.
   */
  public interface Guard {
    Guard NONE = new Guard() {};

    default void recovered(SelfMessage.Recovered journal) {}

    /** Called when the peer's membership in {@code group} has become durable. */
    default void joined(GroupId group) {}
  }

  /** A request from the peer to its persistence actor. */
  public sealed interface Command {}

  /**
   * Writes {@code events} atomically.
   *
   * @param lastEventNumber identifies the write in the {@link Stored} reply. A {@link
   *     PeerEventWriter} passes the number that it assigned to the last of these events
   */
  public record Write(long lastEventNumber, List<PeerEvent> events) implements Command {}

  /**
   * Reads the durable log entry at {@code index} from the journal, together with neighboring
   * entries up to a total of about {@code maxBytes}. The reply is a {@link SelfMessage.JournalRead}
   * with the same {@code number}.
   */
  public record Read(long number, LogIndex index, long maxBytes) implements Command {}

  /**
   * Sets which log entries the journal retains even though a snapshot includes them. Retained
   * entries let a leader bring a follower up to date without sending it a snapshot.
   *
   * @param after the entries after this index are retained, up to a total size of {@code
   *     keepBytes}. Normally, this is an index up to which all peers have stored the log
   * @param pinnedAfter if present, the index after which a follower that is catching up from a
   *     snapshot needs the entries
   * @param pinBytes the number of bytes by which the entries after {@code pinnedAfter} may exceed
   *     {@code keepBytes}
   */
  public record Retain(LogIndex after, Optional<LogIndex> pinnedAfter, long pinBytes)
      implements Command {
    /**
     * Retains all entries, up to {@code keepBytes}. This value applies until the peer requests a
     * different one.
     */
    static final Retain ALL = unpinned(LogIndex.ZERO);

    public static Retain unpinned(LogIndex after) {
      return new Retain(after, Optional.empty(), 0);
    }
  }

  /**
   * Stops retaining the log entries up to and including {@code through} for followers, even if a
   * {@link Retain} request asks for them. Entries are released in blocks, so they may remain if
   * their block also contains later entries that are still retained. The request does not delete
   * anything itself. It takes effect when the next snapshot is recorded or the next {@code Retain}
   * request arrives.
   */
  record Discard(LogIndex through) implements Command {}

  /** Notifies the persistence actor that the replay of its journal has completed or failed. */
  private record ReplayEnded(Optional<Throwable> failure) {}

  private record Marked(Write write) {}

  public static String persistenceId(String group, PeerId peer) {
    return ID_PREFIX + group + "/" + peer.value();
  }

  /**
   * Returns a factory that spawns the persistence actor with these settings.
   *
   * @param journalLoss supplies a number that identifies the last loss of acknowledged writes that
   *     the journal has detected, including a loss detected before a restart, or 0 if it has
   *     detected no loss. The supplier is called after the replay
   */
  public Factory factory(LongSupplier journalLoss) {
    return factory(journalLoss, NodeUpgrade.OF_NEW_NODES, Guard.NONE);
  }

  /**
   * Like {@link #factory(LongSupplier)}, but each write waits until the data directory is marked
   * with the format version that the write needs, and a guard checks the peer's other data.
   */
  public Factory factory(LongSupplier journalLoss, NodeUpgrade upgrade, Guard guard) {
    return (peer, replyTo, dispatcher) -> {
      var props =
          PortableActors.props(
                  PersistentPersistence.class,
                  () -> new PersistentPersistence(replyTo, journalLoss, upgrade, guard))
              .withDispatcher(dispatcher);
      return Adapter.toTyped(Adapter.actorOf(peer, props, "persistence"));
    };
  }

  /**
   * The persistence actor. It is an inner class so that it can read the settings from the enclosing
   * record: the constructor of the superclass calls {@link #journalPluginId} before the fields of
   * this class are set.
   */
  private final class PersistentPersistence extends AbstractPersistentActor
      implements RecoveryPermitMailbox.Exempt {
    private final ActorRef<SelfMessage> peer;
    private final LongSupplier journalLoss;
    private final NodeUpgrade upgrade;
    private final Guard guard;
    private final RecoveredState state = new RecoveredState();
    private final RetainedLog retained = new RetainedLog(keepBytes);
    private Retain needed = Retain.ALL;
    private long deletedThrough;
    private int unconfirmedEvents;

    private PersistentPersistence(
        ActorRef<SelfMessage> peer, LongSupplier journalLoss, NodeUpgrade upgrade, Guard guard) {
      this.guard = guard;
      this.journalLoss = journalLoss;
      this.upgrade = upgrade;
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
      return NO_SNAPSHOT_PERSISTENCE;
    }

    /**
     * Limits Pekko's own recovery to reading the last sequence number. The actor then replays the
     * events itself, in pages, because the entries that are retained for followers may not fit in
     * memory.
     */
    @Override
    public Recovery recovery() {
      return Recovery.none();
    }

    @Override
    public Receive createReceiveRecover() {
      return PortableReceive.builder()
          .match(RecoveryCompleted.class, completed -> recover())
          .build();
    }

    private void recover() {
      if (lastSequenceNr() == 0) {
        onRecovered();
      } else {
        replay(1, lastSequenceNr(), new RecoveryListener());
      }
    }

    /**
     * Applies the replayed events to the state of the persistence actor. The callbacks run in the
     * child actor that performs the replay. Sharing the state in this way is safe, because the
     * persistence actor receives no commands until the replay has ended.
     */
    private final class RecoveryListener implements JournalReplay.Listener {
      private final ActorRef<ReplayEnded> persistence = Adapter.toTyped(getSelf());

      @Override
      public long onEvent(long sequenceNr, Object event) {
        state.skipThrough(sequenceNr - 1);
        state.apply((PeerEvent) event);
        retained.apply(sequenceNr, (PeerEvent) event);
        return RetainedLog.bytesOf(event);
      }

      @Override
      public void onCompleted() {
        persistence.tell(new ReplayEnded(Optional.empty()));
      }

      @Override
      public void onFailed(Throwable cause) {
        persistence.tell(new ReplayEnded(Optional.of(cause)));
      }
    }

    private void replay(long from, long to, JournalReplay.Listener listener) {
      var range = new JournalReplay.Range(journalPluginId, persistenceId, from, to);
      getContext()
          .actorOf(
              JournalReplay.props(range, listener)
                  .withDispatcher(getContext().props().dispatcher()));
    }

    private void onRecovered() {
      state.skipThrough(lastSequenceNr());
      try {
        var recovered = state.toRecovered(journalLoss.getAsLong());
        guard.recovered(recovered);
        peer.tell(recovered);
      } catch (RuntimeException e) {
        fail(e);
      }
    }

    @Override
    public Receive createReceive() {
      return PortableReceive.builder()
          .match(Write.class, this::writeWhenMarked)
          .match(Status.Failure.class, failure -> fail(failure.cause()))
          .match(Marked.class, marked -> onWrite(marked.write()))
          .match(Read.class, this::onRead)
          .match(Retain.class, this::onRetain)
          .match(Discard.class, discard -> retained.discardThrough(discard.through()))
          .match(
              ReplayEnded.class,
              ended -> ended.failure().ifPresentOrElse(this::fail, this::onRecovered))
          .match(DeleteMessagesSuccess.class, deleted -> {})
          .match(DeleteMessagesFailure.class, this::onDeleteFailed)
          .build();
    }

    /**
     * Delays a write while the data directory is being marked. Later writes cannot overtake the
     * delayed write, because a peer that has log entries sends one write at a time.
     */
    private void writeWhenMarked(Write write) {
      for (var event : write.events()) {
        if (event instanceof PeerEvent.EntriesAppended appended) {
          appended
              .entries()
              .forEach(LogEntry.Kind.FORMAT, (entry, slot) -> upgrade.holds(entry.version()));
        }
      }
      if (upgrade.isMarked()) {
        onWrite(write);
      } else {
        var self = getSelf();
        upgrade.whenMarked(
            () -> self.tell(new Marked(write), self),
            cause -> self.tell(new Status.Failure(cause), self));
      }
    }

    /**
     * Persists the events of a write. If any of the events contradicts the earlier events, nothing
     * is written and the persistence actor fails.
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
      PortableActors.persistAll(
          this,
          events,
          // Pekko calls this handler once for each event, after all events have been written.
          event -> {
            retained.apply(lastSequenceNr(), event);
            if (--unconfirmedEvents == 0) {
              onStored(write);
            }
          });
    }

    /**
     * Adds the peer's current {@code Completeness} event to a write that contains {@code
     * PeerCreated} or {@code Compacted}. The added event records whether the journal contains
     * everything that the peer has acknowledged.
     *
     * <p>A replay may begin at such a write, and would then find no earlier {@code Completeness}
     * event. {@code PeerCreated} is the first event of a journal, so nothing precedes it. {@code
     * Compacted} records a snapshot, and the events before it are eventually deleted. {@code
     * Completeness.INITIAL} is not written, because a replay assumes that value by default.
     */
    private List<PeerEvent> withCompleteness(List<PeerEvent> events) {
      var completeness = state.completeness();
      if (completeness.equals(PeerEvent.Completeness.INITIAL)
          || events.stream()
              .noneMatch(event ->
                  event instanceof PeerEvent.PeerCreated || event instanceof PeerEvent.Compacted)) {
        return events;
      }
      state.apply(completeness);
      return Stream.concat(events.stream(), Stream.of(completeness)).toList();
    }

    private void onStored(Write write) {
      if (!write.events().isEmpty()
          && write.events().getLast() instanceof PeerEvent.GroupJoined joined) {
        try {
          guard.joined(joined.group());
        } catch (RuntimeException e) {
          fail(e);
          return;
        }
      }
      peer.tell(new Stored(write.lastEventNumber()));
      if (write.events().stream().anyMatch(PeerEvent.Compacted.class::isInstance)) {
        deleteUnneeded();
      }
    }

    private void onRead(Read read) {
      retained
          .locate(read.index(), read.maxBytes())
          .ifPresentOrElse(
              page ->
                  replay(
                      page.firstEvent(),
                      page.lastEvent(),
                      new PageReader(read.number(), page, peer)),
              () -> peer.tell(new EntriesNotRead(read.number())));
    }

    private void onRetain(Retain retain) {
      needed = retain;
      deleteUnneeded();
    }

    private void deleteUnneeded() {
      retained.trim(needed);
      var lastUnneeded =
          Math.min(lastSequenceNr() - state.neededEvents(), retained.firstEvent() - 1);
      if (lastUnneeded > deletedThrough) {
        deletedThrough = lastUnneeded;
        deleteMessages(lastUnneeded);
      }
    }

    private void onDeleteFailed(DeleteMessagesFailure failed) {
      deletedThrough = 0;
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
      peer.tell(new PersistenceFailed(cause));
      getContext().stop(getSelf());
    }
  }
}
