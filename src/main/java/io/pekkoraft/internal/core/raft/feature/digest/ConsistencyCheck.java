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
 * Computes digests (hashes) of this peer's state machine state, so that the leader can detect peers
 * whose states have diverged, for example because a command handler is not deterministic. This
 * feature runs on every peer, and {@link LeaderDigests} compares the results on the leader.
 *
 * <p>A digest is computed only right after a no-op entry has been applied. All peers apply the
 * no-op at the same index, so their states must be equal at that point.
 */
public final class ConsistencyCheck implements PeerFeature {
  /**
   * The maximum number of bytes of the state that are read to compute a digest. A state that needs
   * more is not compared, because each peer would have to read that much for each comparison.
   */
  private static final long MAX_STATE_BYTES = 32 << 20;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final SnapshotWorkers workers;
  private Optional<PeerId> leader = Optional.empty();
  private boolean digesting;

  /**
   * The digest of the state machine's pending timers (the commands that it has scheduled for
   * later), taken at the log index for which the state digest is being computed.
   */
  private long timersDigest;

  /** True if an entry that may change the state has been applied since the last no-op. */
  private boolean stateChanged;

  /**
   * True if this peer, as the leader, has appended a no-op for a comparison and has not applied a
   * no-op since.
   */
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

  /**
   * Adds the handler that sends each computed digest to the leader, if a leader is known. On the
   * leader itself, the handler of {@link LeaderDigests} takes precedence.
   */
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

  /**
   * Records whether the applied entry may have changed the state. After a no-op, starts to compute
   * a digest, unless a digest is already being computed or the no-op is far behind the commit
   * index.
   */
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
   * Returns true if {@code index} is close to the commit index. This check keeps a peer that
   * replays a long log after its start from computing a digest at every old no-op.
   */
  private boolean isNearCommitIndex(LogIndex index) {
    return state.log().committed().value() - index.value()
        <= context.settings().limits().maxApplyBatch();
  }

  /**
   * Records that the computation of a digest has completed, and returns the message for the leader.
   * The message contains the sum of the digests of the state and the timers. Returns empty if no
   * digest of the state could be computed, for example because the state is too large.
   */
  Optional<StateDigestReply> completed(SnapshotProgress.Digested result) {
    digesting = false;
    return result.digest().stream()
        .mapToObj(digest ->
            new StateDigestReply(state.id(), state.term(), result.index(), digest + timersDigest))
        .findAny();
  }

  /**
   * Returns true if the leader should append a no-op to trigger the next comparison, because the
   * state may have changed and the check interval has elapsed. After the leader has appended such a
   * no-op, the result is false until a no-op has been applied, because a leader without a quorum
   * would otherwise keep appending no-ops that it cannot commit.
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
