package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.Outvoted;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Optional;

/**
 * Applies the entries that quarantine or release this peer's state, and keeps a quarantined peer
 * from leading and answering. {@link StateTrust} has the rules.
 *
 * <p>A quarantined peer still votes, stores entries and applies them. The group therefore tolerates
 * as many failures as before, and an operator can still choose this peer's state.
 */
public final class QuarantineGuard implements PeerFeature {
  private final PeerContext context;
  private final Outbox outbox;
  private final Applier<?> applier;
  private final PeerSnapshots snapshots;
  private final PeerState state;
  private final StateTrust trust;
  private Optional<StateQuarantine> published = Optional.empty();

  public QuarantineGuard(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      Applier<?> applier,
      PeerSnapshots snapshots,
      StateTrust trust) {
    this.context = context;
    this.outbox = outbox;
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
        ? Divergence.of(entry).quarantineOf(StateHolder.of(state))
        : RepairSource.of(entry).quarantineOf(StateHolder.of(state), index);
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (entry.kind() == LogEntry.Kind.STATE_REPAIR) {
      applier.setQuarantine(quarantineBy(index, entry));
    } else if (entry.kind() == LogEntry.Kind.DIVERGENCE) {
      applier.setQuarantine(applier.runtime().quarantine().or(() -> quarantineBy(index, entry)));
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

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendEntries && !trust.isRepairSource() && !state.needsSnapshot()) {
      trust.quarantine().ifPresent(it -> seekRepair(it, message.from()));
    }
  }

  /** An outvoted state waits for the operator's choice. Any other is replaced by the leader's. */
  private void seekRepair(StateQuarantine quarantine, PeerId leader) {
    switch (quarantine.cause()) {
      case OUTVOTED, NO_MAJORITY ->
          outbox.sendNow(
              leader,
              new Outvoted(state.id(), state.term(), quarantine.equalAt(), quarantine.foundAt()));
      case REPLAY_DIFFERS -> state.requireSnapshot();
      case SUPERSEDED -> {
        // Wait for the peer's own snapshot, of which a copy is kept.
        if (applier.lastApplied().isAtLeast(quarantine.foundAt())
            && (snapshots.includes(quarantine.foundAt()) || snapshots.whyNotTaken().isPresent())) {
          state.requireSnapshot();
        }
      }
    }
  }

  public Optional<Problem> problem() {
    return trust
        .quarantine()
        .map(it -> Problem.of(Problem.Kind.STATE_DIVERGED, it.description(state.group())));
  }
}
