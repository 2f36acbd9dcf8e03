package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import io.pekkoraft.internal.core.raft.rules.replication.QuorumFirst;

/**
 * Sends the entries of a leader's log to its followers (§5.3). The leader keeps a {@link Progress}
 * for each follower, whose fields {@code next} and {@code match} are the paper's {@code nextIndex}
 * and {@code matchIndex}. Once a follower has accepted a message, the leader no longer waits for a
 * reply before it sends further entries (thesis §10.2.2).
 *
 * <p>New entries are collected in batches. Each batch is staged for the leader's own disk, and is
 * sent to the followers without waiting for that write (thesis §10.2.1).
 *
 * <p>Two details can be skipped at a first reading. A follower that needs entries which are no
 * longer in memory gets pages of the journal, or a snapshot ({@link FollowerCatchUp}). And the busy
 * leader of a journal's group may defer its slowest followers until the next heartbeat ({@link
 * QuorumFirst}), which only delays messages.
 */
public final class Replicator {
  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final Term term;
  private final FollowerTracker followers;
  private final JournalPages pages;
  private final FollowerCatchUp catchUp;
  private final QuorumFirst quorumFirst;
  private final CommandLatency commandLatency;
  private final LogIndex firstOwnIndex;
  private final long leaseNanos;

  /** The last index that is staged for the disk. Only staged entries are sent. */
  private LogIndex lastBatchedIndex;

  private int unbatchedBytes;

  /** The elapsed time in the last stamp of this leader; -1 before its first entry. */
  private long lastStampMillis = -1;

