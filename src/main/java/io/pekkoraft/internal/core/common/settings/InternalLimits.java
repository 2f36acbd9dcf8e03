package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Limits of peers, clients and nodes that are no settings, because no application should have to
 * change them. The simulator and the tests replace them, so that short runs reach them.
 *
 * <p>A simulation takes them among its settings ({@link #allowedIn}). An actor system takes them
 * from a section of their own: {@code pekko-raft.limits-for-tests.wal.segment-size = 64 KiB}. Any
 * release may change or remove them.
 *
 * @param maxApplyBatch the number of entries that a peer applies before it handles other messages
 * @param replication limits for the messages in flight to a follower
 * @param quorumFirst whether a busy leader sends entries at once only to its fastest quorum, and to
 *     the other voters with its heartbeats; empty if only the groups of the event store do so
 * @param maxPendingCommands the number of a leader's commands without a reply
 * @param maxPendingBytes the total size of a leader's commands without a reply, unless one command
 *     may be larger
 * @param maxPendingReads the number of reads without a reply at each peer
 * @param readIndexRefresh how often a follower asks for a read index although no read waits; zero
 *     for never
 * @param maxWriteBytes the size of the entries in one write; a larger batch is written alone
 * @param snapshotMinEntries the least number of entries between two snapshots, unless {@code
 *     snapshots.max-entries} is lower
 * @param snapshotMaxBytes the size of the entries after which a small state gets a snapshot
 * @param snapshotRetryAfter the longest wait after a failed snapshot
 * @param snapshotTransfer limits for sending a snapshot to a follower
 * @param pinBytes how far the entries for a follower that gets a snapshot may exceed {@code
 *     snapshots.keep-size} at first
 * @param removalNoticeHeartbeats the number of heartbeats that tell a peer of its removal
 * @param catchUpTimeout how long a new voter may make no progress before the change is refused
 * @param sessions when sessions expire, and how many commands of one may be in flight
 * @param clientMaxInFlight the number of commands in flight that a session's client sends
 * @param clientMaxPending the number of requests without a reply at a session's client
 * @param clientResendAfter how long a client waits for a peer before it asks again
 * @param clientStartTimeout how long requests wait for the first leader of a group that has just
 *     been spawned, in addition to {@code client.timeout}. Its peers first open their journals, and
 *     a new group waits for all its nodes
 * @param maxSubscribers the number of subscriptions of an actor system, and of waiting subscribers
 *     at which a peer admits no more. Their polls take a quarter of a node's requests in flight
 * @param subscriptionTimeout how long a subscription goes on while no peer serves it
 * @param lagThreshold the number of entries that a peer may be behind before it counts as lagging
 * @param stateCheckInterval how often the peers compare their states while commands arrive
 * @param roundTripMaxBytes the largest state that a peer serializes and reads back between its
 *     snapshots; zero for none
 * @param maxTimeoutExtension the factor by which a busy machine may extend the election timeout
 * @param restartBackoff the wait before a failed peer is restarted, or an entry is applied again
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

  /** The wait between two attempts of a request while there is no leader. */
  public static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

  /**
   * How long a stopping peer may take to transfer leadership; Pekko's shutdown phase allows 5 s.
   */
  public static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);

  /** The longest time for which a peer lets a subscriber's poll wait for new values. */
  public static final Duration POLL_WAIT = Duration.ofSeconds(1);

  /** How long a client waits for a membership change, which includes the catch-up of new voters. */
  public static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(60);

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  /** The section of {@code pekko-raft} that has the limits of a test. */
  private static final String SECTION = "limits-for-tests";

  private static final List<String> KEYS = keys();

  public static final InternalLimits DEFAULT = of(ConfigFactory.empty());

  private static List<String> keys() {
    var given = new Given(ConfigFactory.empty(), new ArrayList<>());
    read(given);
    return List.copyOf(given.askedKeys());
  }

  /**
   * Moves the limits among {@code settings} to where they take effect, so that one text describes a
   * peer under test.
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

  /** Whether a key, relative to {@code pekko-raft}, replaces one of these limits. */
  static boolean isReplacedBy(String key) {
    return key.startsWith(SECTION + ".") && KEYS.contains(key.substring(SECTION.length() + 1));
  }

  /**
   * @param config the whole configuration of an actor system
   */
  public static NodeLimits ofNode(Config config) {
    return of(config.getConfig("pekko-raft")).node();
  }

  /**
   * @param settings the section {@code pekko-raft}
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
   * @param walSegmentBytes the size of one file of the WAL. With larger ones, writes wait longer
   *     while space is freed; the WAL takes at most twice the size of its events plus 11 segments
   * @param walMetricsFactory the name of a class that observes the WAL instead of its metrics
   * @param shutdownTimeout how long a node that is shutting down still answers earlier requests;
   *     Pekko's phase {@code service-unbind} allows 5 s
   * @param metricsInterval how often the peers' status is read for the gauges; below the usual
   *     intervals of Prometheus
   * @param tlsReloadInterval the time after which new connections use replaced certificates
   * @param scrubRate the bytes per second that the scrub reads, if it then ends in time
   * @param scrubMaxRate the bytes per second that it reads at most; enough for 5 TiB a day
   * @param archiveScrubInterval how often the whole archive is read to find damage
   * @param maxDiscardedCalls of a view's handler for one envelope, before the next call blocks its
   *     thread until its rows are loaded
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
   * Limits for the messages in flight to each follower.
   *
   * @param maxBatchBytes the size of the entries in one message; a larger entry is sent alone
   * @param maxInFlightMessages the number of unacknowledged messages
   * @param maxInFlightBytes the number of unacknowledged bytes at which the leader stops sending
   */
  public record Replication(int maxBatchBytes, int maxInFlightMessages, long maxInFlightBytes) {}

  /** A wait that begins with {@code min} and doubles with each failure, up to {@code max}. */
  public record Backoff(Duration min, Duration max) {
    /**
     * @param earlierFailures the number of consecutive failures before this one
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
