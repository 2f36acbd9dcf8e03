package io.pekkoraft.internal.core.common.settings;

import static io.pekkoraft.internal.core.common.util.SettingsReader.durationOrOff;
import static io.pekkoraft.internal.core.common.util.SettingsReader.read;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Settings of a peer and its clients. They come from the section {@code pekko-raft}, which {@code
 * reference.conf} describes, and from {@link InternalLimits}. Most numbers and durations must be
 * positive.
 *
 * @param electionTimeout how long a follower waits for its leader before it becomes a pre-candidate
 * @param heartbeatInterval how often a leader sends heartbeats; at most half of the shortest
 *     election timeout
 * @param proposals limits for pending commands at a leader
 * @param reads settings of reads
 * @param sessions limits of client sessions
 * @param notifications limits of notifications (the values that a state machine publishes) and
 *     their subscribers
 * @param snapshots when a peer takes snapshots, and where it keeps them
 * @param wal the journal plugin for the term, the vote and the log
 * @param client timeouts of {@code RaftGroup} and {@code RaftClient}
 * @param leadership which peer should lead, and when a leader transfers leadership
 * @param config the section {@code pekko-raft} that these values were read from
 */
public record PeerSettings(
    ElectionTimeout electionTimeout,
    Duration heartbeatInterval,
    Proposals proposals,
    Reads reads,
    SessionLimits sessions,
    Notifications notifications,
    Snapshots snapshots,
    Wal wal,
    Client client,
    Leadership leadership,
    InternalLimits limits,
    Config config) {

  /**
   * The minimum number of heartbeats in the shortest election timeout, so that one lost heartbeat
   * does not cause an election.
   */
  private static final int MIN_HEARTBEATS = 2;

  public PeerSettings {
    requirePositive("heartbeat-interval", heartbeatInterval);
    if (heartbeatInterval.multipliedBy(MIN_HEARTBEATS).compareTo(electionTimeout.min()) > 0) {
      throw outOfRange(
          "heartbeat-interval",
          heartbeatInterval,
          "must be at most 1/"
              + MIN_HEARTBEATS
              + " of election-timeout.min, "
              + SettingsReader.text(electionTimeout.min()));
    }
  }

  /** Reads the peer settings from the configuration of an actor system. */
  public static PeerSettings create(ActorSystem<?> system) {
    Objects.requireNonNull(system, "system must not be null");
    return create(DataDirectory.settingsOf(system));
  }

  /**
   * Reads the peer settings from the configuration of an actor system. The values in {@code
   * overrides}, whose keys are relative to {@code pekko-raft}, take precedence.
   */
  public static PeerSettings create(ActorSystem<?> system, Config overrides) {
    return create(overrides.withFallback(DataDirectory.settingsOf(system)));
  }

  /**
   * Reads the peer settings from {@code config}, which is the content of the section {@code
   * pekko-raft}.
   */
  public static PeerSettings create(Config config) {
    UnknownSettingsCheck.refuseInSection(config);
    var limits = InternalLimits.of(config);
    var maxCommandBytes = SettingsReader.intBytes(config, "proposals.max-command-size");
    var maxEntries = config.getLong("snapshots.max-entries");
    return new PeerSettings(
        new ElectionTimeout(
            config.getDuration("election-timeout.min"),
            config.getDuration("election-timeout.max"),
            limits.maxTimeoutExtension()),
        config.getDuration("heartbeat-interval"),
        new Proposals(
            maxCommandBytes,
            limits.maxPendingCommands(),
            Math.max(maxCommandBytes, limits.maxPendingBytes())),
        read(Reads.class, config, "reads"),
        limits.sessions(),
        new Notifications(
            config.getBytes("notifications.buffer-size"),
            limits.maxSubscribers(),
            limits.subscriptionTimeout()),
        new Snapshots(
            snapshotDirectory(config),
            new SnapshotPolicy(
                maxEntries,
                limits.snapshotMaxBytes(),
                Math.min(maxEntries, limits.snapshotMinEntries()),
                LogSize.KEPT.bytes(config)),
            LogSize.MAX.bytes(config),
            LogSize.MAX.isAuto(config)),
        new Wal(config.getString("wal.journal-plugin-id")),
        new Client(
            config.getDuration("client.timeout"),
            limits.clientStartTimeout(),
            limits.clientResendAfter()),
        new Leadership(
            priorities(config.getConfig("leadership.priorities")),
            durationOrOff(config, "leadership.return-leadership-after"),
            config.getDuration("leadership.disk-timeout")),
        limits,
        config);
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
    return configured.isEmpty() ? config.getString("data-dir") + "/snapshots" : configured;
  }

  /**
   * Limits for proposals: the commands that a leader has been asked to append and has not answered.
   *
   * @param maxCommandBytes the maximum size of one serialized command
   * @param maxPending the maximum number of commands without a reply
   * @param maxPendingBytes the maximum total size of the commands without a reply. The same limit
   *     applies separately to the entries that the leader has not written to its disk yet. It is 64
   *     MiB, or {@code maxCommandBytes} if that is larger
   */
  public record Proposals(int maxCommandBytes, int maxPending, long maxPendingBytes) {
    public Proposals {
      requirePositive("proposals.max-command-size", maxCommandBytes);
    }
  }

  /**
   * Settings of reads.
   *
   * @param lease whether a leader may answer reads without asking a quorum while it holds a lease,
   *     which is a period in which its followers have promised not to elect another leader
   * @param maxClockDrift the maximum clock drift of any peer as a fraction (0.01 is 1 %), at least
   *     0 and less than 1
   */
  public record Reads(boolean lease, double maxClockDrift) {
    public Reads {
      if (!(maxClockDrift >= 0 && maxClockDrift < 1)) {
        throw outOfRange(
            "reads.max-clock-drift", maxClockDrift, "must be at least 0 and less than 1");
      }
    }

    /**
     * Returns the lease duration, or zero if leases are disabled. After each {@code AppendEntries}
     * request from its leader, a follower promises not to elect another leader for this duration,
     * measured by the follower's clock.
     */
    public Duration leaseDuration(ElectionTimeout timeout) {
      return lease ? timeout.min() : Duration.ZERO;
    }
  }

  /**
   * The limits of notifications, which are the values that a state machine publishes to
   * subscribers.
   *
   * @param bufferBytes the total size of the most recently published values that each peer keeps
   * @param maxSubscribers a limit that applies in two places. An actor system can have at most this
   *     many subscriptions. A peer rejects new subscriptions while at least this many subscribers
   *     are waiting for its next values
   * @param timeout how long a subscription stays active while no peer serves its requests for new
   *     values
   */
  public record Notifications(long bufferBytes, int maxSubscribers, Duration timeout) {
    public Notifications {
      requirePositive("notifications.buffer-size", bufferBytes);
    }
  }

  /**
   * Settings of snapshots.
   *
   * @param directory the directory of the snapshot files; each peer uses a subdirectory
   * @param policy when a peer takes a snapshot, and how much of the log it keeps
   * @param maxLogBytes the maximum size of the log in memory; at least {@link
   *     SnapshotPolicy#maxBytes}. While the log is larger, a leader rejects commands until it has
   *     taken a snapshot and discarded entries
   * @param logGrowsWithState true if the limit of the log is raised above {@code maxLogBytes} for a
   *     large state. This is the case if {@code snapshots.max-log-size} is {@code auto}, unless
   *     {@link LogSize#sharedAmong} has replaced that value with a fixed size for the group
   */
  public record Snapshots(
      String directory, SnapshotPolicy policy, long maxLogBytes, boolean logGrowsWithState) {
    /**
     * Returns the maximum size of the log in memory for a peer whose last snapshot has the size
     * {@code snapshotBytes}.
     */
    public long maxLogBytesFor(long snapshotBytes) {
      return logGrowsWithState
          ? Math.max(maxLogBytes, SnapshotPolicy.logBytesFor(snapshotBytes))
          : maxLogBytes;
    }

    public Snapshots {
      if (maxLogBytes < policy.maxBytes()) {
        throw outOfRange(
            "snapshots.max-log-size",
            maxLogBytes,
            "must be at least " + policy.maxBytes() + " bytes");
      }
    }
  }

  /**
   * Where a peer persists its term, vote and log.
   *
   * @param setting the id of a Pekko Persistence journal plugin, or {@code auto}
   */
  public record Wal(String setting) {
    /** The plugin id of the library's embedded journal. */
    public static final String EMBEDDED = "pekko-raft.local-journal";

    public boolean isAuto() {
      return setting.equals("auto");
    }

    public String journalPluginId() {
      return isAuto() ? EMBEDDED : setting;
    }
  }

  /**
   * Timeouts of clients.
   *
   * @param timeout how long a request of a {@code RaftGroup} or a {@code RaftClient} may take
   * @param startTimeout the extra time that a {@code RaftGroup} has to find its first leader after
   *     its peers have been spawned. Until that leader is known, the remainder of this time is
   *     added to the {@code timeout} of each request
   * @param resendAfter how long a {@code RaftClient} waits for a reply before it resends a request,
   *     and how long a {@code RaftClient} or a {@code RaftGroup} waits for each peer while it
   *     searches for the leader. It is 1 second by default
   */
  public record Client(Duration timeout, Duration startTimeout, Duration resendAfter) {

    public Client {
      requirePositive("client.timeout", timeout);
    }
  }

  /**
   * Settings of leadership.
   *
   * @param priorities which peer should lead; the same for all peers of a group
   * @param returnLeadershipAfter how long a peer with a higher priority must have kept up with the
   *     log before the leader transfers leadership to that peer. If empty, the leader does not
   *     transfer leadership because of priorities
   * @param diskTimeout how long a write to the journal may take. If a write takes longer, a leader
   *     transfers leadership, and a follower does not become a candidate
   */
  public record Leadership(
      LeaderPriorities priorities, Optional<Duration> returnLeadershipAfter, Duration diskTimeout) {

    public Leadership {
      returnLeadershipAfter.ifPresent(
          after -> requirePositive("leadership.return-leadership-after", after));
      requirePositive("leadership.disk-timeout", diskTimeout);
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
