package io.pekkoraft;

import static io.pekkoraft.internal.util.Records.with;
import static io.pekkoraft.internal.util.SettingsReader.durationOrOff;
import static io.pekkoraft.internal.util.SettingsReader.read;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigUtil;
import io.pekkoraft.internal.util.SettingsReader;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.InternalApi;

/**
 * Settings of a peer and its clients. {@code reference.conf} describes each of them under {@code
 * pekko-raft}. Each {@code with} method returns a copy with one changed value, and throws an {@link
 * IllegalArgumentException} if the value is out of range. Numbers and durations must be positive,
 * unless another range is given.
 *
 * @param electionTimeout how long a follower waits for its leader before it becomes a pre-candidate
 * @param heartbeatInterval how often a leader sends heartbeats; at most half of the shortest
 *     election timeout
 * @param replication limits for messages in flight to a follower
 * @param proposals limits for pending commands at a leader
 * @param reads settings of reads
 * @param sessions limits of client sessions
 * @param membership settings of membership changes
 * @param snapshots when a peer takes snapshots, and how they are written and sent
 * @param maxApplyBatch the maximum number of entries that are applied before other messages are
 *     handled
 * @param store the journal plugin for the term, the vote and the log, and the size of its writes
 * @param dispatcherId the id of the dispatcher for peers, their stores and clients
 * @param client timeouts and limits of {@link RaftGroup} and {@link RaftClient}
 * @param restartBackoff how long a {@link RaftGroup} waits before it restarts a failed peer
 * @param leadership which peer should lead, and when a leader transfers leadership
 * @param monitoring settings of events and diagnostics
 * @param quiescence when an idle group becomes quiescent
 */
