package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LeasePromised;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.election.TermAndVote;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.Membership;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.time.ElapsedClock;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The state of a peer (one member of a Raft group) that survives a restart (Figure 2): its
 * identity, term and vote, log, configuration and lease promise. The lease promise is the peer's
 * promise to a leader not to help elect another leader for a certain duration (thesis §6.4.1).
 *
 * <p>The roles read and change the state through this class. A change takes effect in memory
 * immediately, and is <em>staged</em>: a {@code PeerEvent} that describes the change is queued for
 * the next write to the peer's journal. The change is <em>durable</em> once that write has
 * completed. For example, {@link #voteFor} records a vote immediately, but the caller must not send
 * its reply until the staged {@code VoteCast} event is durable.
 *
 * <p>The identity includes the peer's <em>incarnation</em>, which identifies one life of the peer
 * on one disk. A peer that returns with an empty disk has forgotten its votes and entries, so it is
 * a new incarnation and must not vote in place of the old incarnation.
 */
public final class PeerState {
  private final PeerSetup setup;
  private final PeerEventWriter persistence;
  private final MemoryBudget.Account memory;
  private final RaftEventLog peerEventLog;
  private final Runnable requestFlush;
  private final RaftLog log;
  private final Membership membership;

  private final ElapsedClock clock;
  private final IncarnationCheck incarnationCheck = new IncarnationCheck(this);
  private PeerIdentity identity;
  private TermAndVote termAndVote;
  private long promisedLease;
  private long replyBarrier;
  private long unflushedBytes;
  private Optional<String> lostSnapshot = Optional.empty();
  private boolean cannotReplay;

  /**
   * Creates the state from the data that the peer has recovered from its journal.
   *
   * @param requestFlush called after each change, so that the change is written to the journal
   */
  PeerState(
      PeerSetup setup,
      Recovered recovered,
      PeerEventWriter persistence,
      MemoryBudget.Account memory,
      RaftEventLog peerEventLog,
      Runnable requestFlush) {
    this.setup = setup;
    this.persistence = persistence;
    this.memory = memory;
    this.peerEventLog = peerEventLog;
    this.requestFlush = requestFlush;
    this.identity = recovered.identity().filter(PeerIdentity::hasGroup).orElseThrow();
    this.termAndVote = new TermAndVote(recovered.term(), recovered.votedFor());
    this.promisedLease = recovered.leaseNanos();

    this.clock = new ElapsedClock(setup.environment().nanoTime());
    this.log = new RaftLog(recovered.base(), recovered.entries());
    recovered.snapshot().ifPresent(meta -> log.commitThrough(meta.position().index()));
    this.membership =
        new Membership(
            recovered
                .snapshot()
                .map(this::configurationIn)
                .orElseGet(() -> VersionedConfiguration.initial(identity.initialConfiguration())));
    log.forEach(
        LogEntry.Kind.CONFIGURATION,
        (index, entry) -> {
          // Skip the committed entries. At this point they are exactly the entries that the
          // snapshot includes, so the snapshot's configuration already reflects them.
          if (index.isAfter(log.committed())) {
            configurationAppended(index, entry);
          }
        });
    updateMemoryAccount();
  }

  private VersionedConfiguration configurationIn(SnapshotMeta snapshot) {
    return ConfigurationFormat.decode(groupId(), snapshot.configuration());
  }

  // Identity.

  public PeerId id() {
    return setup.id();
  }

  public String group() {
    return setup.group();
  }

  public GroupId groupId() {
    return identity.group();
  }

  public PeerIdentity identity() {
    return identity;
  }

  public Incarnation incarnation() {
    return identity.incarnation();
  }

  /** Durably stops this peer from voting and leading; see {@link PeerIdentity#retiredBy}. */
  public void retire(GroupId original) {
    identity = identity.retiredBy(original);
    stage(new PeerEvent.GroupForced(identity));
  }

  /**
   * Handles another peer's report that the group knows this peer under a different incarnation.
   * {@link IncarnationCheck} decides whether to accept the report.
   *
   * @param byLeader true if the report comes from the leader of the current term
   * @return true if the report was accepted and this peer was not already aware of a mismatch
   */
  public boolean acceptMismatch(IncarnationMismatch message, boolean byLeader) {
    var isAccepted = !hasIncarnationMismatch() && incarnationCheck.accept(message, byLeader);
    if (isAccepted) {
      peerEventLog.publish(new RaftEvent.IncarnationMismatch(group(), id(), message.from()));
    }
    return isAccepted;
  }

  /**
   * Returns true if the group knows this peer under a different incarnation, according to this
   * peer's own configuration or to another peer's report. A report counts only if this peer has
   * {@linkplain #acceptMismatch accepted} it and it still applies to this peer's current
   * configuration.
   */
  public boolean hasIncarnationMismatch() {
    return incarnationCheck.isInForce() || !configuration().allows(id(), incarnation());
  }

  // Configuration (§6).

  public Membership membership() {
    return membership;
  }

  /** Returns the latest configuration, which the peer uses whether or not it is committed (§6). */
  public Configuration configuration() {
    return membership.current();
  }

  /** Returns all voters of the current configuration except this peer. */
  public SortedSet<PeerId> otherVoters() {
    var others = new TreeSet<>(configuration().allVoters());
    others.remove(id());
    return others;
  }

  private void publishConfiguration(boolean committed) {
    var latest = membership.latest();
    peerEventLog.publish(new RaftEvent.ConfigurationChanged(group(), id(), latest, committed));
    if (committed && !latest.configuration().contains(id())) {
      peerEventLog.log(
          peerEventLog.levelOfChanges(),
          "is not in the committed configuration of its group ({}). This is normal while the peer"
              + " is being added, and after it was removed. If your application manages the members"
              + " of this group and the peer should be a member, add it to the group.",
          latest.configuration().description());
    }
  }

  // Term, vote and lease promise.

  public TermAndVote termAndVote() {
    return termAndVote;
  }

  public Term term() {
    return termAndVote.term();
  }

  public void startTerm(Term newer) {
    termAndVote = termAndVote.inTerm(newer);
    stage(new TermStarted(newer));
    raiseReplyBarrier();
  }

  public void voteFor(PeerId candidate) {
    var before = termAndVote;
    termAndVote = termAndVote.votingFor(candidate);
    if (!termAndVote.equals(before)) {
      stage(new VoteCast(termAndVote.term(), candidate));
      raiseReplyBarrier();
    }
  }

  /** Returns the duration, in nanoseconds, of the longest lease promise that may still be valid. */
  long promisedLease() {
    return promisedLease;
  }

  /**
   * Changes the recorded duration of the longest lease promise. If the duration increases, the
   * change must be durable before the next reply to an {@code AppendEntries}, because the leader's
   * lease relies on this peer keeping the promise even after a restart.
   */
  void promiseLease(long nanos) {
    var isLonger = nanos > promisedLease;
    promisedLease = nanos;
    stage(new LeasePromised(nanos));
    if (isLonger) {
      raiseReplyBarrier();
    }
  }

  /**
   * Returns the number of the last {@code PeerEvent} that must be durable before this peer answers
   * an {@code AppendEntries} of its leader. {@link PeerEventWriter} numbers the events as they are
   * staged. The result advances when the peer starts a term, votes, lengthens its lease promise or
   * installs a snapshot.
   */
  public long replyBarrier() {
    return replyBarrier;
  }

  private void raiseReplyBarrier() {
    replyBarrier = persistence.lastStagedEvent();
  }

  // Log (§5.3).

  public RaftLog log() {
    return log;
  }

  /**
   * Returns the clock that estimates the group's elapsed time. The state machine's timers (commands
   * that it has scheduled for later) measure their delays in this time. The group's leaders measure
   * the time with their monotonic clocks, and write it into the log entries. This peer's estimate
   * is a lower bound.
   */
  public ElapsedClock clock() {
    return clock;
  }

  /**
   * Sets the elapsed-time clock to the later of two entry timestamps: the last timestamp in the
   * log, and the timestamp in the snapshot.
   */
  void continueClock(EntryTimestamp ofSnapshot) {
    var ofLog = log.lastStamp().orElse(EntryTimestamp.ZERO);
    clock.continueFrom(Math.max(ofLog.elapsedMillis(), ofSnapshot.elapsedMillis()));
  }

  /**
   * Appends entries received from a leader, and stages them for the next write. Existing entries
   * that conflict with the new entries are truncated first. The log must contain {@code previous}.
   */
  public void appendFromLeader(LogPosition previous, EntryBatch entries) {
    var appended = log.append(previous, entries);
    var before = membership.version();
    if (appended.truncated()) {
      stage(new LogTruncated(appended.first()));
      membership.truncatedFrom(appended.first());
    }
    if (!appended.added().isEmpty()) {
      stageEntries(appended.first(), appended.added());
      appended.added().lastStamp().ifPresent(last -> clock.continueFrom(last.elapsedMillis()));
      appended
          .added()
          .forEach(
              LogEntry.Kind.CONFIGURATION,
              (entry, i) -> configurationAppended(appended.first().plus(i), entry));
    }
    if (!membership.version().equals(before)) {
      publishConfiguration(false);
    }
    updateMemoryAccount();
  }

  /**
   * Appends an entry as the leader, in memory only. The caller later {@linkplain #stageEntries
   * stages} it as part of a batch.
   */
  public LogIndex appendInMemory(LogEntry entry) {
    var index = log.append(entry);
    if (entry.kind() == LogEntry.Kind.CONFIGURATION) {
      configurationAppended(index, entry);
      publishConfiguration(false);
    }
    updateMemoryAccount();
    return index;
  }

  private void configurationAppended(LogIndex index, LogEntry entry) {
    membership.appended(index, ConfigurationFormat.decode(entry.payload()));
  }

  /** Queues entries that are already in the in-memory log for the next write to the journal. */
  public void stageEntries(LogIndex first, EntryBatch entries) {
    setup.environment().metrics().appended(entries.size(), entries.packed().size());
    stage(new EntriesAppended(first, entries));
  }

  /**
   * Advances the commit index to {@code index}. If this commits the latest configuration, publishes
   * a {@code RaftEvent} for monitoring.
   *
   * @return true if the commit index has changed
   */
  boolean commitThrough(LogIndex index) {
    var wasCommitted = membership.isCommitted(log.committed());
    if (!log.commitThrough(index)) {
      return false;
    }
    if (!wasCommitted && membership.isCommitted(index)) {
      publishConfiguration(true);
    }
    return true;
  }

  // Snapshots (§7).

  /**
   * Records that the peer's snapshot could not be loaded. The peer has no state machine state until
   * it installs a snapshot from a leader.
   */
  public void loseSnapshot(String reason) {
    lostSnapshot = Optional.of(reason);
  }

  /**
   * Returns the reason why the peer's snapshot could not be loaded, or empty if no snapshot was
   * lost or the peer has since installed a new snapshot.
   */
  public Optional<String> lostSnapshot() {
    return lostSnapshot;
  }

  public boolean isSnapshotLost() {
    return lostSnapshot.isPresent();
  }

  /**
   * Records that the peer cannot apply its log, and must continue from a leader's snapshot. This
   * can happen when the log contains commands for an old version of the state machine's rules,
   * which the application on this node no longer implements; see {@code VersionMismatch}.
   */
  public void requireSnapshot() {
    cannotReplay = true;
  }

  /** Undoes {@link #requireSnapshot}, because an operator has chosen this peer's own state. */
  public void cancelSnapshotRequest() {
    cannotReplay = false;
  }

  /**
   * Returns true if the peer has lost its snapshot, or {@link #requireSnapshot} has recorded that
   * it cannot apply its log. The peer then asks the leader for a snapshot. A peer never installs a
   * snapshot that ends before its commit index. While the peer waits, it therefore does not advance
   * that index. Otherwise each snapshot could be too old by the time it arrives.
   */
  public boolean needsSnapshot() {
    return cannotReplay || isSnapshotLost();
  }

  /**
   * Removes the entries up to and including {@code index} from the in-memory log. A durable
   * snapshot must include these entries.
   */
  void discardThrough(LogIndex index) {
    log.discardThrough(index);
    membership.compactedThrough(log.base().index());
    updateMemoryAccount();
  }

  /**
   * Stages the event that makes {@code snapshot} the peer's current snapshot. Once the event is
   * durable, a restarted peer recovers from this snapshot and the log entries after it.
   */
  void compact(SnapshotMeta snapshot) {
    stage(
        new Compacted(
            identity, term(), termAndVote.votedFor(), promisedLease, snapshot, log.base()));
  }

  /** Installs a leader's snapshot, which replaces the entries that it includes (Figure 13). */
  void install(SnapshotMeta snapshot) {
    var position = snapshot.position();
    var before = membership.version();
    if (log.contains(position)) {
      membership.compactedThrough(position.index());
    } else {
      if (log.lastIndex().isAfter(position.index())) {
        // The log does not contain the snapshot's last entry, so any entries after that index
        // conflict with the leader's log. Truncate only these entries. Earlier entries stay on disk
        // until the snapshot replaces them, because this peer may have acknowledged them.
        stage(new LogTruncated(position.index().next()));
      }
      membership.installSnapshot(configurationIn(snapshot));
    }
    log.installSnapshot(position);
    if (!membership.version().equals(before)) {
      publishConfiguration(membership.isCommitted(position.index()));
    }
    updateMemoryAccount();
    compact(snapshot);
    raiseReplyBarrier();
    lostSnapshot = Optional.empty();
    cannotReplay = false;
  }

  // Writing to the journal.

  /** Queues a peer event for the next write to the journal, and requests that write. */
  public void stage(PeerEvent event) {
    persistence.stage(event);
    requestFlush.run();
  }

  /** Records the heap that the changes of a state on disk hold until a snapshot. */
  void setUnflushedBytes(long bytes) {
    if (bytes != unflushedBytes) {
      unflushedBytes = bytes;
      updateMemoryAccount();
    }
  }

  void updateMemoryAccount() {
    memory.setUsedBytes(log.heapBytes() + persistence.heapBytes() + unflushedBytes);
  }
}
