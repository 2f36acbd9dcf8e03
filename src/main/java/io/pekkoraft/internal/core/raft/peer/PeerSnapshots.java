package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.ChangeRefused.Reason;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.settings.SnapshotPolicy;
import io.pekkoraft.internal.core.common.settings.SnapshotPolicy.AppliedEntries;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.TakeResult;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Decides when a peer takes a snapshot, and which snapshot is in effect (§7). The snapshot in
 * effect is the one from which the peer recovers after a restart; the journal names it. The
 * previous snapshot file is deleted only after the journal durably names the new one.
 */
public final class PeerSnapshots {
  /** With its data on disk, a peer keeps this part of {@code max-log-size} in memory. */
  private static final int LOADED_LOG_DIVISOR = 512;

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final Applier<?> applier;
  private final ApplyRetry applyRetry;
  private final SnapshotWorkers workers;
  private Optional<SnapshotMeta> inEffect;

  /** The client that has requested the snapshot that is being taken; empty if no client has. */
  private Optional<ActorRef<StatusReply<LogPosition>>> requester = Optional.empty();

  /** The size in bytes of the entries that were applied after the last snapshot began. */
  private long bytesSinceSnapshot;

  /**
   * The value of {@code bytesSinceSnapshot} just before the last snapshot began. It is added back
   * if that snapshot fails.
   */
  private long bytesBeforeSnapshot;

  private boolean taking;

  /**
   * After a failed snapshot, the next attempt waits until this index is applied or the retry delay
   * has passed.
   */
  private LogIndex retryAtIndex = LogIndex.ZERO;

  private Optional<Long> failedAtNanos = Optional.empty();

  /** The reason for the failure of the last attempt; empty if it succeeded. */
  private Optional<String> whyNotTaken = Optional.empty();

  /** The last snapshot of a leader that could not be received or read. */
  private Optional<NotInstalled> notInstalled = Optional.empty();

  /**
   * The number of the last peer event that changed the snapshot in effect; 0 if no superseded
   * snapshot file waits for an event to become durable.
   */
  private long supersedingEvent;

  private record NotInstalled(LogPosition position, String reason) {}

  PeerSnapshots(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      Applier<?> applier,
      ApplyRetry applyRetry,
      SnapshotWorkers workers,
      Optional<SnapshotMeta> recovered) {
    this.context = context;
    this.state = state;
    this.persistence = persistence;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.workers = workers;
    this.inEffect = recovered;
  }

  public Optional<SnapshotMeta> inEffect() {
    return inEffect;
  }

  /** The size of the snapshot in effect in bytes; 0 if there is none. */
  public long sizeInEffect() {
    return inEffect.isPresent() ? inEffect.get().length() : 0;
  }

  public SnapshotWorkers workers() {
    return workers;
  }

  public Optional<Problem> failure() {
    return notInstalled
        .filter(last -> last.position().index().isAfter(applier.lastApplied()))
        .map(
            last ->
                Problem.of(
                    Problem.Kind.SNAPSHOT_FAILED,
                    "could not install its leader's snapshot, so it falls behind: "
                        + last.reason()))
        .or(
            () ->
                whyNotTaken.map(
                    reason ->
                        Problem.of(
                            Problem.Kind.SNAPSHOT_FAILED,
                            "could not take a snapshot, so its log grows: " + reason)));
  }

  private LogIndex lastIncludedIndex() {
    return inEffect.map(meta -> meta.position().index()).orElse(LogIndex.ZERO);
  }

  // Taking a snapshot.

  void applied(LogEntry entry) {
    bytesSinceSnapshot += entry.packedSize();
  }

