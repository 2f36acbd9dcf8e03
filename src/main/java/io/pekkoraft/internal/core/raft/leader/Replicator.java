package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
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
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Flush;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import io.pekkoraft.internal.core.raft.rules.replication.QuorumFirst;
import io.pekkoraft.internal.core.raft.rules.replication.QuorumFirst.Policy;

/**
 * Sends the entries of a leader's log to its followers (§5.3). The leader keeps a {@link Progress}
 * for each follower, whose fields {@code next} and {@code match} are the paper's {@code nextIndex}
 * and {@code matchIndex}. Once a follower has accepted a message, the leader pipelines: it sends
 * further entries without waiting for a reply (thesis §10.2.2).
 *
 * <p>New entries are collected in batches. Each batch is <em>staged</em>, which means that it is
 * queued for a write to the leader's journal, which stores the log on the leader's own disk. The
 * batch is sent to the followers without waiting for that write (thesis §10.2.1).
 *
 * <p>Two details can be skipped on a first reading. First, a follower that needs entries which are
 * no longer in memory receives entries that are read from the journal, or a snapshot ({@link
 * FollowerCatchUp}). Second, a busy leader may <em>defer</em> its slowest followers: they receive
 * new entries a little later, and so write fewer and larger batches ({@link QuorumFirst}).
 * Deferring only delays messages, so it does not affect safety.
 */
public final class Replicator {
  /** The key and the message of the timer that limits the delay for deferred followers. */
  private static final Flush DELAYED_FLUSH = new Flush();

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
  private final AnnouncedCommit announcedCommit;
  private final long leaseNanos;

  /**
   * The index of the last entry that has been staged for the next or an earlier write to the
   * leader's disk. Only staged entries are sent to followers.
   */
  private LogIndex lastBatchedIndex;

  private int unbatchedBytes;

  /**
   * The elapsed time in the last {@link EntryTimestamp} that this leader has appended, or -1 before
   * the leader's first entry. The elapsed time is the number of milliseconds that the group's
   * successive leaders have measured with their monotonic clocks.
   */
  private long lastStampMillis = -1;

