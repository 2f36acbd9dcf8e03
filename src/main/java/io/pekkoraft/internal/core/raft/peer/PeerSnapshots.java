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
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.TakeResult;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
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
import org.slf4j.event.Level;

/**
 * Decides when a peer takes a snapshot, and tracks which snapshot is in effect (§7). The
 * <em>snapshot in effect</em> is the snapshot that the peer's journal names, and from which the
 * peer recovers after a restart. The file of the previous snapshot is deleted only after the
 * journal durably names the new snapshot, so that a crash cannot leave the journal pointing to a
 * deleted file.
 *
 * <p>The log is kept in memory, and a snapshot lets the peer discard entries. This class therefore
 * also enforces the limits on the log's memory: {@code max-log-size}, and the {@code MemoryBudget}
 * that all peers of the node share. When memory is short, the peer takes a snapshot early. If the
 * snapshot is slow or fails and the peer reaches its limit, a leader rejects commands and a
 * follower rejects entries.
 */
public final class PeerSnapshots {
  /**
   * Determines how much of the log stays in memory if the state machine keeps its data on disk. The
   * peer tries to {@linkplain #unloadApplied unload} applied entries once the log in memory exceeds
   * {@code max-log-size} divided by this number, for example 256 KiB for a setting of 128 MiB. So
   * little is enough because a leader can normally read older entries back from its journal if a
   * follower needs them.
   */
  private static final int LOADED_LOG_DIVISOR = 512;

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final ApplierView applier;
  private final ApplyRetry applyRetry;
  private final StateTrust trust;
  private final SnapshotWorkers workers;
  private final SnapshotSource source;
  private Optional<SnapshotMeta> inEffect;

  /**
   * The client that requested the snapshot that is being taken; empty if no snapshot is being taken
   * at a client's request.
   */
  private Optional<ActorRef<StatusReply<LogPosition>>> requester = Optional.empty();

  /**
   * The total size in bytes of the entries that have been applied since the peer last installed a
   * snapshot or started to take one. If taking the snapshot fails, the earlier entries count again.
   */
  private long bytesSinceSnapshot;

  /**
   * The value of {@code bytesSinceSnapshot} just before the peer last started to take a snapshot,
   * or 0 if the peer has installed a snapshot since then. This value is added back to {@code
   * bytesSinceSnapshot} if taking the snapshot fails.
   */
  private long bytesBeforeSnapshot;

  private boolean taking;

  /** The index that a snapshot has to include as soon as possible; see {@link #takeSoon}. */
  private LogIndex wantedThrough = LogIndex.ZERO;

  private long installedCount;

  /**
   * After a failed snapshot, the next attempt waits until this index is applied or the retry delay
   * has passed.
   */
  private LogIndex retryAtIndex = LogIndex.ZERO;

  private Optional<Long> failedAtNanos = Optional.empty();

  /**
   * The reason why the last attempt to take a snapshot failed; empty if it succeeded or there was
   * no attempt.
   */
  private Optional<String> whyNotTaken = Optional.empty();

  /**
   * The position of the last snapshot from a leader that this peer could not install, with the
   * reason.
   */
  private Optional<NotInstalled> notInstalled = Optional.empty();

  /**
   * The number of the journal event that put the current snapshot into effect, as long as the
   * deletion of the superseded snapshot files waits for that event to become durable; 0 at all
   * other times.
   */
  private long supersedingEvent;

  private record NotInstalled(LogPosition position, String reason) {}