  public Replicator(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      Outbox outbox,
      PeerSnapshots peerSnapshots,
      LeaderContact leaderContact) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.term = state.term();
    this.followers = new FollowerTracker(context, state, leaderContact);
    this.pages = new JournalPages(context, state.log(), persistence);
    var snapshots = new LeaderSnapshots(context, state, outbox, peerSnapshots);
    var retention =
        new LeaderRetention(context, state, persistence, outbox, snapshots, followers.all());
    this.catchUp = new FollowerCatchUp(state.log(), followers, pages, snapshots, retention);
    this.quorumFirst =
        new QuorumFirst(
            context.settings().limits().quorumFirst().orElse(context.diskState().isPresent()),
            context.settings().limits().replication().maxBatchBytes() / 2);
    this.commandLatency = new CommandLatency(context);
    this.lastBatchedIndex = state.log().lastIndex();
    this.firstOwnIndex = lastBatchedIndex.next();
    this.leaseNanos =
        context.settings().reads().leaseDuration(context.settings().electionTimeout()).toNanos();
  }

  /**
   * The index of the first entry of the leader's own term. Until it is committed, the leader does
   * not know which earlier entries are committed (§8).
   */
  public LogIndex firstOwnIndex() {
    return firstOwnIndex;
  }

  public FollowerTracker followers() {
    return followers;
  }

  public FollowerCatchUp catchUp() {
    return catchUp;
  }

  public CommandLatency commandLatency() {
    return commandLatency;
  }

  QuorumFirst quorumFirst() {
    return quorumFirst;
  }

  long leaseNanos() {
    return leaseNanos;
  }

  /**
   * Starts replication to a peer from scratch. Earlier replies do not count, because the peer may
   * have had another disk.
   */
  public void restartReplication(PeerId follower) {
    stopReplication(follower);
    followers.addInNewRound(follower, lastBatchedIndex.next());
  }

  void stopReplication(PeerId follower) {
    followers.remove(follower);
    catchUp.end(follower);
  }

  // Batching new entries.

  /**
   * Appends an entry to the log and to the current batch. The batch is sent with the next flush, or
   * as soon as it is full.
   */
  public LogIndex append(LogEntry entry) {
    Invariant.check(
        entry.term().equals(term),
        "an entry of term %d must not come from the leader of term %d",
        entry.term().value(),
        term.value());
    var index = state.appendInMemory(stamped(entry));
    context.requestFlush();
    // Under load, the Flush waits behind many messages in the mailbox, so a full batch must not
    // wait for it.
    unbatchedBytes += entry.payload().size();
    if (unbatchedBytes >= context.settings().limits().replication().maxBatchBytes()) {
      sendNewEntriesToAll();
    }
    return index;
  }

  /**
   * A busy leader appends hundreds of entries in a millisecond, and stamps only the first. An entry
   * that has a stamp already keeps its wall-clock time.
   */
  private LogEntry stamped(LogEntry entry) {
    var nowMillis = state.clock().nowMillis();
    if (nowMillis == lastStampMillis && entry.stamp() == null) {
      return entry;
    }
    lastStampMillis = nowMillis;
    var wallMillis = entry.stamp() == null ? context.wallMillis() : entry.stamp().wallMillis();
    return entry.withStamp(new EntryTimestamp(nowMillis, wallMillis));
  }

  public long lastStampMillis() {
    return lastStampMillis;
  }

  /** Stages the new entries for the disk, and sends them to each follower that can receive them. */
  public void sendNewEntries() {
    stageNewEntries();
    followers.all().forEach(this::replicate);
  }

  /** Like {@link #sendNewEntries}, but also sends the entries to deferred followers. */
  public void sendNewEntriesToAll() {
    quorumFirst.releaseThrough(state.log().lastIndex());
    sendNewEntries();
  }

  /** Sends the entries that wait for the next heartbeat. */
  public void sendDeferred() {
    if (quorumFirst.isActive()) {
      sendNewEntriesToAll();
    }
  }

  /** Defers the followers that were too slow to take part in the commit of {@code index}. */
  public void updateDeferredFollowers(LogIndex index) {
    if (quorumFirst.isActive()) {
      followers
          .all()
          .forEach(
              (follower, progress) -> {
                // A new voter's catch-up is timed, so only voters are deferred.
                quorumFirst.committed(
                    follower,
                    index.isAfter(progress.match()) && state.configuration().isVoter(follower));
                replicate(follower, progress);
              });
    }
  }

  /**
   * Adds the new entries to the next write. They are in the log, so they must be stored even if
   * this peer steps down before it sends them.
   */
  public void stageNewEntries() {
    unbatchedBytes = 0;
    while (state.log().lastIndex().isAfter(lastBatchedIndex)) {
      var first = lastBatchedIndex.next();
      var batch = pack(state.log(), first, state.log().lastIndex());
      state.stageEntries(first, batch);
      lastBatchedIndex = lastBatchedIndex.plus(batch.size());
      commandLatency.sent(lastBatchedIndex, batch.size());
      quorumFirst.batched(state.log().lastIndex(), batch.packed().size());
    }
  }

  private EntryBatch pack(RaftLog log, LogIndex first, LogIndex last) {
    return log.pack(first, last, context.settings().limits().replication().maxBatchBytes());
  }

  // Sending AppendEntries.

  /** Sends a follower the entries that are in memory, as far as its in-flight window allows. */
  private void replicate(PeerId follower, Progress progress) {
    while (canSendEntries(follower, progress)) {
      var log = pages.logWithEntry(follower, progress.next()).orElseThrow();
      send(
          follower,
          progress,
          pack(log, progress.next(), lastBatchedIndex.min(log.lastIndex())),
          /* mayCoalesce= */ false);
    }
  }

  private boolean canSendEntries(PeerId follower, Progress progress) {
    return progress.maySend()
        && lastBatchedIndex.isAtLeast(progress.next())
        && !quorumFirst.defers(follower, progress.next())
        && pages.logWithEntry(follower, progress.next()).isPresent();
  }

  /**
   * Sends a follower the entries that it lacks, if there are any that it can receive now.
   *
   * @return whether a message was sent
   */
  boolean sendMissingEntries(PeerId follower, Progress progress) {
    var canSend = canSendEntries(follower, progress);
    if (canSend) {
      replicate(follower, progress);
    }
    return canSend;
  }

  /** Sends a follower an {@code AppendEntries} without entries. */
  void sendHeartbeat(PeerId follower, Progress progress, boolean mayCoalesce) {
    send(follower, progress, EntryBatch.EMPTY, mayCoalesce);
  }

  /**
   * @param mayCoalesce whether the message may wait briefly to be combined with those of other
   *     groups, if the follower already has all entries
   */
  private void send(PeerId follower, Progress progress, EntryBatch batch, boolean mayCoalesce) {
    var index = progress.next().previous();
    // If the entry before nextIndex is no longer in memory, the message names the oldest position
    // that is. The follower rejects that heartbeat, but its reply shows that it still follows.
    var previous =
        pages.logAt(follower, index).map(log -> log.at(index)).orElse(state.log().base());
    Invariant.check(
        batch.isEmpty() || previous.index().equals(index),
        "the entries after index %d must not be sent as those after index %d",
        index.value(),
        previous.index().value());
    Invariant.check(
        batch.isEmpty() || index.value() + batch.size() <= lastBatchedIndex.value(),
        "entry %d must not be sent while the leader has staged its log only through %d",
        index.value() + batch.size(),
        lastBatchedIndex.value());
    if (previous.index().equals(index)) {
      progress.sent(batch);
    }
    var message = appendEntries(previous, batch);
    if (mayCoalesce && progress.isUpToDate()) {
      outbox.sendCoalesced(follower, message);
    } else {
      outbox.sendNow(follower, message);
    }
  }

  AppendEntries appendEntries(LogPosition previous, EntryBatch batch) {
    var round = followers.rounds().last();
    return new AppendEntries(
        state.id(), term, previous, batch, state.log().committed(), round, leaseNanos);
  }

  // Continuing after a reply.

  /**
   * Raises the follower's {@code matchIndex} to the acknowledged index, and sends further entries.
   */
  public void advanceMatchIndex(AppendAccepted reply) {
    var progress = followers.all().get(reply.from());
    followers.answered(reply.from(), reply.round());

    progress.accepted(reply.matchIndex(), reply.round());
    catchUp.endSnapshotTransferIfDone(reply.from(), progress);
    continueWith(reply.from(), progress);
  }

  /**
   * Lowers the follower's {@code nextIndex} to the last position at which the two logs could match,
   * and tries again. The follower's hint lets the leader skip a whole term with each attempt
   * (§5.3).
   */
  public void retryFromEarlierIndex(AppendRejected reply) {
    var progress = followers.all().get(reply.from());
    followers.answered(reply.from(), reply.round());
    var log = pages.logAt(reply.from(), reply.hint().index()).orElse(state.log());
    if (progress.rejected(reply.previous(), reply.hint(), reply.round(), log)) {
      progress.probeInRound(followers.beginRound());
      replicate(reply.from(), progress);
    }
    pages.readIfNeeded(reply.from(), progress);
  }

  public void onJournalRead(JournalRead result) {
    catchUp
        .onJournalRead(result)
        .ifPresent(follower -> continueWith(follower, followers.all().get(follower)));
  }

  public void onInstallSnapshotReply(InstallSnapshotReply reply) {
    if (catchUp.onInstallSnapshotReply(reply)) {
      continueWith(reply.from(), followers.all().get(reply.from()));
    }
  }

  /**
   * Sends the next entries after a reply, and reads them from the journal if they are not in
   * memory. Only a reply starts such a read, so a follower that is down causes no work on the disk.
   */
  private void continueWith(PeerId follower, Progress progress) {
    replicate(follower, progress);
    pages.readIfNeeded(follower, progress);
  }
}