  public Replicator(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      Outbox outbox,
      PeerSnapshots peerSnapshots,
      ApplierView applier,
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
            deferralPolicy(context), context.settings().limits().replication().maxBatchBytes() / 2);
    this.commandLatency = new CommandLatency(context);
    this.lastBatchedIndex = state.log().lastIndex();
    this.firstOwnIndex = lastBatchedIndex.next();
    this.announcedCommit = new AnnouncedCommit(state, applier, firstOwnIndex);
    this.leaseNanos =
        context.settings().reads().leaseDuration(context.settings().electionTimeout()).toNanos();
  }

  private static Policy deferralPolicy(PeerContext context) {
    var forced = context.settings().limits().quorumFirst();
    if (forced.orElse(context.isWriteThrough())) {
      return Policy.UNTIL_HEARTBEAT;
    }
    // With ManualTime, deferred entries would wait until the test advances the clock.
    return forced.isPresent() || context.manualTime().isPresent()
        ? Policy.NEVER
        : Policy.briefly(context.settings().heartbeatInterval());
  }

  /**
   * Returns the index of the first entry of the leader's own term. Until that entry is committed,
   * the leader does not know which earlier entries are committed (§8).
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
   * Discards the recorded progress of {@code follower}, if any, and starts replication to it from
   * scratch. Replies to earlier messages do not count toward its progress, because the peer may
   * have lost its data since it sent these replies.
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
   * Appends an entry to the in-memory log and to the current batch, and returns the entry's index.
   * The batch is sent as soon as it is full, and at the latest when the peer handles the {@code
   * Flush} message that it sends to itself ({@link PeerContext#requestFlush}).
   */
  public LogIndex append(LogEntry entry) {
    Invariant.check(
        entry.term().equals(term),
        "an entry of term %d must not come from the leader of term %d",
        entry.term().value(),
        term.value());
    var index = state.appendInMemory(stamped(entry));
    announcedCommit.appended(entry);
    context.requestFlush();
    // Send a full batch at once, because under load the Flush message waits behind many other
    // messages in the mailbox.
    unbatchedBytes += entry.payload().size();
    if (unbatchedBytes >= context.settings().limits().replication().maxBatchBytes()) {
      sendNewEntriesToAll();
    }
    return index;
  }

  /**
   * Returns {@code entry} with an {@link EntryTimestamp} if it needs one. A timestamp consists of
   * the group's elapsed time and the wall-clock time. A busy leader appends hundreds of entries per
   * millisecond, so only the first entry of each millisecond is given a timestamp.
   *
   * <p>The caller has already set a timestamp if the entry fires a timer that the state machine
   * scheduled for a wall-clock instant. This method then keeps the wall-clock time, and updates
   * only the elapsed time. Reading the wall clock again would be wrong: the clock may have jumped
   * back, and the state machine would then see a time before the timer's instant.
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

  /**
   * Stages the new entries for the leader's disk, and sends them to each follower that can receive
   * them now.
   */
  public void sendNewEntries() {
    stageNewEntries();
    var delay = quorumFirst.limitDelay(lastBatchedIndex, context::nanoTime);
    if (delay.isPresent()) {
      context.timers().startSingleTimer(DELAYED_FLUSH, DELAYED_FLUSH, delay.get());
    }
    followers.all().forEach(this::replicate);
  }

  /**
   * Like {@link #sendNewEntries}, but also sends the entries to the followers that {@link
   * QuorumFirst} has deferred.
   */
  public void sendNewEntriesToAll() {
    quorumFirst.releaseThrough(state.log().lastIndex());
    sendNewEntries();
  }

  /**
   * Sends the entries that {@link QuorumFirst} has deferred for slow followers, without waiting for
   * the next heartbeat.
   */
  public void sendDeferred() {
    if (quorumFirst.isActive()) {
      sendNewEntriesToAll();
    }
  }

  /**
   * Updates which followers {@link QuorumFirst} defers, when the leader commits {@code index}. A
   * voter that has not acknowledged the entry at {@code index} yet is deferred, so it receives new
   * entries with a delay. The other followers are not deferred. Does nothing unless deferring is
   * enabled and the leader is busy (see {@link QuorumFirst#isActive}).
   */
  public void updateDeferredFollowers(LogIndex index) {
    if (quorumFirst.isActive()) {
      followers
          .all()
          .forEach((follower, progress) -> {
            // Defer only voters, because a peer that is about to become a voter must catch up
            // within a time limit.
            quorumFirst.committed(
                follower,
                index.isAfter(progress.match()) && state.configuration().isVoter(follower));
            replicate(follower, progress);
          });
    }
  }

  /**
   * Adds the newly appended entries to the next write to the leader's disk. The entries are already
   * in the in-memory log, so they must be stored even if this peer steps down before it sends them.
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

  /**
   * Sends a follower the entries that are in memory, as far as the limits on its unacknowledged
   * messages and bytes allow.
   */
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
   * Sends a follower the entries that it is missing, if it can receive any of them now.
   *
   * @return true if a message was sent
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
   * Sends a follower one {@code AppendEntries} message with the entries in {@code batch}, and
   * records them in the follower's progress.
   *
   * @param mayCoalesce true if the message may wait briefly to be combined with messages of other
   *     groups. The message waits only if the follower has acknowledged all entries that were sent
   *     to it
   */
  private void send(PeerId follower, Progress progress, EntryBatch batch, boolean mayCoalesce) {
    var index = progress.next().previous();
    // If the term of the entry before nextIndex is no longer in memory, the message names the
    // position just before the first entry in memory instead. This happens only for a heartbeat,
    // because canSendEntries lets no entries be sent in this situation. The follower normally
    // rejects the heartbeat, but even a rejection shows that the follower still follows this
    // leader.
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
    var commitIndex = announcedCommit.forMessageThrough(previous.index().plus(batch.size()));
    return new AppendEntries(state.id(), term, previous, batch, commitIndex, round, leaseNanos);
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
   * Lowers the follower's {@code nextIndex} to just after the last position at which the two logs
   * could match, and tries again. The reply contains a hint: the last position in the follower's
   * log that may match. The hint lets the leader go back by a whole term with each attempt, instead
   * of by one entry (§5.3).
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
   * Sends a follower its next entries, and starts to read them from the journal if they are not in
   * memory. Such a read is started only in response to a follower's reply or to a completed read,
   * so a follower that is down causes no disk activity.
   */
  private void continueWith(PeerId follower, Progress progress) {
    replicate(follower, progress);
    pages.readIfNeeded(follower, progress);
  }
}
