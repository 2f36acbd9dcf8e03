package io.pekkoraft.internal.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogEntry;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.raft.peer.LeaderContact;
import io.pekkoraft.internal.raft.peer.Outbox;
import io.pekkoraft.internal.raft.peer.PeerContext;
import io.pekkoraft.internal.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.raft.peer.PeerState;
import io.pekkoraft.internal.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.raft.protocol.PeerMessage.Quiesce;
import io.pekkoraft.internal.raft.protocol.PeerMessage.QuiesceAck;
import io.pekkoraft.internal.raft.protocol.SelfMessage.EntriesNotRead;
import io.pekkoraft.internal.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.raft.rules.log.RaftLog;
import io.pekkoraft.internal.raft.rules.replication.HeartbeatRounds;
import io.pekkoraft.internal.raft.rules.replication.Progress;
import io.pekkoraft.internal.raft.rules.replication.QuorumFirst;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Replicates a leader's log to its followers (§5.3). New entries are collected in batches. Each
 * batch goes to the leader's own persistence actor and to the followers in parallel (thesis
 * §10.2.1).
 */
public final class Replicator {
  /**
   * The leader holds no snapshot, pin or page for a follower that has been silent for this long.
   */
  private static final Duration MAX_CATCH_UP_SILENCE = Duration.ofMinutes(5);

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final JournalPages pages;
  private final LeaderRetention retention;
  private final LeaderContact leaderContact;
  private final Term term;
  private final SortedMap<PeerId, Progress> followers = new TreeMap<>();

  /** When each follower last answered, or else when replication to it started, in nanoseconds. */
  private final SortedMap<PeerId, Long> lastHeardAt = new TreeMap<>();

  private final HeartbeatRounds rounds;
  private final QuorumFirst quorumFirst;

  /** The duration of the leader's lease, in nanoseconds. */
  private final long leaseNanos;

  /**
   * The heartbeat round in which replication to a follower was restarted. The follower's replies to
   * earlier rounds do not count.
   */
  private final SortedMap<PeerId, Long> startedInRound = new TreeMap<>();

  private final LeaderSnapshots snapshots;
  private final CommandLatency commandLatency;
  private final LogIndex firstOwnIndex;

  /** The last index that was passed to the persistence actor and can be sent. */
  private LogIndex lastBatchedIndex;

  private int unbatchedBytes;
  private long lastHeartbeatAtNanos;

  /** The last index of the log at the most recent regular heartbeat. */
  private LogIndex lastIndexAtRegularHeartbeat;