  void takeIfDue() {
    var applied = applier.lastApplied();
    var mayTry =
        !taking
            && !state.isSnapshotLost()
            && (applied.isAtLeast(retryAtIndex) || hasRetryDelayPassed())
            && !state.log().isWithinSkip(applied);
    var sinceSnapshot =
        new AppliedEntries(applied.value() - lastIncludedIndex().value(), bytesSinceSnapshot);
    var policy = context.settings().snapshots().policy();
    var mustFreeMemory = mustFreeMemory();
    var waits =
        SnapshotPolicy.waitsForTimers(
                sinceSnapshot, applier.runtime().timers().bytes(), this::intervalFactor)
            && !mustFreeMemory;
    if (mayTry && needsFormerRules()) {
      take();
    } else if (mayTry
        && !waits
        && policy.isDue(sinceSnapshot, sizes(), this::intervalFactor, mustFreeMemory)) {
      take();
    }
  }

  private SnapshotPolicy.Sizes sizes() {
    return new SnapshotPolicy.Sizes(
        sizeInEffect(), Math.min(maxLogBytes(), context.memory().available() / 4 * 3));
  }

  private double intervalFactor() {
    var configuration = state.membership().at(applier.lastApplied()).configuration();
    return SnapshotPolicy.intervalFactor(state.id(), configuration.voters());
  }

  /**
   * Whether a restart would replay entries under rules that are no longer in effect. The peer then
   * takes a snapshot at once, so that the next release can remove the code of those rules.
   */
  private boolean needsFormerRules() {
    return applier.rulesChangedAt().isAfter(lastIncludedIndex());
  }

  /**
   * Frees the heap of applied entries without a snapshot, which would flush the data. The base must
   * not pass a snapshot that is being taken, because the journal records it with that snapshot.
   */
  void unloadApplied() {
    if (!taking && context.diskState().isPresent()) {
      state
          .log()
          .unloadOlderHalf(
              context.settings().snapshots().maxLogBytes() / LOADED_LOG_DIVISOR,
              applier.lastApplied().min(persistence.durableIndex()));
    }
  }

  private boolean hasRetryDelayPassed() {
    var retryAfter = context.settings().limits().snapshotRetryAfter().toNanos();
    return failedAtNanos.map(at -> context.nanoTime() - at >= retryAfter).orElse(true);
  }

  private void take() {
    taking = true;
    bytesBeforeSnapshot = bytesSinceSnapshot;
    bytesSinceSnapshot = 0;
    CapturedState capturedState;
    try {
      capturedState = applier.captureState(context.format()::freeze);
    } catch (RuntimeException e) {
      // The peer continues without a snapshot. All peers have the same state, so the exception
      // could otherwise stop all of them, and do so again after each restart.
      onTakeResult(new NotTaken(state.log().at(applier.lastApplied()), e.toString()));
      return;
    }
    var index = capturedState.position().index();
    workers
        .writer()
        .tell(
            new SnapshotWriter.Take(
                capturedState,
                ConfigurationFormat.encode(state.groupId(), state.membership().at(index))));
  }

  /**
   * Takes a snapshot for a follower, because the one in effect cannot be read or is too old.
   *
   * @param index an entry that the snapshot must include
   * @return whether the peer has started to take the new snapshot
   */
  public boolean takeIfApplied(LogIndex index) {
    var mayTake =
        applier.lastApplied().isAtLeast(index)
            && !taking
            && hasRetryDelayPassed()
            && !state.log().isWithinSkip(applier.lastApplied());
    if (mayTake) {
      take();
    }
    return mayTake;
  }

  /**
   * Makes the snapshot in effect and the older records of the journal unneeded, even if no entry
   * was applied since that snapshot.
   */
  public void renew() {
    if (applier.lastApplied().isAfter(LogIndex.ZERO) && !state.isSnapshotLost()) {

      takeIfApplied(lastIncludedIndex());
    }
  }

  /** Whether the snapshot in effect includes the entry at {@code index}. */
  public boolean includes(LogIndex index) {
    return inEffect.isPresent() && lastIncludedIndex().isAtLeast(index);
  }

  public void request(TakeSnapshot request) {
    var replyTo = request.replyTo();
    if (state.isSnapshotLost()) {
      refuse(replyTo, Reason.NOT_READY, "has lost its state. Try again when the peer is repaired.");
    } else if (taking) {
      refuse(replyTo, Reason.IN_PROGRESS, "is already taking a snapshot. Try again shortly.");
    } else if (includes(applier.lastApplied())) {
      replyTo.tell(StatusReply.success(inEffect.get().position()));
    } else if (state.log().isWithinSkip(applier.lastApplied())) {
      refuse(
          replyTo,
          Reason.NOT_READY,
          "can't take a snapshot while an entry is being skipped. Try again shortly.");
    } else {
      requester = Optional.of(replyTo);
      take();
    }
  }

