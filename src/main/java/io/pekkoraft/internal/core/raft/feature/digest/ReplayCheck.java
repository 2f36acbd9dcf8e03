package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.peer.StateTrust;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Verifies that a replay of the log after a restart reproduces the state that the peer had before.
 * Without this check, a handler that was changed without a new version would silently turn an
 * acknowledged fee of 5 into 7 on all peers.
 *
 * <p>Shortly after its state has changed, a peer saves the state's fingerprint next to its
 * snapshots. After a restart, the peer pauses the replay at the index of that fingerprint, and
 * compares. If the two differ, the peer stays paused and takes no snapshot, so that the former
 * release can still rebuild the acknowledged state. Commands after the saved fingerprint are not
 * verified.
 */
public final class ReplayCheck implements PeerFeature {
  private static final SelfMessage SAVE = new SelfMessage.SaveFingerprint();
  private static final Duration MIN_DELAY = Duration.ofSeconds(1);

  /** The next fingerprint waits this many times as long as the last took, to bound the cost. */
  private static final int DELAY_FACTOR = 100;

  private final PeerState state;
  private final ApplierView applier;
  private final PeerSnapshots snapshots;
  private final PeerContext context;
  private final StateTrust trust;
  private final StateFingerprints fingerprints;
  private Optional<Saved> expected = Optional.empty();
  private Duration delay = MIN_DELAY;
  private boolean hasChanged;
  private boolean isSaving;

  record Saved(GroupId group, LogPosition position, StateFingerprint fingerprint) {}

  /** Starts to load the saved fingerprint if the peer has entries to replay. */
  public ReplayCheck(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      PeerSnapshots snapshots,
      StateTrust trust,
      StateFingerprints fingerprints) {
    this.state = state;
    this.applier = applier;
    this.snapshots = snapshots;
    this.context = context;
    this.trust = trust;
    this.fingerprints = fingerprints;
    if (mayHaveSaved()) {
      trust.beginReplay(applier.lastApplied());
      snapshots.workers().writer().tell(new SnapshotWriter.LoadFingerprint());
    }
  }

  private boolean mayHaveSaved() {
    RaftLog log = state.log();
    var formatEntries = new ArrayList<LogIndex>();
    log.forEach(LogEntry.Kind.FORMAT, (index, _) -> formatEntries.add(index));
    return !context.isWriteThrough()
        && !state.isSnapshotLost()
        && log.lastIndex().isAfter(applier.lastApplied())
        && (!formatEntries.isEmpty()
            || applier.runtime().formatVersion() >= FormatVersions.OF_0_5_0);
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(SnapshotProgress.FingerprintLoaded.class, this::onLoaded);
    handlers.add(SelfMessage.SaveFingerprint.class, _ -> applier.whenIdle(this::save));
  }

  private void onLoaded(SnapshotProgress.FingerprintLoaded loaded) {
    if (trust.mayStore()) {
      return; // A leader's snapshot has replaced the state.
    }
    expected =
        loaded
            .content()
            .map(content -> RaftCbor.read(content, Saved.class))
            .filter(it -> it.group().equals(state.groupId()))
            .filter(it -> it.position().index().isAfter(applier.lastApplied()))
            .filter(it -> state.log().contains(it.position()));
    expected.ifPresentOrElse(it -> trust.beginReplay(it.position().index()), trust::endReplay);
    continueApplying();
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    if (expected.isPresent() && expected.get().position().index().equals(index)) {
      verify(expected.get());
      expected = Optional.empty();
    } else if (!hasChanged && StateFingerprints.mayChangeState(entry.kind())) {
      hasChanged = true;
      scheduleSave();
    }
  }

  private void verify(Saved saved) {
    if (trust.mayStore() || !fingerprints.areAvailable()) {
      trust.endReplay();
      return;
    }
    fingerprints.compute(replayed -> {
      if (replayed.filter(saved.fingerprint()::differsFrom).isPresent()) {
        trust.failReplay(saved.position().index());
      } else {
        trust.endReplay();
      }
      continueApplying();
    });
  }

  private void continueApplying() {
    context.actor().getSelf().tell(new SelfMessage.ContinueApplying());
  }

  private void scheduleSave() {
    if (hasChanged && !isSaving && !context.isWriteThrough()) {
      isSaving = true;
      Duration max = context.settings().limits().stateCheckInterval();
      context.timers().startSingleTimer(SAVE, SAVE, delay.compareTo(max) < 0 ? delay : max);
    }
  }

  private void save() {
    hasChanged = !trust.mayStore();
    if (hasChanged || !fingerprints.areAvailable()) {
      isSaving = false;
      scheduleSave();
      return;
    }
    long startNanos = context.nanoTime();
    LogPosition position = state.log().at(applier.lastApplied());
    fingerprints.compute(result -> {
      result
          .map(it -> RaftCbor.write(new Saved(state.groupId(), position, it)))
          .map(content -> new SnapshotWriter.SaveFingerprint(Bytes.wrap(content)))
          .ifPresent(snapshots.workers().writer()::tell);
      long tookNanos = context.nanoTime() - startNanos;
      delay = Duration.ofNanos(Math.max(MIN_DELAY.toNanos(), DELAY_FACTOR * tookNanos));
      isSaving = false;
      scheduleSave();
    });
  }
}
