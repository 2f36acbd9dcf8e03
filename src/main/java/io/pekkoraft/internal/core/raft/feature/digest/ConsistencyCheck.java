package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateReport;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reports the fingerprint of this peer's state to the leader, so that the leader can detect peers
 * whose states have diverged, for example because a command handler is not deterministic. This
 * feature runs on every peer, and {@link LeaderDigests} compares the results on the leader.
 *
 * <p>A fingerprint is reported only right after a no-op entry has been applied. All peers apply the
 * no-op at the same index, so their states must be equal at that point.
 */
public final class ConsistencyCheck implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final StateTrust trust;
  private final StateFingerprints fingerprints;
  private Consumer<StateReport> recipient = report -> {};
  private boolean digesting;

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
      StateTrust trust,
      StateFingerprints fingerprints) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.trust = trust;
    this.fingerprints = fingerprints;
    this.checkedAtNanos = context.nanoTime();
  }

  @Override
  public void addHandlers(Handlers handlers) {
    // A peer of release 0.4.0 computes its digest by other rules, so it can't be compared.
    handlers.add(StateDigestReply.class, ignored -> {});
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    if (!leader.equals(Optional.of(state.id()))) {
      recipient = report -> leader.ifPresent(to -> outbox.sendNow(to, report));
    }
  }

  /** Passes the reports to {@code comparison} for as long as this peer leads. */
  void reportTo(Consumer<StateReport> comparison) {
    recipient = comparison;
  }

  /**
   * Records whether the applied entry may have changed the state. After a no-op, starts to compute
   * a fingerprint, unless one is already being computed, or the no-op is far behind the commit
   * index and a later one is committed.
   */
  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (!entry.isNoOp()) {
      stateChanged |= StateFingerprints.mayChangeState(entry.kind());
      return;
    }
    stateChanged = false;
    noOpPending = false;
    checkedAtNanos = context.nanoTime();
    if (!digesting
        && entry.term().equals(state.term())
        && (isNearCommitIndex(index) || !hasLaterNoOp(index))
        && fingerprints.areAvailable()
        && trust.mayAnswer()) {
      digesting = true;
      fingerprints.compute(result -> {
        digesting = false;
        result.ifPresent(it ->
            recipient.accept(
                new StateReport(state.id(), state.term(), state.incarnation(), index, it)));
      });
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

  /** Under a high load, even the latest no-op can be far behind the commit index. */
  private boolean hasLaterNoOp(LogIndex index) {
    var log = state.log();
    for (var later = index.next(); log.committed().isAtLeast(later); later = later.next()) {
      if (log.entry(later).isNoOp()) {
        return true;
      }
    }
    return false;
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
            >= context.settings().limits().stateCheckInterval().toNanos()
        && fingerprints.areAvailable();
  }

  void noOpAppended() {
    noOpPending = true;
  }
}
