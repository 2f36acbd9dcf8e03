package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Limits of peers, clients and nodes that are not offered as settings, because no application
 * should have to change them. The simulator (which runs whole clusters deterministically in one
 * JVM) and the tests override them, so that short runs reach the limits.
 *
 * <p>A simulation accepts the limits among its ordinary settings (see {@link #allowedIn}). An actor
 * system reads them from a separate section, for example {@code
 * pekko-raft.limits-for-tests.wal.segment-size = 64 KiB}. Any release may change or remove these
 * limits.
 *
 * @param maxApplyBatch the maximum number of entries that a peer applies before it handles other
 *     messages
 * @param replication the limits for the messages in flight to a follower
 * @param quorumFirst whether a busy leader sends new entries immediately only to the fastest
 *     followers that form a quorum with it, and sends them to the other voters with its heartbeats.
 *     If this value is empty, the leaders of the event store (the Raft groups that store this
 *     library's replicated Pekko Persistence journal) work this way, and other leaders delay the
 *     entries only briefly and only under a high load
 * @param maxPendingCommands the maximum number of commands that a leader has accepted but not yet
 *     answered
 * @param maxPendingBytes the maximum total size of the commands that a leader has accepted but not
 *     yet answered. If the maximum size of a single command is larger, that size is used instead
 * @param maxPendingReads the maximum number of unanswered reads at each peer
 * @param readIndexRefresh how often a follower requests a read index although no read is waiting,
 *     so that it can tell how stale its state is. Zero disables these requests. The peers of the
 *     event store never send them
 * @param maxWriteBytes the maximum size of the entries in one write to the journal in which a peer
 *     stores its Raft log. A batch of entries that exceeds this size is written on its own
 * @param snapshotMinEntries the usual minimum number of entries between two snapshots, unless
 *     {@code snapshots.max-entries} is lower. {@link SnapshotPolicy} describes the exceptions
 * @param snapshotMaxBytes the total size of the applied entries after which a peer normally takes a
 *     snapshot. {@link SnapshotPolicy} raises this threshold for a large state
 * @param snapshotRetryAfter the time after which a peer may retry a failed snapshot. The peer may
 *     retry earlier if it has applied enough further entries
 * @param snapshotTransfer the limits for sending a snapshot to a follower
 * @param pinBytes the maximum number of bytes of log entries that a leader keeps in addition to
 *     {@code snapshots.keep-size} for a follower that is receiving a snapshot
 * @param removalNoticeHeartbeats the maximum number of heartbeats with which a leader notifies a
 *     peer that its removal has been committed
 * @param catchUpTimeout how long a new voter may make no progress before the membership change is
 *     rejected
 * @param sessions the limits of client sessions: when they expire, and how many commands of a
 *     session may be in flight
 * @param clientMaxInFlight the maximum number of commands that a session's client has in flight
 * @param clientMaxPending the maximum number of unanswered requests at a session's client
 * @param clientResendAfter how long a client waits for a peer's reply before it resends a request
 *     that is safe to repeat
 * @param clientStartTimeout how long requests wait for the first leader of a group that has just
 *     been spawned, in addition to {@code client.timeout}. The extra time is needed because the
 *     peers must first open their journals, and a new group waits for all its nodes
 * @param maxSubscribers the maximum number of subscriptions of an actor system. A subscriber
 *     receives the values that a state machine publishes. The subscriber sends polls, which wait at
 *     a peer for new values. A peer also rejects new subscriptions while at least this many polls
 *     are waiting there
 * @param subscriptionTimeout how long a subscription stays active while no peer serves its polls
 * @param lagThreshold the number of entries that a peer may be behind before it counts as lagging
 * @param stateCheckInterval how often the peers compare the states of their state machines while
 *     commands arrive
 * @param roundTripMaxBytes the maximum size of a state that a peer serializes and reads back in
 *     memory, to find out before the next snapshot whether the state can be restored. Zero disables
 *     the check
 * @param maxTimeoutExtension the maximum factor by which the election timeout is extended when an
 *     overloaded host delays messages or timers
 * @param restartBackoff the delay before a failed peer or a failed {@code LeaderActor} is
 *     restarted, or before applying an entry is retried
 * @param node the limits that apply to a whole actor system
 */
public record InternalLimits(
    int maxApplyBatch,
    Replication replication,
    Optional<Boolean> quorumFirst,
    int maxPendingCommands,
    long maxPendingBytes,
    int maxPendingReads,
    Duration readIndexRefresh,
    long maxWriteBytes,
    long snapshotMinEntries,
    long snapshotMaxBytes,
    Duration snapshotRetryAfter,
    SnapshotTransferLimits snapshotTransfer,
    long pinBytes,
    int removalNoticeHeartbeats,
    Duration catchUpTimeout,
    SessionLimits sessions,
    int clientMaxInFlight,
    int clientMaxPending,
    Duration clientResendAfter,
    Duration clientStartTimeout,
    int maxSubscribers,
    Duration subscriptionTimeout,
    long lagThreshold,
    Duration stateCheckInterval,
    long roundTripMaxBytes,
    int maxTimeoutExtension,
    Backoff restartBackoff,
    NodeLimits node) {

  /**
   * The base delay before a client retries a request, for example while the group has no leader.
   * Some clients double the delay after each failed attempt. The value also serves as an interval
   * for polling.
   */
  public static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

  /**
   * How long a stopping peer may take to transfer leadership. This must fit into a phase of Pekko's
   * coordinated shutdown, which allows 5 seconds.
   */
  public static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The longest time for which a peer lets a subscriber's poll wait for new values. Subscribers
   * poll for the values that a state machine publishes as notifications.
   */
  public static final Duration POLL_WAIT = Duration.ofSeconds(1);

  /** How long a client waits for a membership change, which includes the catch-up of new voters. */
  public static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  /** The subsection of {@code pekko-raft} in which a test overrides these limits. */
  private static final String SECTION = "limits-for-tests";

  private static final List<String> KEYS = keys();

  public static final InternalLimits DEFAULT = of(ConfigFactory.empty());

  private static List<String> keys() {
    var given = new Given(ConfigFactory.empty(), new ArrayList<>());
    read(given);
    return List.copyOf(given.askedKeys());
  }

  /**
   * Returns a copy of {@code settings} in which the keys of these limits have been moved to the
   * subsection {@code limits-for-tests}, where they take effect. A test can thus configure a peer
   * with a single text that mixes ordinary settings and limits.
   */
  public static Config allowedIn(Config settings) {
    var moved = settings;
    for (var key : KEYS) {
      if (settings.hasPath(key)) {
        moved = moved.withoutPath(key).withValue(SECTION + "." + key, settings.getValue(key));
      }
    }
    return moved;
  }

  /**
   * Returns true if {@code key}, which is relative to {@code pekko-raft}, overrides one of these
   * limits.
   */
  static boolean isReplacedBy(String key) {
    return key.startsWith(SECTION + ".") && KEYS.contains(key.substring(SECTION.length() + 1));
  }

  /**
   * Reads the limits that apply to a whole actor system.
   *
   * @param config the whole configuration of the actor system
   */
  public static NodeLimits ofNode(Config config) {
    return of(config.getConfig("pekko-raft")).node();
  }

  /**
   * Reads the limits. A limit that the subsection {@code limits-for-tests} does not override has
   * its default value.
   *
   * @param settings the configuration section {@code pekko-raft}
   */
  public static InternalLimits of(Config settings) {
    var section = settings.hasPath(SECTION) ? settings.getConfig(SECTION) : ConfigFactory.empty();
    return read(new Given(section, new ArrayList<>()));
  }

  private static InternalLimits read(Given given) {
    return new InternalLimits(
        given.number("max-apply-batch", 1024),
        new Replication(
            given.number("replication.max-batch-size", 128 * KIB),
            given.number("replication.max-in-flight-messages", 64),
            given.number("replication.max-in-flight-size", 4 * MIB)),
        given.optional("leadership.quorum-first", Config::getBoolean),
        given.number("proposals.max-pending", 16_384),
        given.number("proposals.max-pending-size", 64 * MIB),
        given.number("reads.max-pending", 16_384),
        given.duration("reads.index-refresh", Duration.ofSeconds(10)),
        given.number("wal.max-write-size", 4 * MIB),
        given.number("snapshots.min-entries", 1000),
        given.optional("snapshots.max-size", Config::getBytes).orElse(32L * MIB),
        given.duration("snapshots.retry-after", Duration.ofSeconds(5)),
        new SnapshotTransferLimits(
            given.number("snapshots.chunk-size", 64 * KIB),
            given.number("snapshots.window-size", MIB),
            given.number("snapshots.resend-after-heartbeats", 10)),
        given.number("snapshots.pin-size", 1024 * MIB),
        given.number("membership.removal-notice-heartbeats", 10),
        given.duration("membership.catch-up-timeout", Duration.ofSeconds(10)),
        new SessionLimits(
            given.duration("sessions.expire-after", Duration.ofMinutes(10)),
            given.number("sessions.max-sessions", 10_000),
            given.number("sessions.max-total-reply-size", 64 * MIB),
            given.number("sessions.max-in-flight", 1024)),
        given.number("client.max-in-flight", 512),
        given.number("client.max-pending", 16_384),
        given.duration("client.resend-after", Duration.ofSeconds(1)),
        given.duration("client.start-timeout", Duration.ofSeconds(30)),
        given.number("notifications.max-subscribers", 4096),
        given.duration("notifications.timeout", Duration.ofSeconds(30)),
        given.number("monitoring.lag-threshold", 10_000),
        given.duration("monitoring.state-check.interval", Duration.ofMinutes(1)),
        given.number("monitoring.round-trip.max-size", 8 * MIB),
        given.number("election-timeout.max-extension-factor", 8),
        new Backoff(
            given.duration("group.restart-backoff.min", Duration.ofMillis(200)),
            given.duration("group.restart-backoff.max", Duration.ofSeconds(2))),
        new NodeLimits(
            given.number("wal.segment-size", 16 * MIB),
            given.optional("wal.metrics", Config::getString),
            given.duration("node.shutdown-timeout", Duration.ofSeconds(2)),
            given.duration("metrics.interval", Duration.ofSeconds(5)),
            given.duration("tls.reload-interval", Duration.ofMinutes(1)),
            given.number("event-store.scrub.rate", 2 * MIB),
            given.number("event-store.scrub.max-rate", 64 * MIB),
            given.duration("archive.scrub-interval", Duration.ofDays(7)),
            given.number("views.max-discarded-calls", 4)));
  }

  private record Given(Config config, List<String> askedKeys) {
    /** Reads a count, or a size that may have a unit. */
    int number(String key, int otherwise) {
      return optional(key, Config::getBytes).map(Math::toIntExact).orElse(otherwise);
    }

    Duration duration(String key, Duration otherwise) {
      return this.<Duration>optional(key, Config::getDuration).orElse(otherwise);
    }

    <T> Optional<T> optional(String key, BiFunction<Config, String, T> getter) {
      askedKeys.add(key);
      return config.hasPath(key) ? Optional.of(getter.apply(config, key)) : Optional.empty();
    }
  }

  /**
   * The limits that apply to a whole actor system.
   *
   * @param walSegmentBytes the size of one segment file of the write-ahead log (WAL). The WAL holds
   *     the Raft logs of the node's peers as Pekko Persistence events. With larger segments, writes
   *     wait longer while the WAL reclaims the space of deleted events. The WAL normally occupies
   *     at most twice the size of the events that are not deleted, plus 11 segments (8 of which are
   *     spare files that are kept for reuse)
   * @param walMetricsFactory the name of a class that observes the WAL in place of the usual WAL
   *     metrics
   * @param shutdownTimeout how long a node that is shutting down continues to answer the requests
   *     that it received earlier. This must fit into a phase of Pekko's coordinated shutdown, which
   *     allows 5 seconds
   * @param metricsInterval how often the status of the peers is read to update the gauges. The
   *     default is shorter than the usual scrape intervals of Prometheus
   * @param tlsReloadInterval the time after which new connections use certificates that have been
   *     replaced
   * @param scrubRate the normal number of bytes per second that the scrub (the background
   *     verification of a node's stored data) reads. The scrub raises its rate if it could not
   *     otherwise read all data in time
   * @param scrubMaxRate the number of bytes per second up to which the scrub raises its rate. The
   *     default is enough for 5 TiB a day
   * @param archiveScrubInterval how often the whole backup archive is read to detect corruption
   * @param maxDiscardedCalls a limit for the handler of a view, which updates the rows of a read
   *     model for each event envelope. If a call of the handler reads rows that have not been
   *     fetched from the event store yet, its changes are discarded, and the handler is normally
   *     called again with those rows. After this number of discarded calls for one envelope, the
   *     next call blocks its thread until the rows are fetched
   */
  public record NodeLimits(
      int walSegmentBytes,
      Optional<String> walMetricsFactory,
      Duration shutdownTimeout,
      Duration metricsInterval,
      Duration tlsReloadInterval,
      long scrubRate,
      long scrubMaxRate,
      Duration archiveScrubInterval,
      int maxDiscardedCalls) {}

  /**
   * The limits for the replication messages in flight to each follower.
   *
   * @param maxBatchBytes the maximum size of the entries in one message. A larger entry is sent on
   *     its own
   * @param maxInFlightMessages the maximum number of unacknowledged messages
   * @param maxInFlightBytes the number of unacknowledged bytes at which the leader stops sending
   */
  public record Replication(int maxBatchBytes, int maxInFlightMessages, long maxInFlightBytes) {}

  /**
   * An exponential backoff: a delay that starts at {@code min} and doubles with each failure, up to
   * {@code max}.
   */
  public record Backoff(Duration min, Duration max) {
    /**
     * Returns the delay before the next attempt after a failure.
     *
     * @param earlierFailures the number of consecutive failures before the current failure
     */
    public Duration delayAfterFailure(int earlierFailures) {
      var wait = min;
      for (var i = 0; i < earlierFailures && wait.compareTo(max) < 0; i++) {
        wait = wait.multipliedBy(2);
      }
      return wait.compareTo(max) < 0 ? wait : max;
    }
  }
}