  private void refuse(ActorRef<StatusReply<LogPosition>> replyTo, Reason reason, String text) {
    replyTo.tell(StatusReply.error(new ChangeRefused(reason, state.id() + " " + text)));
  }

  /** Handles the result of taking a snapshot. */
  public void onTakeResult(TakeResult result) {
    taking = false;
    var outcome = rejectIfSkipped(result);
    if (outcome instanceof Taken taken) {
      failedAtNanos = Optional.empty();
      whyNotTaken = Optional.empty();
      // Ignore this snapshot if the peer has meanwhile installed a newer one from the leader.
      if (taken.meta().position().index().isAtLeast(lastIncludedIndex())) {
        state.discardThrough(taken.meta().position().index());
        state.compact(taken.meta());
        putInEffect(taken.meta());
        context.publish(
            new RaftEvent.SnapshotTaken(
                state.group(), state.id(), taken.meta().position(), taken.meta().length()));
      }
      requester.ifPresent(replyTo -> replyTo.tell(StatusReply.success(taken.meta().position())));
    } else if (outcome instanceof NotTaken failed) {
      failedAtNanos = Optional.of(context.nanoTime());
      whyNotTaken = Optional.of(failed.reason());
      bytesSinceSnapshot += bytesBeforeSnapshot;
      retryAtIndex =
          applier.lastApplied().plus(context.settings().snapshots().policy().minEntries());
      publishFailure(failed.position(), failed.reason());
      var advice = "could not take a snapshot. Remove the cause and try again. The cause is: ";
      requester.ifPresent(replyTo -> refuse(replyTo, Reason.FAILED, advice + failed.reason()));
    }
    requester = Optional.empty();
    context.memory().finishedFreeing();
    if (outcome instanceof Taken && needsFormerRules()) {
      takeIfDue(); // The rules changed while that snapshot was being written.
    }
  }

  /**
   * Rejects a snapshot that includes a command which a later entry of the log skips. Once the skip
   * is committed, this peer has to rebuild its state without that command, which would be
   * impossible from such a snapshot.
   */
  private TakeResult rejectIfSkipped(TakeResult result) {
    return result instanceof Taken taken
            && state.log().isWithinSkip(taken.meta().position().index())
        ? new NotTaken(
            taken.meta().position(), "the state includes a command that is being skipped")
        : result;
  }

  /**
   * Frees memory if the log has reached its limit or other peers of the node need the memory. The
   * peer cannot wait until it applies the next entry, because the leader refuses commands while
   * memory is short, so that entry might never come.
   */
  public void freeMemoryIfNeeded() {
    if (mustFreeMemory()) {
      takeIfDue();
      if (!taking) {
        context.memory().finishedFreeing();
      }
    }
  }

  /**
   * The budget does not ask this peer while it waits for the slow snapshot of a larger peer. So
   * this peer also takes a snapshot by itself, early enough to finish it before it reaches its
   * limit, provided that the snapshot would free a substantial part of its memory.
   */
  private boolean mustFreeMemory() {
    var memory = context.memory();
    var available = memory.available();
    return isLogFull()
        || memory.isAskedToFreeMemory()
        || hasReached(leaderMemoryLimit())
        || memory.usedBytes() >= available / 2 && bytesSinceSnapshot >= available / 4;
  }

  /** The number of bytes of the memory budget at which this peer, as leader, rejects commands. */
  public long leaderMemoryLimit() {
    return context.memory().available() / 4 * (failedAtNanos.isPresent() ? 2 : 3);
  }

  /**
   * The number of bytes of the memory budget at which this peer, as follower, rejects entries if it
   * cannot free memory. The limit is higher than a leader's, so that the entries which the leader
   * has accepted can still be committed.
   */
  public long followerMemoryLimit() {
    return context.memory().available() / 8 * (failedAtNanos.isPresent() || cannotApply() ? 6 : 7);
  }