  /** The last round that began before the most recent regular heartbeat. */
  private long roundBeforeRegularHeartbeat;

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
    this.pages = new JournalPages(context, state.log(), persistence);
    this.leaderContact = leaderContact;
    this.term = state.term();
    this.snapshots = new LeaderSnapshots(context, state, outbox, peerSnapshots);
    this.retention = new LeaderRetention(context, state, persistence, outbox, snapshots, followers);
    this.commandLatency = new CommandLatency(context);
    this.lastBatchedIndex = state.log().lastIndex();
    this.firstOwnIndex = lastBatchedIndex.next();
    this.lastIndexAtRegularHeartbeat = lastBatchedIndex;
    this.lastHeartbeatAtNanos = context.nanoTime();
    this.leaseNanos =
        context.settings().reads().leaseDuration(context.settings().electionTimeout()).toNanos();
    this.rounds = new HeartbeatRounds(state.id(), lastHeartbeatAtNanos);
    this.quorumFirst =
        new QuorumFirst(
            context.settings().leadership().quorumFirst().orElse(context.diskState().isPresent()),
            context.settings().limits().replication().maxBatchBytes() / 2);
    state.configuration().peersExcept(state.id()).forEach(this::startReplication);
  }

  /**
   * The index of the first entry of the leader's own term. Until it is committed, the leader does
   * not know which earlier entries are committed (§8).
   */
  public LogIndex firstOwnIndex() {
    return firstOwnIndex;
  }

  private void startReplication(PeerId follower) {
    lastHeardAt.put(follower, leaderContact.clock().now());
    followers.put(
        follower, new Progress(lastBatchedIndex.next(), context.settings().limits().replication()));
  }

  /**
   * Starts replication to a peer from scratch. Earlier replies do not count, because the peer may
   * have had another disk.
   */
  void restartReplication(PeerId follower) {
    forget(follower);
    startReplication(follower);
    startedInRound.put(follower, rounds.begin(context.nanoTime()));
  }

  public boolean replicatesTo(PeerId id) {
    return followers.containsKey(id);
  }

  void forget(PeerId follower) {
    followers.remove(follower);
    lastHeardAt.remove(follower);
    startedInRound.remove(follower);
    rounds.forget(follower);
    endCatchUp(follower);
  }

  private void endCatchUp(PeerId follower) {
    snapshots.end(follower);
    pages.forget(follower);
    retention.unpin(follower);
  }

  /** Releases what the leader has held for its followers. */
  public void leave() {
    retention.leave();
  }

  // Sending.

  /**
   * Appends an entry to the log and to the current batch. The batch is sent with the next flush, or
   * as soon as it is full.
   */
  public LogIndex append(LogEntry entry) {
    var index = state.append(entry);
    context.requestFlush();
    // Under load, the Flush waits behind many messages in the mailbox, so a full batch must not
    // wait for it.
    unbatchedBytes += entry.payload().size();
    if (unbatchedBytes >= context.settings().limits().replication().maxBatchBytes()) {
      endBatch();
    }
    return index;
  }

  /** Whether entries have been appended since the last batch ended. */
  private boolean hasOpenBatch() {
    return state.log().lastIndex().isAfter(lastBatchedIndex);
  }

  /** Passes the new entries to the persistence actor and sends them to all followers. */
  public void endBatch() {
    quorumFirst.releaseThrough(state.log().lastIndex());
    endBatchQuorumFirst();
  }

  /** Like {@link #endBatch}, but the followers that {@link QuorumFirst} defers have to wait. */
  public void endBatchQuorumFirst() {
    stageNew();
    followers.forEach(this::replicate);
  }

  /** Sends the entries that wait for the next heartbeat. */
  public void sendDeferred() {
    if (quorumFirst.isActive()) {
      endBatch();
    }
  }

  /** Learns the fastest quorum from the commit of {@code index}. */
  public void committed(LogIndex index) {
    if (quorumFirst.isActive()) {
      followers.forEach(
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
   * Passes new entries to the persistence actor. They are in the log, so they must be stored even
   * if this peer steps down before it sends them.
   */
  public void stageNew() {
    unbatchedBytes = 0;
    while (hasOpenBatch()) {
      var first = lastBatchedIndex.next();
      var batch = pack(state.log(), first, state.log().lastIndex());
      state.write(first, batch);
      lastBatchedIndex = lastBatchedIndex.plus(batch.size());
      commandLatency.sent(lastBatchedIndex, batch.size());
      quorumFirst.batched(state.log().lastIndex(), batch.packed().size());
    }
  }

  private EntryBatch pack(RaftLog log, LogIndex first, LogIndex last) {
    return log.pack(first, last, context.settings().limits().replication().maxBatchBytes());
  }

  /** Sends a follower the entries that are in memory, as far as its in-flight window allows. */
  private void replicate(PeerId follower, Progress progress) {
    while (canSendEntries(follower, progress)) {
      var log = pages.logWithEntry(follower, progress.next()).orElseThrow();
      send(
          follower,
          progress,
          pack(log, progress.next(), lastBatchedIndex.min(log.lastIndex())),
          false);
    }
  }

  private boolean canSendEntries(PeerId follower, Progress progress) {
    return progress.maySend()
        && lastBatchedIndex.isAtLeast(progress.next())
        && !quorumFirst.defers(follower, progress.next())
        && pages.logWithEntry(follower, progress.next()).isPresent();
  }

  /**
   * Continues after a reply. The leader reads neither its journal nor its snapshot for a follower
   * that does not answer.
   */
  private void continueWith(PeerId follower, Progress progress) {
    replicate(follower, progress);
    pages.readIfNeeded(follower, progress);
  }

  /**
   * @param mayCoalesce whether the message may wait briefly to be combined with those of other
   *     groups, if the follower already has all entries
   */
  private void send(PeerId follower, Progress progress, EntryBatch batch, boolean mayCoalesce) {
    var index = progress.next().previous();
    // A follower that waits for a page or a snapshot gets a heartbeat with the log's base. Its
    // rejection shows that it still follows.
    var previous =
        pages.logAt(follower, index).map(log -> log.at(index)).orElse(state.log().base());
    if (previous.index().equals(index)) {
      progress.sent(batch);
    }
    var message =
        new AppendEntries(
            state.id(), term, previous, batch, state.log().committed(), rounds.last(), leaseNanos);
    if (mayCoalesce && progress.isUpToDate()) {
      outbox.sendCoalesced(follower, message);
    } else {
      outbox.sendNow(follower, message);
    }
  }

  // Rounds.

  /**
   * Begins a round: sends a message to each follower at once, with entries if there are any. The
   * replies prove that the followers still follow this leader.
   */
  void beginRound() {
    beginRound(followers.keySet(), false);
  }

  /**
   * Begins a round and asks only the fastest followers that make up a quorum, if they are known. If
   * one of these peers does not answer, the replies to the next heartbeat can confirm the round.
   */
  void beginRoundWithFastestQuorum() {
    var fastest = rounds.fastestQuorum(state.configuration());
    beginRound(fastest.isEmpty() ? followers.keySet() : fastest, false);
  }

  private void beginRound(Set<PeerId> asked, boolean mayCoalesce) {
    rounds.begin(context.nanoTime());
    if (asked.containsAll(followers.keySet())) {
      rounds.sentToAll();
      quorumFirst.releaseThrough(state.log().lastIndex());
    }
    stageNew();
    followers.forEach(
        (follower, progress) -> {
          if (canSendEntries(follower, progress)) {
            replicate(follower, progress);
          } else if (asked.contains(follower)) {
            send(follower, progress, EntryBatch.EMPTY, mayCoalesce);
          }
        });
    rounds.updateConfirmed(state.configuration());
  }

  /**
   * How long it has been since a quorum answered, not counting time in which this peer did not read
   * its mailbox. The replies need not belong to the same round, because a slow follower still
   * follows this leader.
   *
   * @param since the time before which silence does not count, in nanoseconds
   */
  public Duration quorumSilentFor(long since) {
    var answered = new TreeSet<PeerId>();
    answered.add(state.id());
    var silence = Duration.ZERO;
    var shortestSilenceFirst = new ArrayList<>(silentFor(since).entrySet());
    shortestSilenceFirst.sort(Map.Entry.comparingByValue());
    for (var follower : shortestSilenceFirst) {
      if (state.configuration().isQuorum(answered)) {
        break;
      }
      answered.add(follower.getKey());
      silence = follower.getValue();
    }
    return silence;
  }

  /**
   * Sends a heartbeat to all followers. A follower that is being probed may be probed again, in
   * case the last probe was lost.
   */
  public void heartbeat() {
    heartbeat(false);
  }

  /**
   * Sends a regular heartbeat, which may wait briefly to be combined with those of other groups.
   */
  void heartbeatOnSchedule() {
    quorumFirst.intervalEnded(
        state.log().lastIndex().value() - lastIndexAtRegularHeartbeat.value());
    lastIndexAtRegularHeartbeat = state.log().lastIndex();
    roundBeforeRegularHeartbeat = rounds.last();
    snapshots.tick();
    var behindBulk = new ArrayList<PeerId>();
    for (var follower : followers.entrySet()) {
      if (follower.getValue().hasBulkInFlight()) {
        behindBulk.add(follower.getKey());
      }
    }
    heartbeat(true);
    behindBulk.forEach(this::sendOutOfBandHeartbeat);
  }

  /** See {@link AppendEntries#mayOvertake}. */
  private void sendOutOfBandHeartbeat(PeerId id) {
    var commitIndex = state.log().committed();
    var round = rounds.last();
    outbox.sendNow(
        id,
        new AppendEntries(
            state.id(),
            term,
            LogPosition.ORIGIN,
            EntryBatch.EMPTY,
            commitIndex,
            round,
            leaseNanos));
  }

  private void heartbeat(boolean mayCoalesce) {
    lastHeartbeatAtNanos = context.nanoTime();
    followers.values().forEach(Progress::heartbeat);
    beginRound(followers.keySet(), mayCoalesce);
  }

  /**
   * Whether a follower lags by at most about one heartbeat interval: it has answered the last round
   * that began before the most recent regular heartbeat, and has all entries that were in the log
   * at that heartbeat.
   */
  public boolean keepsUp(PeerId follower) {
    return rounds.answeredBy(follower) >= roundBeforeRegularHeartbeat
        && match(follower).isAtLeast(lastIndexAtRegularHeartbeat)
        && !snapshots.isSendingTo(follower);
  }

  /**
   * Whether a heartbeat must not wait for the timer. The timer is always a little late, and a
   * second heartbeat just before it would cost each deferred follower another write.
   */
  public boolean isHeartbeatDue() {
    var interval = context.settings().heartbeatInterval().toNanos();
    return context.nanoTime() - lastHeartbeatAtNanos
        >= interval + (quorumFirst.isActive() ? interval / 2 : 0);
  }

  HeartbeatRounds rounds() {
    return rounds;
  }

  // Quiescence.

  /** Whether all followers have the whole log and have answered recently. */
  public boolean areAllUpToDate() {
    var last = state.log().lastIndex();
    return recentlyHeard().containsAll(followers.keySet())
        && followers.values().stream()
            .map(Progress::status)
            .allMatch(
                status -> status.state() == State.REPLICATE && status.matchIndex().equals(last));
  }

  /**
   * Asks all followers to become quiescent.
   *
   * @return the round of the request
   */
  long requestQuiescence() {
    lastHeartbeatAtNanos = context.nanoTime();
    rounds.begin(lastHeartbeatAtNanos);
    var request = new Quiesce(state.id(), term, state.log().last(), rounds.last(), leaseNanos);
    followers.keySet().forEach(follower -> outbox.sendNow(follower, request));
    rounds.updateConfirmed(state.configuration());
    return rounds.last();
  }

  void answered(QuiesceAck reply) {
    answered(reply.from(), reply.round());
  }

  SortedSet<PeerId> followers() {
    return new TreeSet<>(followers.keySet());
  }

  /** Whether some follower has not answered since the time {@code since}, in nanoseconds. */
  boolean isAnySilentSince(long since) {
    return lastHeardAt.values().stream().anyMatch(at -> at - since < 0);
  }

  // Receiving.

  /** Whether {@code round} began before replication to {@code follower} was restarted. */
  public boolean isOutdatedRound(PeerId follower, long round) {
    return round < startedInRound.getOrDefault(follower, 0L);
  }

  public void accepted(AppendAccepted reply) {
    var progress = followers.get(reply.from());
    answered(reply.from(), reply.round());
    progress.accepted(reply.matchIndex(), reply.round());
    endSnapshotTransferIfDone(reply.from(), progress);
    continueWith(reply.from(), progress);
  }

  public void rejected(AppendRejected reply) {
    var progress = followers.get(reply.from());
    answered(reply.from(), reply.round());
    var log = pages.logAt(reply.from(), reply.hint().index()).orElse(state.log());
    if (progress.rejected(reply.previous(), reply.hint(), reply.round(), log)) {
      progress.probeInRound(rounds.begin(context.nanoTime()));
      replicate(reply.from(), progress);
    }
    pages.readIfNeeded(reply.from(), progress);
  }

  /** Sends the entries that were read from the journal, or a snapshot if they are gone (§7). */
  public void onJournalRead(JournalRead result) {
    pages
        .onRead(result)
        .ifPresent(
            request -> {
              var follower = request.follower();
              var progress = followers.get(follower);
              if (result instanceof EntriesNotRead && request.index().equals(progress.next())) {
                if (snapshots.ensureIncludes(request.index())) {
                  progress.becomeSnapshot();
                  sendSnapshot(follower);
                }
              } else {
                continueWith(follower, progress);
              }
            });
  }

  /**
   * Releases the entries that all peers have, and what was held for followers that are paused or
   * may never return.
   */
  public void releaseUnneeded() {
    followers.forEach(
        (follower, progress) -> {
          if (progress.isPaused()
              || leaderContact.clock().now() - lastHeardAt.get(follower)
                  > MAX_CATCH_UP_SILENCE.toNanos()
              || snapshots.unansweredFor(follower).compareTo(MAX_CATCH_UP_SILENCE) > 0) {
            endCatchUp(follower);
            if (progress.isAwaitingSnapshot()) {
              progress.probe();
            }
          }
        });
    retention.update();
  }

  /** Sends only heartbeats to these followers, and resumes replication to all others. */
  void pauseOnly(Set<PeerId> paused) {
    followers.forEach((follower, progress) -> progress.pause(paused.contains(follower)));
  }

  boolean isPaused(PeerId follower) {
    return replicatesTo(follower) && followers.get(follower).isPaused();
  }

  /**
   * The leader, and the followers that answer and wait for no snapshot.
   *
   * @param since the time before which silence does not count, in nanoseconds
   */
  Set<PeerId> ableToAppend(long since) {
    var peers = new TreeSet<>(Set.of(state.id()));
    silentFor(since)
        .forEach(
            (follower, silence) -> {
              if (silence.compareTo(leaderContact.electionTimeout().max()) <= 0
                  && !followers.get(follower).isAwaitingSnapshot()) {
                peers.add(follower);
              }
            });
    return peers;
  }

  /** Whether a follower gets a snapshot because it has lost its state, and so cannot lead. */
  boolean isRefilling(PeerId follower) {
    return snapshots.isSendingTo(follower) && !followers.get(follower).isAwaitingSnapshot();
  }

  void sendSnapshot(PeerId follower) {
    if (!snapshots.isSendingTo(follower) && !isPaused(follower)) {
      snapshots.begin(follower);
      retention.pin(follower);
    }
  }

  /** Ends a snapshot transfer if the follower can continue with the log. */
  private void endSnapshotTransferIfDone(PeerId follower, Progress progress) {
    if (progress.isAwaitingSnapshot()
        && progress.next().previous().isAtLeast(state.log().base().index())) {
      snapshots.end(follower);
      progress.probe();
      progress.probeInRound(rounds.begin(context.nanoTime()));
    }
  }

  public void snapshotAnswered(InstallSnapshotReply reply) {
    var progress = followers.get(reply.from());
    snapshots
        .onInstallSnapshotReply(reply)
        .ifPresent(
            index -> {
              progress.installed(index);
              progress.probeInRound(rounds.begin(context.nanoTime()));
              continueWith(reply.from(), progress);
            });
  }

  public CommandLatency commandLatency() {
    return commandLatency;
  }

  public LeaderSnapshots snapshots() {
    return snapshots;
  }

  private void answered(PeerId follower, long round) {
    if (rounds.answered(follower, round)) {
      lastHeardAt.put(follower, leaderContact.clock().now());
      rounds.updateConfirmed(state.configuration());
    }
  }

  /** Counts a follower as silent, because another incarnation of it sent a message. */
  public void countAsSilent(PeerId follower) {
    var before = recentlyHeardSince() - 1;
    lastHeardAt.computeIfPresent(follower, (id, at) -> at - before < 0 ? at : before);
  }

  private long recentlyHeardSince() {
    return leaderContact.clock().now() - leaderContact.electionTimeout().max().toNanos();
  }

  /** The leader, and the followers that have not been silent for an election timeout. */
  Set<PeerId> recentlyHeard() {
    var recentlyHeard = new TreeSet<PeerId>();
    recentlyHeard.add(state.id());
    var since = recentlyHeardSince();
    lastHeardAt.forEach(
        (follower, last) -> {
          if (last - since >= 0) {
            recentlyHeard.add(follower);
          }
        });
    return recentlyHeard;
  }

  /**
   * The best successor among the {@code eligible} voters: preferably one that has answered
   * recently, and of these the one with the highest match index.
   */
  Optional<PeerId> bestSuccessor(Predicate<PeerId> eligible) {
    return followers.keySet().stream()
        .filter(state.configuration()::isVoter)
        .filter(eligible)
        .max(
            Comparator.<PeerId, Boolean>comparing(recentlyHeard()::contains)
                .thenComparing(follower -> !isPaused(follower))
                .thenComparing(follower -> !snapshots.isSendingTo(follower))
                .thenComparing(this::match)
                .thenComparingLong(rounds::answeredBy));
  }

  /**
   * How long each follower has been silent.
   *
   * @param since the time before which silence does not count, in nanoseconds
   */
  public SortedMap<PeerId, Duration> silentFor(long since) {
    var now = leaderContact.clock().now();
    var silenceByFollower = new TreeMap<PeerId, Duration>();
    lastHeardAt.forEach(
        (follower, at) ->
            silenceByFollower.put(follower, Duration.ofNanos(now - Math.max(at, since))));
    return silenceByFollower;
  }

  /** The voters that have not answered for at least {@code silence}. */
  public SortedSet<PeerId> silentVoters(Duration silence) {
    var before = leaderContact.clock().now() - silence.toNanos();
    var silent = state.otherVoters();
    silent.removeIf(voter -> lastHeardAt.getOrDefault(voter, before) - before > 0);
    return silent;
  }

  /** The index through which a follower's log is known to equal the leader's. */
  public LogIndex match(PeerId follower) {
    return replicatesTo(follower) ? followers.get(follower).match() : LogIndex.ZERO;
  }

  public SortedMap<PeerId, FollowerStatus> status() {
    var status = new TreeMap<PeerId, FollowerStatus>();
    followers.forEach((follower, progress) -> status.put(follower, progress.status()));
    return status;
  }
}