public record RaftSettings(
    ElectionTimeout electionTimeout,
    Duration heartbeatInterval,
    Replication replication,
    Proposals proposals,
    Reads reads,
    SessionLimits sessions,
    Membership membership,
    Snapshots snapshots,
    int maxApplyBatch,
    Store store,
    String dispatcherId,
    Client client,
    RestartBackoff restartBackoff,
    Leadership leadership,
    Monitoring monitoring,
    Quiescence quiescence) {

  /**
   * The minimum number of heartbeats in the shortest election timeout, so that one lost heartbeat
   * does not cause an election.
   */
  private static final int MIN_HEARTBEATS = 2;

  public RaftSettings {
    requirePositive("heartbeat-interval", heartbeatInterval);
    requirePositive("max-apply-batch", maxApplyBatch);
    if (heartbeatInterval.multipliedBy(MIN_HEARTBEATS).compareTo(electionTimeout.min()) > 0) {
      throw outOfRange(
          "heartbeat-interval",
          heartbeatInterval,
          "must be at most 1/"
              + MIN_HEARTBEATS
              + " of election-timeout.min, "
              + SettingsReader.text(electionTimeout.min()));
    }
    if (quiescence.isOn() && quiescence.heartbeatInterval().compareTo(electionTimeout.max()) < 0) {
      throw outOfRange(
          "quiescence.heartbeat-interval",
          quiescence.heartbeatInterval(),
          "must be at least election-timeout.max, " + SettingsReader.text(electionTimeout.max()));
    }
  }

  /** Reads the settings of an actor system. */
  public static RaftSettings create(ActorSystem<?> system) {
    Objects.requireNonNull(system, "system must not be null");
    return create(system.settings().config().getConfig("pekko-raft"));
  }

  /**
   * Reads the settings from a configuration.
   *
   * @param config the section {@code pekko-raft}
   * @throws IllegalArgumentException if a value is out of range; the message names the setting
   * @throws ConfigException if a value is missing or has the wrong type
   */
  public static RaftSettings create(Config config) {
    return new RaftSettings(
        read(ElectionTimeout.class, config, "election-timeout"),
        config.getDuration("heartbeat-interval"),
        read(Replication.class, config, "replication"),
        read(Proposals.class, config, "proposals"),
        read(Reads.class, config, "reads"),
        read(SessionLimits.class, config, "sessions"),
        read(Membership.class, config, "membership"),
        new Snapshots(
            snapshotDirectory(config),
            read(SnapshotPolicy.class, config, "snapshots"),
            config.getBytes("snapshots.max-log-size"),
            config.getDuration("snapshots.retry-after"),
            read(SnapshotTransferLimits.class, config, "snapshots"),
            config.getBytes("snapshots.sync-size"),
            config.getDouble("snapshots.pause-factor"),
            config.getString("snapshots.dispatcher-id")),
        config.getInt("max-apply-batch"),
        read(Store.class, config, "store"),
        config.getString("dispatcher-id"),
        read(Client.class, config, "client"),
        read(RestartBackoff.class, config, "group.restart-backoff"),
        new Leadership(
            priorities(config.getConfig("leadership.priorities")),
            durationOrOff(config, "leadership.return-leadership-after"),
            config.getDuration("leadership.transfer-timeout"),
            config.getDuration("leadership.disk-timeout")),
        read(Monitoring.class, config, "monitoring"),
        read(Quiescence.class, config, "quiescence"));
  }

  private static LeaderPriorities priorities(Config config) {
    var byPeer = new TreeMap<PeerId, Integer>();
    for (var entry : config.entrySet()) {
      var id = String.join(".", ConfigUtil.splitPath(entry.getKey()));
      byPeer.put(PeerId.of(id), config.getInt(entry.getKey()));
    }
    return new LeaderPriorities(byPeer);
  }

  private static String snapshotDirectory(Config config) {
    var configured = config.getString("snapshots.dir");
    return configured.isEmpty() ? config.getString("journal.dir") + "/snapshots" : configured;
  }

  public RaftSettings withElectionTimeout(ElectionTimeout electionTimeout) {
    return with(this, "electionTimeout", electionTimeout);
  }

  public RaftSettings withHeartbeatInterval(Duration heartbeatInterval) {
    return with(this, "heartbeatInterval", heartbeatInterval);
  }

  public RaftSettings withReplication(Replication replication) {
    return with(this, "replication", replication);
  }

  public RaftSettings withProposals(Proposals proposals) {
    return with(this, "proposals", proposals);
  }

  public RaftSettings withReads(Reads reads) {
    return with(this, "reads", reads);
  }

  public RaftSettings withSessions(SessionLimits sessions) {
    return with(this, "sessions", sessions);
  }

  public RaftSettings withMembership(Membership membership) {
    return with(this, "membership", membership);
  }

  public RaftSettings withSnapshots(Snapshots snapshots) {
    return with(this, "snapshots", snapshots);
  }

  public RaftSettings withMaxApplyBatch(int maxApplyBatch) {
    return with(this, "maxApplyBatch", maxApplyBatch);
  }

  public RaftSettings withStore(Store store) {
    return with(this, "store", store);
  }

  public RaftSettings withDispatcherId(String dispatcherId) {
    return with(this, "dispatcherId", dispatcherId);
  }

  public RaftSettings withClient(Client client) {
    return with(this, "client", client);
  }

  public RaftSettings withRestartBackoff(RestartBackoff restartBackoff) {
    return with(this, "restartBackoff", restartBackoff);
  }

  public RaftSettings withLeadership(Leadership leadership) {
    return with(this, "leadership", leadership);
  }

  public RaftSettings withMonitoring(Monitoring monitoring) {
    return with(this, "monitoring", monitoring);
  }

  public RaftSettings withQuiescence(Quiescence quiescence) {
    return with(this, "quiescence", quiescence);
  }

  /**
   * Limits for messages in flight to each follower.
   *
   * @param maxBatchBytes the maximum size of the entries in one message; a larger entry is sent
   *     alone
   * @param maxInFlightMessages the maximum number of unacknowledged messages
   * @param maxInFlightBytes the number of unacknowledged bytes at which the leader stops sending
   *     entries
   */
  public record Replication(int maxBatchBytes, int maxInFlightMessages, long maxInFlightBytes) {
    public Replication {
      requirePositive("replication.max-batch-size", maxBatchBytes);
      requirePositive("replication.max-in-flight-messages", maxInFlightMessages);
      requirePositive("replication.max-in-flight-size", maxInFlightBytes);
    }

    public Replication withMaxBatchBytes(int maxBatchBytes) {
      return with(this, "maxBatchBytes", maxBatchBytes);
    }

    public Replication withMaxInFlightMessages(int maxInFlightMessages) {
      return with(this, "maxInFlightMessages", maxInFlightMessages);
    }

    public Replication withMaxInFlightBytes(long maxInFlightBytes) {
      return with(this, "maxInFlightBytes", maxInFlightBytes);
    }
  }

  /**
   * Limits for proposals: the commands that a leader has been asked to append and has not answered.
   *
   * @param maxCommandBytes the maximum size of one serialized command
   * @param maxPending the maximum number of commands without a reply
   * @param maxPendingBytes the maximum total size of the commands without a reply, and of the
   *     entries that wait for the leader's disk; at least {@code maxCommandBytes}
   */
  public record Proposals(int maxCommandBytes, int maxPending, long maxPendingBytes) {
    public Proposals {
      requirePositive("proposals.max-command-size", maxCommandBytes);
      requirePositive("proposals.max-pending", maxPending);
      if (maxPendingBytes < maxCommandBytes) {
        throw outOfRange(
            "proposals.max-pending-size",
            maxPendingBytes,
            "must be at least proposals.max-command-size, " + maxCommandBytes + " bytes");
      }
    }

    public Proposals withMaxCommandBytes(int maxCommandBytes) {
      return with(this, "maxCommandBytes", maxCommandBytes);
    }

    public Proposals withMaxPending(int maxPending) {
      return with(this, "maxPending", maxPending);
    }

    public Proposals withMaxPendingBytes(long maxPendingBytes) {
      return with(this, "maxPendingBytes", maxPendingBytes);
    }
  }

  /**
   * Settings of reads.
   *
   * @param maxPending the maximum number of reads without a reply, at each peer
   * @param lease whether a leader may answer reads while it holds a lease
   * @param maxClockDrift the maximum clock drift of any peer as a fraction (0.01 is 1 %), at least
   *     0 and less than 1
   */
  public record Reads(int maxPending, boolean lease, double maxClockDrift) {
    public Reads {
      requirePositive("reads.max-pending", maxPending);
      if (!(maxClockDrift >= 0 && maxClockDrift < 1)) {
        throw outOfRange(
            "reads.max-clock-drift", maxClockDrift, "must be at least 0 and less than 1");
      }
    }

    /**
     * The lease duration: after each message from its leader, a follower promises to elect no other
     * leader for this long, measured by the follower's clock; zero if leases are off.
     */
    @InternalApi
    public Duration leaseDuration(ElectionTimeout timeout) {
      return lease ? timeout.min() : Duration.ZERO;
    }

    public Reads withMaxPending(int maxPending) {
      return with(this, "maxPending", maxPending);
    }

    public Reads withLease(boolean lease) {
      return with(this, "lease", lease);
    }

    public Reads withMaxClockDrift(double maxClockDrift) {
      return with(this, "maxClockDrift", maxClockDrift);
    }
  }

  /**
   * Settings of membership changes.
   *
   * @param maxCatchUpRounds the number of slow catch-up rounds of a new voter after which the
   *     change is refused. A round is slow if it takes longer than the shortest election timeout
   * @param catchUpTimeout how long a new voter may make no progress before the change is refused
   * @param removalNoticeHeartbeats the maximum number of heartbeats with which the leader informs a
   *     peer of its removal
   */
  public record Membership(
      int maxCatchUpRounds, Duration catchUpTimeout, int removalNoticeHeartbeats) {
    public Membership {
      requirePositive("membership.max-catch-up-rounds", maxCatchUpRounds);
      requirePositive("membership.catch-up-timeout", catchUpTimeout);
      requirePositive("membership.removal-notice-heartbeats", removalNoticeHeartbeats);
    }

    public Membership withMaxCatchUpRounds(int maxCatchUpRounds) {
      return with(this, "maxCatchUpRounds", maxCatchUpRounds);
    }

    public Membership withCatchUpTimeout(Duration catchUpTimeout) {
      return with(this, "catchUpTimeout", catchUpTimeout);
    }

    public Membership withRemovalNoticeHeartbeats(int removalNoticeHeartbeats) {
      return with(this, "removalNoticeHeartbeats", removalNoticeHeartbeats);
    }
  }

  /**
   * Settings of snapshots.
   *
   * @param directory the directory of the snapshot files; each peer uses a subdirectory
   * @param policy when a peer takes a snapshot, and how much of the log it keeps
   * @param maxLogBytes the maximum size of the log in memory; at least {@link
   *     SnapshotPolicy#maxBytes}. While the log is larger, a leader refuses commands until it has
   *     taken a snapshot and discarded entries
   * @param retryAfter the wait after a failed snapshot; the next attempt starts earlier if {@link
   *     SnapshotPolicy#minEntries} more entries are applied
   * @param transferLimits limits for sending a snapshot to a follower
   * @param syncBytes the number of bytes after which a snapshot file is synced
   * @param pauseFactor throttles the writing of a snapshot; from 0 to 100. After writing {@code
   *     syncBytes} bytes, the peer pauses for the duration of that write multiplied by this factor,
   *     but at most for 100 ms
   * @param dispatcherId the id of the dispatcher for the blocking reads and writes of snapshots
   */
  public record Snapshots(
      String directory,
      SnapshotPolicy policy,
      long maxLogBytes,
      Duration retryAfter,
      SnapshotTransferLimits transferLimits,
      long syncBytes,
      double pauseFactor,
      String dispatcherId) {
    public Snapshots {
      requirePositive("snapshots.sync-size", syncBytes);
      if (!(pauseFactor >= 0 && pauseFactor <= 100)) {
        throw outOfRange("snapshots.pause-factor", pauseFactor, "must be from 0 to 100");
      }
      requirePositive("snapshots.retry-after", retryAfter);
      if (maxLogBytes < policy.maxBytes()) {
        throw outOfRange(
            "snapshots.max-log-size",
            maxLogBytes,
            "must be at least snapshots.max-size, " + policy.maxBytes() + " bytes");
      }
    }

    public Snapshots withDirectory(String directory) {
      return with(this, "directory", directory);
    }

    public Snapshots withPolicy(SnapshotPolicy policy) {
      return with(this, "policy", policy);
    }

    public Snapshots withMaxLogBytes(long maxLogBytes) {
      return with(this, "maxLogBytes", maxLogBytes);
    }

    public Snapshots withRetryAfter(Duration retryAfter) {
      return with(this, "retryAfter", retryAfter);
    }

    public Snapshots withTransferLimits(SnapshotTransferLimits transferLimits) {
      return with(this, "transferLimits", transferLimits);
    }

    public Snapshots withSyncBytes(long syncBytes) {
      return with(this, "syncBytes", syncBytes);
    }

    public Snapshots withPauseFactor(double pauseFactor) {
      return with(this, "pauseFactor", pauseFactor);
    }

    public Snapshots withDispatcherId(String dispatcherId) {
      return with(this, "dispatcherId", dispatcherId);
    }
  }

  /**
   * The store of a peer's term, vote and log.
   *
   * @param journalPluginId the id of a Pekko Persistence journal plugin
   * @param maxWriteBytes the maximum size of the entries in one write; a larger batch is written
   *     alone
   */
  public record Store(String journalPluginId, long maxWriteBytes) {
    public Store {
      requirePositive("store.max-write-size", maxWriteBytes);
    }

    public Store withJournalPluginId(String journalPluginId) {
      return with(this, "journalPluginId", journalPluginId);
    }

    public Store withMaxWriteBytes(long maxWriteBytes) {
      return with(this, "maxWriteBytes", maxWriteBytes);
    }
  }

  /**
   * Timeouts and limits of clients.
   *
   * @param timeout how long a request of a {@link RaftGroup} or a {@link RaftClient} may take
   * @param startTimeout extra time, added to {@code timeout}, for requests that are sent after a
   *     {@link RaftGroup} has spawned its peers and before it knows its first leader
   * @param changeTimeout how long a membership change of a {@link RaftGroup} may take
   * @param retryBackoff the wait between two attempts while there is no leader
   * @param resendAfter how long a {@link RaftClient} waits for a reply before it sends a request
   *     again; also how long a {@link RaftClient} or a {@link RaftGroup} waits for each peer while
   *     it searches for the leader
   * @param maxInFlight the maximum number of commands of a {@link RaftClient} in flight. The count
   *     starts at the oldest command without a reply, and includes later commands that have a reply
   *     already
   * @param maxPending the maximum number of requests of a {@link RaftClient} without a reply
   */
  public record Client(
      Duration timeout,
      Duration startTimeout,
      Duration changeTimeout,
      Duration retryBackoff,
      Duration resendAfter,
      int maxInFlight,
      int maxPending) {
    public Client {
      requirePositive("client.timeout", timeout);
      requirePositive("client.start-timeout", startTimeout);
      requirePositive("client.change-timeout", changeTimeout);
      requirePositive("client.retry-backoff", retryBackoff);
      requirePositive("client.resend-after", resendAfter);
      requirePositive("client.max-in-flight", maxInFlight);
      requirePositive("client.max-pending", maxPending);
    }

    public Client withTimeout(Duration timeout) {
      return with(this, "timeout", timeout);
    }

    public Client withStartTimeout(Duration startTimeout) {
      return with(this, "startTimeout", startTimeout);
    }

    public Client withChangeTimeout(Duration changeTimeout) {
      return with(this, "changeTimeout", changeTimeout);
    }

    public Client withRetryBackoff(Duration retryBackoff) {
      return with(this, "retryBackoff", retryBackoff);
    }

    public Client withResendAfter(Duration resendAfter) {
      return with(this, "resendAfter", resendAfter);
    }

    public Client withMaxInFlight(int maxInFlight) {
      return with(this, "maxInFlight", maxInFlight);
    }

    public Client withMaxPending(int maxPending) {
      return with(this, "maxPending", maxPending);
    }
  }

  /**
   * How long a {@link RaftGroup} waits before it restarts a failed peer: first {@code min}, then
   * twice as long after each failure, up to {@code max}. A peer waits in the same way before it
   * retries a committed entry that it could not apply.
   */
  public record RestartBackoff(Duration min, Duration max) {
    public RestartBackoff {
      requirePositive("group.restart-backoff.min", min);
      if (max.compareTo(min) < 0) {
        throw outOfRange(
            "group.restart-backoff.max", max, "must be at least min, " + SettingsReader.text(min));
      }
    }

    /**
     * The wait after a failure.
     *
     * @param earlierFailures the number of consecutive failures before this one
     */
    @InternalApi
    public Duration delayAfterFailure(int earlierFailures) {
      var wait = min;
      for (var i = 0; i < earlierFailures && wait.compareTo(max) < 0; i++) {
        wait = wait.multipliedBy(2);
      }
      return wait.compareTo(max) < 0 ? wait : max;
    }

    public RestartBackoff withMin(Duration min) {
      return with(this, "min", min);
    }

    public RestartBackoff withMax(Duration max) {
      return with(this, "max", max);
    }
  }

  /**
   * Settings of leadership.
   *
   * @param priorities which peer should lead; the same for all peers of a group
   * @param returnLeadershipAfter how long a peer with a higher priority must have kept up with the
   *     log before the leader transfers leadership to that peer; empty for never
   * @param transferTimeout how long a peer that is about to stop may take to transfer leadership
   * @param diskTimeout how long a write may take; after that, a leader transfers leadership, and a
   *     follower does not become a candidate
   */
  public record Leadership(
      LeaderPriorities priorities,
      Optional<Duration> returnLeadershipAfter,
      Duration transferTimeout,
      Duration diskTimeout) {
    public Leadership {
      returnLeadershipAfter.ifPresent(
          after -> requirePositive("leadership.return-leadership-after", after));
      requirePositive("leadership.transfer-timeout", transferTimeout);
      requirePositive("leadership.disk-timeout", diskTimeout);
    }

    public Leadership withPriorities(LeaderPriorities priorities) {
      return with(this, "priorities", priorities);
    }

    public Leadership withReturnLeadershipAfter(Optional<Duration> returnLeadershipAfter) {
      return with(this, "returnLeadershipAfter", returnLeadershipAfter);
    }

    public Leadership withTransferTimeout(Duration transferTimeout) {
      return with(this, "transferTimeout", transferTimeout);
    }

    public Leadership withDiskTimeout(Duration diskTimeout) {
      return with(this, "diskTimeout", diskTimeout);
    }
  }

  /**
   * Settings of events and diagnostics.
   *
   * @param refusalsInterval the minimum time between two {@link RaftEvent.ProposalsRefused} events
   *     with the same reason
   * @param lagThreshold the number of entries that a peer may be behind before it is reported as
   *     lagging
   * @param stateCheck how the states of the peers are compared
   */
  public record Monitoring(Duration refusalsInterval, long lagThreshold, StateCheck stateCheck) {
    public Monitoring {
      requirePositive("monitoring.refusals-interval", refusalsInterval);
      requirePositive("monitoring.lag-threshold", lagThreshold);
    }

    public Monitoring withRefusalsInterval(Duration refusalsInterval) {
      return with(this, "refusalsInterval", refusalsInterval);
    }

    public Monitoring withLagThreshold(long lagThreshold) {
      return with(this, "lagThreshold", lagThreshold);
    }

    public Monitoring withStateCheck(StateCheck stateCheck) {
      return with(this, "stateCheck", stateCheck);
    }
  }

  /**
   * Settings of the comparison of the peers' states.
   *
   * @param interval how often the states are compared; empty for never
   * @param maxBytes the maximum size of a state that is compared
   */
  public record StateCheck(Optional<Duration> interval, long maxBytes) {
    public StateCheck {
      interval.ifPresent(every -> requirePositive("monitoring.state-check.interval", every));
      requirePositive("monitoring.state-check.max-size", maxBytes);
    }

    public StateCheck withInterval(Optional<Duration> interval) {
      return with(this, "interval", interval);
    }

    public StateCheck withMaxBytes(long maxBytes) {
      return with(this, "maxBytes", maxBytes);
    }
  }

  /**
   * When an idle group becomes quiescent.
   *
   * @param after how long the group must have been idle; empty for never
   * @param heartbeatInterval how often the leader of a quiescent group sends a heartbeat; at least
   *     the longest election timeout
   */
  public record Quiescence(Optional<Duration> after, Duration heartbeatInterval) {
    public Quiescence {
      after.ifPresent(idle -> requirePositive("quiescence.after", idle));
      requirePositive("quiescence.heartbeat-interval", heartbeatInterval);
    }

    public boolean isOn() {
      return after.isPresent();
    }

    public Quiescence withAfter(Optional<Duration> after) {
      return with(this, "after", after);
    }

    public Quiescence withHeartbeatInterval(Duration heartbeatInterval) {
      return with(this, "heartbeatInterval", heartbeatInterval);
    }
  }

  private static void requirePositive(String key, long value) {
    if (value <= 0) {
      throw outOfRange(key, value, "must be positive");
    }
  }

  private static void requirePositive(String key, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw outOfRange(key, value, "must be positive");
    }
  }

  private static IllegalArgumentException outOfRange(String key, Object value, String requirement) {
    return new IllegalArgumentException(
        "pekko-raft." + key + " = " + SettingsReader.text(value) + ": it " + requirement + ".");
  }
}
