package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.List;
import java.util.Optional;

/**
 * Applies the entries that quarantine or release this peer's state, and keeps a quarantined peer
 * from leading and answering. {@link StateTrust} has the rules.
 *
 * <p>A quarantined peer still votes, stores entries and applies them. It therefore still counts
 * toward a quorum, and an operator can still choose this peer's state.
 */
public final class QuarantineGuard implements PeerFeature {
  private final PeerContext context;
  private final ApplierView applier;
  private final PeerSnapshots snapshots;
  private final PeerState state;
  private final StateTrust trust;
  private Optional<StateQuarantine> published = Optional.empty();
  private LogIndex searchedThrough = LogIndex.ZERO;

  public QuarantineGuard(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      PeerSnapshots snapshots,
      StateTrust trust) {
    this.context = context;
    this.applier = applier;
    this.snapshots = snapshots;
    this.state = state;
    this.trust = trust;
    // The peer may have applied these entries before a crash, but has forgotten its commit index.
    state.log().forEach(LogEntry.Kind.STATE_REPAIR, this::announce);
    state.log().forEach(LogEntry.Kind.DIVERGENCE, this::announce);
  }

  private void announce(LogIndex index, LogEntry entry) {
    if (index.isAfter(applier.lastApplied()) && trust.quarantine().isEmpty()) {
      quarantineBy(index, entry).ifPresent(it -> trust.announce(state.log().at(index), it));
    }
  }

  private Optional<StateQuarantine> quarantineBy(LogIndex index, LogEntry entry) {
    return entry.kind() == LogEntry.Kind.DIVERGENCE
        ? Divergence.of(entry).quarantineOf(StateHolder.of(state), trust.answeredThrough())
        : RepairSource.of(entry).quarantineOf(StateHolder.of(state), index);
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() == LogEntry.Kind.STATE_REPAIR) {
      applier.setDifferences(new KnownDifferences(List.of(), quarantineBy(index, entry)));
    } else if (entry.kind() == LogEntry.Kind.DIVERGENCE) {
      applier.setDifferences(
          Divergence.of(entry)
              .addTo(
                  applier.runtime().differences(), StateHolder.of(state), trust.answeredThrough()));
    } else {
      return;
    }
    // Every peer preserves its state, which a replay with a corrected handler would not reproduce.
    snapshots.takeSoon(index);
  }

  @Override
  public boolean forbids(Action action) {
    return switch (action) {
      case LEAD -> !trust.mayLead();
      case ACCEPT_COMMANDS -> trust.quarantine().isPresent();
      case ANSWER_READS -> !trust.mayAnswer();
      case VOTE, CAMPAIGN, ACKNOWLEDGE -> false;
    };
  }

  @Override
  public Optional<String> whyNotServing() {
    return trust.quarantine().map(_ -> trust.refusal());
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    onStateChanged();
  }

  @Override
  public void onStateChanged() {
    Optional<StateQuarantine> current = trust.quarantine();
    if (!current.equals(published)) {
      published = current;
      context.publish(
          current.isPresent()
              ? new RaftEvent.StateQuarantined(
                  state.group(), state.id(), current.get().description(state.group()))
              : new RaftEvent.StateRepaired(state.group(), state.id()));
    }
  }

  /** A quarantined state is given up only for one that an operator has chosen. */
  @Override
  public void onPeerMessage(PeerMessage message) {
    if (!trust.mayLead()
        && message instanceof AppendEntries
        && (trust.hasFailedReplay() ? hasCommittedRepair() : isSupersededAndPreserved())) {
      state.requireSnapshot();
    }
  }

  /** Searches the entries that a peer with a failed replay does not apply. */
  private boolean hasCommittedRepair() {
    searchedThrough = searchedThrough.max(applier.lastApplied());
    while (state.log().committed().isAfter(searchedThrough)) {
      if (state.log().entry(searchedThrough.next()).kind() == LogEntry.Kind.STATE_REPAIR) {
        return true;
      }
      searchedThrough = searchedThrough.next();
    }
    return false;
  }

  /** A superseded peer first takes its own snapshot, of which a copy is kept. */
  private boolean isSupersededAndPreserved() {
    return applier
        .runtime()
        .differences()
        .own()
        .filter(it -> it.cause() == StateQuarantine.Cause.SUPERSEDED)
        .filter(it -> snapshots.includes(it.foundAt()) || snapshots.whyNotTaken().isPresent())
        .isPresent();
  }

  public Optional<Problem> problem() {
    return trust
        .quarantine()
        .map(it -> Problem.of(Problem.Kind.STATE_DIVERGED, it.description(state.group())));
  }
}
