package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.SnapshotWorkers;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;
import org.slf4j.event.Level;

/**
 * Computes digests of this peer's state, so that the leader can detect state divergence. A digest
 * is always computed right after a no-op entry: all peers apply the no-op at the same index, so
 * their states must be equal at that point.
 */
public final class ConsistencyCheck implements PeerFeature {
  /** Larger states are not compared, because each comparison reads the whole state on each peer. */
  private static final long MAX_STATE_BYTES = 32 << 20;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final SnapshotWorkers workers;
  private Optional<PeerId> leader = Optional.empty();
  private boolean digesting;

  /** The digest of the timers at the index whose state is being digested. */
  private long timersDigest;

  /** Whether an entry that may change the state has been applied since the last no-op. */
  private boolean stateChanged;

  /** Whether this peer, as leader, has appended a no-op that it has not applied yet. */
  private boolean noOpPending;

  private long checkedAtNanos;

  public ConsistencyCheck(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      Applier<?> applier,
      SnapshotWorkers workers) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.applier = applier;
    this.workers = workers;
    this.checkedAtNanos = context.nanoTime();
  }

  /** Sends each digest to the leader. On the leader, {@link LeaderDigests} handles the message. */
  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(
        SnapshotProgress.Digested.class,
        result ->
            completed(result)
                .ifPresent(digest -> leader.ifPresent(to -> outbox.sendNow(to, digest))));
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    this.leader = leader;
  }

  /** Records an applied entry. After a no-op, starts to compute a digest if checks are on. */
  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() != LogEntry.Kind.NO_OP) {
      stateChanged |=
          entry.kind() != LogEntry.Kind.CONFIGURATION && entry.kind() != LogEntry.Kind.CLOCK;
      return;
    }
    stateChanged = false;
    noOpPending = false;
    checkedAtNanos = context.nanoTime();
    if (!digesting && isNearCommitIndex(index)) {
      digest(index);
    }
  }

  private void digest(LogIndex index) {
    try {
      var frozenState = context.format().freeze(applier.machineState());
      workers.writer().tell(new SnapshotWriter.Digest(index, frozenState, MAX_STATE_BYTES));
      digesting = true;
      timersDigest = applier.runtime().timers().digest();
    } catch (RuntimeException e) {
      context
          .peerEventLog()
          .log(
              Level.DEBUG,
              "can't capture its state at index {}, so this state is not compared with those of the"
                  + " other peers. Cause: {}",
              index,
              e.toString());
    }
  }

  /**
   * Whether {@code index} is close to the commit index. This keeps a peer that replays a long log
   * after its start from computing a digest at every old no-op.
   */
  private boolean isNearCommitIndex(LogIndex index) {
    return state.log().committed().value() - index.value()
        <= context.settings().limits().maxApplyBatch();
  }

  /** Returns the digest of state and timers; empty if the state has none. */
  Optional<StateDigestReply> completed(SnapshotProgress.Digested result) {
    digesting = false;
    return result.digest().stream()
        .mapToObj(
            digest ->
                new StateDigestReply(
                    state.id(), state.term(), result.index(), digest + timersDigest))
        .findAny();
  }

  /**
   * Whether the leader has to append a no-op so that the states can be compared after it. The
   * previous no-op must have been applied; otherwise the log of a leader without a quorum would
   * keep growing.
   */
  boolean isDue() {
    return stateChanged
        && !noOpPending
        && context.nanoTime() - checkedAtNanos
            >= context.settings().limits().stateCheckInterval().toNanos();
  }

  void noOpAppended() {
    noOpPending = true;
  }
}
