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
 * The state of a peer that survives a restart (Figure 2): its identity, term and vote, log,
 * configuration and lease promise.
 */
public final class PeerState {
  private final PeerSetup setup;
  private final PeerEventWriter persistence;
  private final MemoryBudget.Account memory;
  private final RaftEventLog peerEventLog;
  private final Runnable requestFlush;
  private final PeerIdentity identity;
  private final RaftLog log;
  private final Membership membership;

  private final ElapsedClock clock;
  private final IncarnationCheck incarnationCheck = new IncarnationCheck(this);
  private TermAndVote termAndVote;
  private long promisedLease;
  private long replyBarrier;
  private Optional<String> lostSnapshot = Optional.empty();
  private boolean cannotReplay;

  /**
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
          if (index.isAfter(log.committed())) { // The snapshot includes the earlier ones.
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

  /**
   * Handles another peer's report that the group knows this peer under another incarnation.
   *
   * @param byLeader whether the report comes from the leader of the current term
   * @return whether the report is new and accepted
   */
  public boolean acceptMismatch(IncarnationMismatch message, boolean byLeader) {
    var isAccepted = !hasIncarnationMismatch() && incarnationCheck.accept(message, byLeader);
    if (isAccepted) {
      peerEventLog.publish(new RaftEvent.IncarnationMismatch(group(), id(), message.from()));
    }
    return isAccepted;
  }

  /** Whether the group knows this peer under another incarnation, as far as this peer knows. */
  public boolean hasIncarnationMismatch() {
    return incarnationCheck.isInForce() || !configuration().allows(id(), incarnation());
  }

  // Configuration (§6).

  public Membership membership() {
    return membership;
  }

  /** The configuration in use, committed or not (§6). */
  public Configuration configuration() {
    return membership.current();
  }

  /** All other peers whose vote counts. */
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
              + " is being added, and after it was removed. If the peer should be a member, add it"
              + " to the group.",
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

  /** The duration of the longest lease promise that may be valid, in nanoseconds. */
  long promisedLease() {
    return promisedLease;
  }

  /**
   * Changes the duration of the longest lease promise. A longer duration must be durable before the
   * next reply to the leader, whose lease relies on it.
   */
  void promiseLease(long nanos) {
    var isLonger = nanos > promisedLease;
    promisedLease = nanos;
    stage(new LeasePromised(nanos));
    if (isLonger) {
      raiseReplyBarrier();
    }
  }

  /** The number of the last peer event that must be durable before a reply to a leader is sent. */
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

  /** The group's elapsed time, as far as this peer can vouch for it. */
  public ElapsedClock clock() {
    return clock;
  }

  /** Continues the clock from the last stamp that the log or its snapshot has. */
  void continueClock(EntryTimestamp ofSnapshot) {
    var ofLog = log.lastStamp().orElse(EntryTimestamp.ZERO);
    clock.continueFrom(Math.max(ofLog.elapsedMillis(), ofSnapshot.elapsedMillis()));
  }

  /**
   * Appends a leader's entries, and stages them for the next write. The log must contain {@code
   * previous}.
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

  /** Adds entries of the log to the next write. */
  public void stageEntries(LogIndex first, EntryBatch entries) {
    setup.environment().metrics().appended(entries.size(), entries.packed().size());
    stage(new EntriesAppended(first, entries));
  }

  /**
   * @return whether the commit index has changed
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

  /** Records that the snapshot could not be loaded. The peer has no state until it installs one. */
  public void loseSnapshot(String reason) {
    lostSnapshot = Optional.of(reason);
  }

  /** Why the peer's snapshot could not be loaded; empty if the peer has a state. */
  public Optional<String> lostSnapshot() {
    return lostSnapshot;
  }

  public boolean isSnapshotLost() {
    return lostSnapshot.isPresent();
  }

  /** Records that the peer can't apply its log, and must continue from a leader's snapshot. */
  public void requireSnapshot() {
    cannotReplay = true;
  }

  /**
   * Whether the peer asks its leader for a snapshot that includes its commit index. Meanwhile that
   * index does not advance, because each snapshot would otherwise be too old when it arrives.
   */
  public boolean needsSnapshot() {
    return cannotReplay || isSnapshotLost();
  }

  /** Discards the entries through {@code index}, which a durable snapshot includes. */
  void discardThrough(LogIndex index) {
    log.discardThrough(index);
    membership.compactedThrough(log.base().index());
    updateMemoryAccount();
  }

  /** Puts a snapshot into effect: a restart begins with it and the log after it. */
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
        // Truncate only the entries after the snapshot, which certainly conflict with the leader's
        // log. Earlier entries stay on disk until the snapshot replaces them, because this peer may
        // have acknowledged them.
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

  // The persistence actor.

  /** Adds a peer event to the next write. */
  public void stage(PeerEvent event) {
    persistence.stage(event);
    requestFlush.run();
  }

  void updateMemoryAccount() {
    memory.setUsedBytes(log.heapBytes() + persistence.heapBytes());
  }
}
