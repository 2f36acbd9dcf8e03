package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.leader.HeartbeatSender;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateReport;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The leader's part in detecting peers whose state machine states have diverged. The leader appends
 * a no-op entry from time to time, and each peer normally reports the fingerprint of its state
 * after applying that entry; see {@link ConsistencyCheck}. If the states differ, the leader
 * publishes {@link RaftEvent.StateDiverged}, and appends a {@link Divergence}, which quarantines
 * the peers outside an agreeing majority.
 *
 * <p>A difference between state machines that keep their data on disk is only reported. A snapshot
 * does not contain their data, so it could not repair them. The event store's scrub does that.
 */
public final class LeaderDigests implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final StateTrust trust;
  private final ConsistencyCheck check;
  private final Replicator replicator;
  private final LeadershipTransfer transfer;
  private final HeartbeatSender heartbeats;
  private final StateDigestComparison comparison;

  /** The followers that have asked for a snapshot, which an unfit follower would not receive. */
  private final Set<PeerId> needingSnapshot = new TreeSet<>();

  public LeaderDigests(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      StateTrust trust,
      ConsistencyCheck check,
      LeaderParts leader) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.trust = trust;
    this.check = check;
    this.replicator = leader.replicator();
    this.transfer = leader.transfer();
    this.heartbeats = leader.heartbeats();
    this.comparison = new StateDigestComparison(state.id());
    // An earlier index may precede a repair, or a divergence that a former leader has decided.
    comparison.restartAt(replicator.firstOwnIndex());
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(StateReport.class, this::compare);
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    check.reportTo(this::compare);
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof PeerMessage.SnapshotRequest) {
      needingSnapshot.add(message.from());
    }
  }

  @Override
  public void onRoleEnd() {
    check.reportTo(report -> {});
  }

  @Override
  public void onHeartbeat() {
    quarantineOutvoted();
    if (check.isDue() && !transfer.isUnderWay()) {
      check.noOpAppended();
      replicator.append(LogEntry.noOp(state.term()));
      replicator.sendNewEntriesToAll();
    }
  }

  private void compare(StateReport report) {
    for (var difference : comparison.add(report)) {
      context.publish(
          new RaftEvent.StateDiverged(
              state.group(),
              state.id(),
              difference.follower(),
              difference.equalAt(),
              difference.differentAt()));
    }
    quarantineOutvoted();
  }

  private void quarantineOutvoted() {
    if (!context.isWriteThrough() && !transfer.isUnderWay()) {
      comparison
          .decide(state.configuration(), this::mayStillReport, context.nanoTime())
          .ifPresent(this::append);
    }
  }

  private boolean mayStillReport(PeerId voter) {
    return voter.equals(state.id())
        || replicator.followers().recentlyHeard().contains(voter) && !known().isOutvoted(voter);
  }

  private void append(Divergence divergence) {
    var index = replicator.append(divergence.toEntry(state.term()));
    replicator.sendNewEntriesToAll();
    comparison.decided(divergence, index);
    divergence
        .quarantineOf(StateHolder.of(state), trust.answeredThrough())
        .ifPresent(it -> trust.announce(state.log().at(index), it));
  }

  private KnownDifferences known() {
    return applier.runtime().differences();
  }

  /** Forgets all reports, because the entry at {@code index} replaces the followers' states. */
  void repairAppended(LogIndex index) {
    comparison.restartAt(index);
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() == LogEntry.Kind.DIVERGENCE) {
      // The followers need the commit index before an outvoted leader steps down.
      heartbeats.sendImmediately();
    } else if ((entry.kind() == LogEntry.Kind.COMMAND
            || entry.kind() == LogEntry.Kind.SESSION_COMMAND)
        && index.isAfter(replicator.firstOwnIndex())) {
      trust.onAnswered(index);
    }
  }

  @Override
  public Optional<String> whyUnfit(PeerId follower) {
    return whyIndispensable(follower).filter(_ -> !needingSnapshot.contains(follower));
  }

  @Override
  public Optional<String> whyIndispensable(PeerId member) {
    return known().isOutvoted(member)
        ? Optional.of(
            "Its state differs from that of other peers, and may be the only right one. Run"
                + " `pekko-raft ctl repair-state` first.")
        : Optional.empty();
  }

  /** Returns one {@code Difference} for each current follower whose state is known to differ. */
  public List<Difference> differences() {
    var all =
        context.isWriteThrough()
            ? comparison.differences().stream()
            : known().outvoted().stream()
                .map(it -> new Difference(it.peer(), it.equalAt(), it.differentAt()));
    return all.filter(difference -> replicator.followers().contains(difference.follower()))
        .toList();
  }
}