  PeerSnapshots(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      ApplierView applier,
      ApplyRetry applyRetry,
      StateTrust trust,
      SnapshotWorkers workers,
      Optional<SnapshotMeta> recovered) {
    this.context = context;
    this.state = state;
    this.persistence = persistence;
    this.applier = applier;
    this.applyRetry = applyRetry;
    this.trust = trust;
    this.workers = workers;
    this.source =
        workers
            .exporter()
            .<SnapshotSource>map(it -> new SnapshotExports(context, state, applier, trust, it))
            .orElseGet(InEffect::new);
    this.inEffect = recovered;
    accountForState();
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

  public SnapshotSource source() {
    return source;
  }

  private final class InEffect implements SnapshotSource {
    @Override
    public Optional<SnapshotMeta> including(LogIndex index) {
      return inEffect;
    }

    @Override
    public boolean discard(SnapshotMeta unreadable) {
      return takeIfApplied(unreadable.position().index());
    }

    @Override
    public boolean lacksData() {
      return context.diskState().isPresent();
    }
  }

  public Optional<Problem> failure() {
    return notInstalled
        .filter(last -> last.position().index().isAfter(applier.lastApplied()))
        .map(last ->
            Problem.of(
                Problem.Kind.SNAPSHOT_FAILED,
                "could not install its leader's snapshot, so it falls behind: " + last.reason()))
        .or(() ->
            whyNotTaken.map(reason ->
                Problem.of(
                    Problem.Kind.SNAPSHOT_FAILED,
                    "could not take a snapshot, so its log grows: " + reason)))
        .or(source::problem);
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
            && trust.mayStore()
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
    if (mayTry && isUrgent()) {
      take();
    } else if (mayTry
        && !waits
        && policy.isDue(sinceSnapshot, sizes(), this::intervalFactor, mustFreeMemory)) {
      take();
    }
    limitUnflushed();
  }

  /**
   * Returns the size of the changes in memory at which a state on disk is flushed: normally 8 MiB,
   * but more if each snapshot has to write many sessions or timers.
   */
  private long flushBytes() {
    return Math.max(1, Math.min(maxLogBytes() / 16, context.memory().available() / 6));
  }

  /** Accounts for the changes in memory, and pauses while the store is slower than the commands. */
  private void limitUnflushed() {
    if (context.diskState().isPresent()) {
      var limit = taking ? 3 * flushBytes() : Long.MAX_VALUE;
      state.setUnflushedBytes(context.diskState().get().track(applier.machineState(), limit));
    }
  }

  /** Makes the peer take a snapshot that includes the applied entry at {@code index}. */
  public void takeSoon(LogIndex index) {
    wantedThrough = index;
  }

  private boolean isUrgent() {
    return needsFormerRules()
        || wantedThrough.isAfter(lastIncludedIndex())
        || context
            .diskState()
            .filter(it -> it.needsSnapshot(applier.machineState(), flushBytes()))
            .isPresent();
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
   * Returns whether a restart would replay entries under rules that are no longer in effect. The
   * rules by which commands are applied change when the group switches to a new version of its
   * state machine. They also change after an upgrade from release 0.3.0 of this library, because
   * commands that a leader of that release appended are applied as that release applied them.
   *
   * <p>If the rules have changed since the last snapshot, the peer normally takes a snapshot at
   * once. With that snapshot, it no longer has to replay those entries, and the next release can
   * remove the code for the old rules.
   */
  private boolean needsFormerRules() {
    return applier.rulesChangedAt().isAfter(lastIncludedIndex());
  }

  /**
   * Removes old applied entries from memory without taking a snapshot, if the state machine keeps
   * its data on disk, outside its snapshots (see {@code DiskState}). The entries remain in the
   * journal. A snapshot would also free the memory, but would force the data to be flushed to disk.
   *
   * <p>Nothing is removed while a snapshot is being taken. Once a snapshot is complete, it replaces
   * all entries in the journal that are no longer in memory. If entries were removed in the
   * meantime, the snapshot might not include all of them.
   */
  void unloadApplied() {
    if (!taking && context.isWriteThrough()) {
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
    applier.withState(
        owned -> owned.captureState(context.format()::freeze),
        this::write,
        // Treat the exception as a failed snapshot and continue. All peers have the same state, so
        // the exception could otherwise stop all of them, and do so again after each restart.
        e -> onTakeResult(new NotTaken(state.log().at(applier.lastApplied()), e.toString())));
  }

  private void write(CapturedState capturedState) {
    var index = capturedState.position().index();
    workers
        .writer()
        .tell(
            new SnapshotWriter.Take(
                capturedState,
                ConfigurationFormat.encode(state.groupId(), state.membership().at(index))));
  }

  /**
   * Starts to take a snapshot outside the regular schedule, for example because a follower needs a
   * snapshot and the one in effect is unreadable or too old. Does nothing if the entry at {@code
   * index} is not applied yet, a snapshot is already being taken, or the last attempt failed
   * recently. Also does nothing if the snapshot would include a skipped command (one that the group
   * has been asked not to apply), but not the later entry that skips it.
   *
   * @param index the index of an entry that the snapshot must include
   * @return true if the peer has started to take the new snapshot
   */
  public boolean takeIfApplied(LogIndex index) {
    var mayTake =
        applier.lastApplied().isAtLeast(index)
            && !taking
            && trust.mayStore()
            && hasRetryDelayPassed()
            && !state.log().isWithinSkip(applier.lastApplied());
    if (mayTake) {
      take();
    }
    return mayTake;
  }

  /**
   * Takes a new snapshot even if no entry has been applied since the snapshot in effect. The old
   * snapshot and the older journal records are then no longer needed, which helps if they are
   * corrupt, for example. Does nothing if the peer has applied no entry, if it has no state because
   * its snapshot could not be loaded, or if {@link #takeIfApplied} cannot start a snapshot now.
   */
  public void renew() {
    if (applier.lastApplied().isAfter(LogIndex.ZERO) && !state.isSnapshotLost()) {

      takeIfApplied(lastIncludedIndex());
    }
  }

  public boolean isTaking() {
    return taking;
  }

  /** Whether the snapshot in effect includes the entry at {@code index}. */
  public boolean includes(LogIndex index) {
    return inEffect.isPresent() && lastIncludedIndex().isAtLeast(index);
  }

  /** Like {@link #includes}, but also requires that the journal durably names that snapshot. */
  public boolean includesDurably(LogIndex index) {
    return includes(index) && supersedingEvent == 0;
  }

  /** The number of snapshots from leaders that the peer has installed since it started. */
  public long installedCount() {
    return installedCount;
  }

  public void request(TakeSnapshot request) {
    var replyTo = request.replyTo();
    if (state.isSnapshotLost()) {
      refuse(replyTo, Reason.NOT_READY, "has lost its state. Try again when the peer is repaired.");
    } else if (taking) {
      refuse(replyTo, Reason.IN_PROGRESS, "is already taking a snapshot. Try again shortly.");
    } else if (includes(applier.lastApplied())) {
      replyTo.tell(StatusReply.success(inEffect.get().position()));
    } else if (!trust.mayStore()) {
      refuse(
          replyTo,
          Reason.NOT_READY,
          "has not verified the state that it replayed after its restart. `pekko-raft ctl explain`"
              + " shows a problem, if any.");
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

  /**
   * Handles the result of taking a snapshot. A successful snapshot is normally put into effect, and
   * the entries that it includes are discarded from memory. After a failure, the next automatic
   * attempt is delayed. A client that requested the snapshot receives the result.
   */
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
    limitUnflushed();
    context.memory().finishedFreeing();
    if (outcome instanceof Taken && isUrgent()) {
      takeIfDue(); // The version or rules changed while the snapshot was being written.
    }
  }

  /**
   * Converts a successful result into a failure if the snapshot includes a skipped command, but not
   * the {@code SKIP} entry that skips it. Once the skip is committed, this peer has to rebuild its
   * state without that command, which would be impossible from such a snapshot.
   */
  private TakeResult rejectIfSkipped(TakeResult result) {
    return result instanceof Taken taken
            && state.log().isWithinSkip(taken.meta().position().index())
        ? new NotTaken(
            taken.meta().position(), "the state includes a command that is being skipped")
        : result;
  }

  /**
   * Tries to free memory by taking a snapshot if the log has reached its limit or other peers of
   * the node need the memory. The peer cannot postpone this check until it applies the next entry.
   * The leader rejects commands while memory is short, so there might never be a next entry.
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
   * Returns whether this peer should take a snapshot to free memory. This is the case, for example,
   * if its log has reached a limit, or if the node's memory budget has asked it to free memory.
   *
   * <p>The budget normally asks the peers that hold the most memory first, and asks no further peer
   * while it expects their snapshots to free enough. If those snapshots are slow, this peer could
   * reach its limit without being asked. It therefore also takes a snapshot on its own initiative
   * once it uses half of the memory that is available to it. A snapshot frees only applied entries,
   * so the peer does this only if the entries applied since its last snapshot make up at least a
   * quarter of the available memory.
   */
  private boolean mustFreeMemory() {
    var memory = context.memory();
    var available = memory.available();
    return isLogFull()
        || memory.isAskedToFreeMemory()
        || hasReached(leaderMemoryLimit())
        || memory.usedBytes() >= available / 2 && bytesSinceSnapshot >= available / 4;
  }

  /**
   * Returns the memory usage in bytes at which this peer, as the leader, rejects commands. The
   * limit is three quarters of the memory budget that is available to this peer, which leaves room
   * for the node's other groups. It is only half if the last snapshot failed, because the peer then
   * cannot give the memory back.
   */
  public long leaderMemoryLimit() {
    return context.memory().available() / 4 * (failedAtNanos.isPresent() ? 2 : 3);
  }

  /**
   * Returns the memory usage in bytes at which this peer, as a follower, rejects entries if it
   * cannot free memory. The limit is seven eighths of the memory budget that is available to this
   * peer, or three quarters if the peer cannot apply entries. If the last snapshot failed, it lies
   * in between, at the end of the leader's {@linkplain #reserveBytes reserve}. The limit is
   * normally higher than the {@linkplain #leaderMemoryLimit leader's limit}, so that the entries
   * which the leader has accepted can still be committed.
   */
  public long followerMemoryLimit() {
    return context.memory().available()
        / 32
        * (cannotApply() ? 24 : failedAtNanos.isPresent() ? 25 : 28);
  }

  /**
   * Returns how many more bytes a full log can take before followers would reject them. The reserve
   * ends above three quarters of the memory, because a log may grow to that size before its first
   * snapshot fails.
   */
  public long reserveBytes() {
    return Math.min(
        context.memory().available() / 32 * 25 - context.memory().usedBytes(),
        maxLogBytes() / 2 - (state.log().bytes() - maxLogBytes()));
  }

  /** Returns a warning if the state is on its way to a size at which snapshots fail. */
  public Optional<Problem> sizeWarning() {
    if (!context.memory().isStateLarge()) {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(
                Problem.Kind.STATE_LARGE,
                "has a snapshot of "
                    + (sizeInEffect() >> 20)
                    + " MiB, and the states of all peers on its node have "
                    + (context.sharedMemory().stateBytes() >> 20)
                    + " MiB, in a heap of "
                    + (context.sharedMemory().heapBytes() >> 20)
                    + " MiB. Snapshots fail when a state nears a quarter of the heap")
            .withAdvice("Delete data, or raise the maximum heap size (-Xmx) of all nodes."));
  }

  private void accountForState() {
    context.memory().setStateBytes(context.diskState().isPresent() ? 0 : sizeInEffect());
  }

  /** Whether this peer holds at least {@code limit} bytes of the memory budget. */
  public boolean hasReached(long limit) {
    if (context.memory().usedBytes() >= limit) {
      // Recompute the usage before reporting that the limit is reached, because the recorded usage
      // may be out of date.
      state.updateMemoryAccount();
    }
    return context.memory().usedBytes() >= limit;
  }

  private boolean cannotApply() {
    return applyRetry.failedEntry().isPresent()
        || state.isSnapshotLost()
        || trust.hasFailedReplay();
  }

  /**
   * Returns whether a follower must reject entries, because it is short of memory and cannot free
   * any. A follower cannot free memory while its snapshot is being taken or has failed, or while it
   * cannot apply an entry. The same holds while it has paused applying entries because too many
   * changes of its state machine are waiting to be written to disk, and while its state machine is
   * still busy with earlier entries.
   *
   * <p>A leader's log is limited to {@code max-log-size}, but a follower's log may grow to twice
   * that size. Without this reserve, a group in which no peer can apply a command could not
   * replicate the {@code SKIP} entry that makes all peers continue without that command.
   */
  public boolean mustRejectEntries() {
    return (cannotApply()
            || taking
            || failedAtNanos.isPresent()
            || context.isDiskStateLagging()
            || applier.handlers().commands().isBusy())
        && (state.log().bytes() / 2 > maxLogBytes() || hasReached(followerMemoryLimit()));
  }

  public boolean isLogFull() {
    return state.log().bytes() > maxLogBytes();
  }

  /**
   * Returns the effective value of {@code max-log-size} in bytes. With the setting {@code auto},
   * the limit can grow with the size of the snapshot in effect.
   */
  public long maxLogBytes() {
    return context.settings().snapshots().maxLogBytesFor(sizeInEffect());
  }

  /**
   * Returns the reason why the last attempt to take a snapshot failed, or empty if it succeeded or
   * there was no attempt.
   */
  public Optional<String> whyNotTaken() {
    return whyNotTaken;
  }

  // The snapshot in effect.

  private void putInEffect(SnapshotMeta meta) {
    var wasLarge = context.memory().isStateLarge();
    inEffect = Optional.of(meta);
    accountForState();
    if (!wasLarge) {
      sizeWarning().ifPresent(it -> context.peerEventLog().log(Level.WARN, "{}", it));
    }
    supersedingEvent = persistence.lastStagedEvent();
  }

  /**
   * Replaces the peer's state, and the log entries that the snapshot includes, with a snapshot from
   * the leader in one step (Figure 13).
   *
   * @param meta the snapshot. It must extend beyond this peer's commit index, but may end at that
   *     index if the peer {@linkplain PeerState#needsSnapshot needs a snapshot} to rebuild its
   *     state
   */
  public void install(SnapshotMeta meta, State loaded) {
    if (trust.quarantine().isPresent()) {
      inEffect.ifPresent(own -> workers.writer().tell(new SnapshotWriter.KeepAside(own.id())));
    }
    trust.endReplay();
    installedCount++;
    source.onStateReplaced();
    applier.restore(loaded.at(meta.position()));
    state.install(meta);
    state.continueClock(loaded.runtime().stamp());
    putInEffect(meta);
    bytesSinceSnapshot = 0;
    bytesBeforeSnapshot = 0;
    limitUnflushed();
    publishInstalled(meta);
  }

  /**
   * Restores the state of a starting peer. The store of a {@code DiskStateMachine} may hold a later
   * snapshot than the journal names. That snapshot includes only committed entries, so it is
   * installed like a leader's.
   */
  void restore(Loaded loaded) {
    var meta = loaded.meta();
    var position = meta.position();
    if (meta.id().equals(inEffect.orElseThrow().id())) {
      applier.restore(loaded.state().at(position));
      publishInstalled(inEffect.get());
    } else if (state.log().isWithinSkip(position.index())) {
      state.loseSnapshot("its state on disk includes a command that is being skipped");
    } else {
      if (position.term().isNewerThan(state.term())) {
        state.startTerm(position.term());
      }
      // A recovery may have moved the peer to a new group since the store was written.
      var members =
          state.log().contains(position)
              ? ConfigurationFormat.encode(state.groupId(), state.membership().at(position.index()))
              : meta.configuration();
      install(new SnapshotMeta(position, members, meta.length(), meta.checksum()), loaded.state());
    }
  }

  private void publishInstalled(SnapshotMeta meta) {
    context.publish(
        new RaftEvent.SnapshotInstalled(state.group(), state.id(), meta.position(), meta.length()));
  }

  /**
   * Deletes the store that a {@code DiskStateMachine} has imported for a snapshot that will not be
   * installed. Otherwise, each election during a long import would leave a copy of the state open
   * on the disk, and the next import might not fit.
   */
  public void abandon(SnapshotMeta received) {
    // Only an import has an id of its own. Any other snapshot may equal one that is needed.
    if (workers.exporter().isPresent()) {
      workers.writer().tell(new SnapshotWriter.Abandon(received.id()));
      keepOnly(List.of());
    }
  }

  public void notInstalled(LogPosition position, String reason) {
    notInstalled = Optional.of(new NotInstalled(position, reason));
    publishFailure(position, reason);
  }

  /**
   * Clears the failure that {@link #notInstalled} has recorded. A follower whose state machine
   * keeps its data on disk may have to copy that data from another node before it can install a
   * snapshot. This method is called when such a copy resumes after a problem, because the copy may
   * still take hours, and the status should not report the failure for that long.
   */
  public void forgetNotInstalled() {
    notInstalled = Optional.empty();
  }

  public void publishFailure(LogPosition position, String reason) {
    context.publish(new RaftEvent.SnapshotFailed(state.group(), state.id(), position, reason));
  }

  /**
   * Deletes the files of superseded snapshots once the journal durably names the snapshot in
   * effect.
   *
   * @param sending supplies the snapshots that are being sent to followers, which are kept
   */
  public void deleteSuperseded(Supplier<Collection<SnapshotMeta>> sending) {
    if (supersedingEvent > 0 && persistence.isDurable(supersedingEvent)) {
      supersedingEvent = 0;
      keepOnly(sending.get());
    }
  }

  /**
   * Deletes the old snapshot files, but keeps the snapshot in effect and the snapshots in {@code
   * sending}. Does nothing if a new snapshot was just put into effect, because a restart needs the
   * previous snapshot until the journal durably names the new one. {@link #deleteSuperseded} then
   * deletes the files later.
   */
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