  /** Whether this peer holds at least {@code limit} bytes of the memory budget. */
  public boolean hasReached(long limit) {
    if (context.memory().usedBytes() >= limit) {
      state.updateMemoryAccount(); // The disk may have completed writes since the last update.
    }
    return context.memory().usedBytes() >= limit;
  }

  private boolean cannotApply() {
    return applyRetry.failedEntry().isPresent() || state.isSnapshotLost();
  }

  /**
   * Whether a follower must reject entries, because it is short of memory and cannot free any: its
   * snapshot is slow or has failed, or it cannot apply an entry. A leader's log is limited to
   * {@code max-log-size}; a follower's log may grow to twice that size. Without this reserve, a
   * group in which no peer can apply a command could not replicate the entry that skips the
   * command.
   */
  public boolean mustRejectEntries() {
    return (cannotApply() || taking || failedAtNanos.isPresent() || context.isDiskStateLagging())
        && (state.log().bytes() / 2 > maxLogBytes() || hasReached(followerMemoryLimit()));
  }

  public boolean isLogFull() {
    return state.log().bytes() > maxLogBytes();
  }

  /** The value of {@code max-log-size} for the current size of the state. */
  public long maxLogBytes() {
    return context.settings().snapshots().maxLogBytesFor(sizeInEffect());
  }

  /** Why the last attempt to take a snapshot failed; empty if it succeeded. */
  public Optional<String> whyNotTaken() {
    return whyNotTaken;
  }

  // The snapshot in effect.

  private void putInEffect(SnapshotMeta meta) {
    inEffect = Optional.of(meta);
    supersedingEvent = persistence.lastStagedEvent();
  }

  /**
   * Replaces the state and the log by a leader's snapshot in one step (Figure 13).
   *
   * @param meta the snapshot, which ends after this peer's commit index, or replaces a lost one
   */
  public void install(SnapshotMeta meta, State loaded) {
    applier.restore(loaded.at(meta.position()));
    state.install(meta);
    state.continueClock(loaded.runtime().stamp());
    putInEffect(meta);
    bytesSinceSnapshot = 0;
    bytesBeforeSnapshot = 0;
    publishInstalled(meta);
  }

  void publishInstalled(SnapshotMeta meta) {
    context.publish(
        new RaftEvent.SnapshotInstalled(state.group(), state.id(), meta.position(), meta.length()));
  }

  public void notInstalled(LogPosition position, String reason) {
    notInstalled = Optional.of(new NotInstalled(position, reason));
    publishFailure(position, reason);
  }

  /** The cause of {@link #notInstalled} has ended, although the snapshot may still take hours. */
  public void forgetNotInstalled() {
    notInstalled = Optional.empty();
  }

  public void publishFailure(LogPosition position, String reason) {
    context.publish(new RaftEvent.SnapshotFailed(state.group(), state.id(), position, reason));
  }

  /**
   * Deletes superseded snapshots once the journal durably names the one in effect.
   *
   * @param sending the snapshots that are being sent to followers
   */
  public void deleteSuperseded(Supplier<Collection<SnapshotMeta>> sending) {
    if (supersedingEvent > 0 && persistence.isDurable(supersedingEvent)) {
      supersedingEvent = 0;
      keepOnly(sending.get());
    }
  }

  /** Deletes all snapshots except the one in effect and those in {@code sending}. */
  public void keepOnly(Collection<SnapshotMeta> sending) {
    if (supersedingEvent > 0) {
      return; // The journal may still name an older snapshot.
    }
    var kept = new TreeSet<SnapshotId>();
    sending.forEach(meta -> kept.add(meta.id()));
    workers.reader().tell(new SnapshotReader.KeepOpen(List.copyOf(kept)));
    inEffect.ifPresent(meta -> kept.add(meta.id()));
    workers.writer().tell(new SnapshotWriter.Retain(List.copyOf(kept)));
  }
}
