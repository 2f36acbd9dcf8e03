package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.persistence.RecoveredState;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The in-memory journal of a {@link ProbedPeer}. Unless the test has stalled it, the journal
 * completes each write synchronously on the peer's thread, so the peer is idle whenever its mailbox
 * is empty. The methods are synchronized because the test's thread also uses the journal.
 */
final class ProbedJournal implements PeerPersistence.Factory {
  private final List<PeerEvent> events = new ArrayList<>();
  private final List<Runnable> unfinishedWrites = new ArrayList<>();
  private final RpcTranslation translation;
  private boolean isStalled;

  /**
   * Creates a journal with the events of a peer that has bootstrapped its group with the
   * configuration {@code founders} and has reached {@code state}.
   */
  ProbedJournal(Configuration founders, Persisted state, RpcTranslation translation) {
    this.translation = translation;
    events.add(new PeerEvent.PeerCreated(RpcTranslation.INCARNATION));
    events.add(new PeerEvent.GroupJoined(RpcTranslation.GROUP_ID, founders));
    if (state.currentTerm().isNewerThan(Term.ZERO)) {
      events.add(new PeerEvent.TermStarted(state.currentTerm()));
    }
    state.votedFor().ifPresent(id -> events.add(new PeerEvent.VoteCast(state.currentTerm(), id)));
    if (!state.log().isEmpty()) {
      events.add(new PeerEvent.EntriesAppended(LogIndex.of(1), translation.pack(state.log())));
    }
  }

  /**
   * Replays the journal to a peer that is starting, and returns the reference to which the peer
   * sends its writes. Any writes that were stalled before the restart are lost.
   */
  @Override
  public synchronized ActorRef<PeerPersistence.Command> spawn(
      ActorContext<?> peer, ActorRef<SelfMessage> replyTo, String dispatcher) {
    unfinishedWrites.clear();
    isStalled = false;
    replyTo.tell(replay());
    return StubActorRef.of(peer.getSystem(), command -> receive(command, replyTo));
  }

  private synchronized void receive(PeerPersistence.Command command, ActorRef<SelfMessage> peer) {
    if (command instanceof PeerPersistence.Write write) {
      unfinishedWrites.add(() -> {
        events.addAll(write.events());
        peer.tell(new SelfMessage.Stored(write.lastEventNumber()));
      });
      finishWritesUnlessStalled();
    } else if (command instanceof PeerPersistence.Read read) {
      peer.tell(new SelfMessage.EntriesNotRead(read.number()));
    }
  }

  synchronized void setStalled(boolean stalled) {
    isStalled = stalled;
    finishWritesUnlessStalled();
  }

  private void finishWritesUnlessStalled() {
    while (!isStalled && !unfinishedWrites.isEmpty()) {
      unfinishedWrites.remove(0).run();
    }
  }

  synchronized Persisted persisted() {
    var recovered = replay();
    return new Persisted(
        recovered.term(), recovered.votedFor(), translation.unpack(recovered.entries()));
  }

  private SelfMessage.Recovered replay() {
    var state = new RecoveredState();
    events.forEach(state::apply);
    return state.toRecovered(/* journalLoss= */ 0);
  }
}
