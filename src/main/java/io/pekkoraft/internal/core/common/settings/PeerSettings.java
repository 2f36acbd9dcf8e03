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
 * Settings of a peer and its clients. {@code reference.conf} describes each of them under {@code
 * pekko-raft}. Numbers and durations must be positive, unless another range is given.
 *
 * @param electionTimeout how long a follower waits for its leader before it becomes a pre-candidate
 * @param heartbeatInterval how often a leader sends heartbeats; at most half of the shortest
 *     election timeout
 * @param proposals limits for pending commands at a leader
 * @param reads settings of reads
 * @param sessions limits of client sessions
 * @param notifications limits of notifications and their subscribers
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

  /** Reads the settings of an actor system. */
  public static PeerSettings create(ActorSystem<?> system) {
    Objects.requireNonNull(system, "system must not be null");
    return create(DataDirectory.settingsOf(system));
  }

  /** Reads the settings of an actor system, with other values for some of them. */
  public static PeerSettings create(ActorSystem<?> system, Config overrides) {
    return create(overrides.withFallback(DataDirectory.settingsOf(system)));
  }

  /** Reads the section {@code pekko-raft}. */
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
   * @param maxPendingBytes the maximum total size of the commands without a reply, and of the
   *     entries that wait for the leader's disk; 64 MiB, or {@code maxCommandBytes} if that is
   *     larger
   */
  public record Proposals(int maxCommandBytes, int maxPending, long maxPendingBytes) {
    public Proposals {
      requirePositive("proposals.max-command-size", maxCommandBytes);
    }
  }

  /**
   * Settings of reads.
   *
   * @param lease whether a leader may answer reads while it holds a lease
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
     * The lease duration: after each message from its leader, a follower promises to elect no other
     * leader for this long, measured by the follower's clock; zero if leases are off.
     */
    public Duration leaseDuration(ElectionTimeout timeout) {
      return lease ? timeout.min() : Duration.ZERO;
    }
  }

  /**
   * Limits of notifications.
   *
   * @param bufferBytes the size of the latest published values that each peer keeps
   * @param maxSubscribers the number of subscriptions of an actor system, and the number of waiting
   *     subscribers at which a peer admits no more
   * @param timeout how long a subscription goes on while no peer serves it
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
   *     SnapshotPolicy#maxBytes}. While the log is larger, a leader refuses commands until it has
   *     taken a snapshot and discarded entries
   * @param logGrowsWithState whether a large state raises {@code maxLogBytes}, because the setting
   *     is {@code auto}
   */
  public record Snapshots(
      String directory, SnapshotPolicy policy, long maxLogBytes, boolean logGrowsWithState) {
    /** The limit of the log if the last snapshot has this size. */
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
    /** The id of the embedded journal. */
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
   * @param startTimeout extra time, added to {@code timeout}, for requests that are sent after a
   *     {@code RaftGroup} has spawned its peers and before it knows its first leader
   * @param resendAfter how long a {@code RaftClient} waits for a reply before it sends a request
   *     again; also how long a {@code RaftClient} or a {@code RaftGroup} waits for each peer while
   *     it searches for the leader; 1 s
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
   *     log before the leader transfers leadership to that peer; empty for never
   * @param diskTimeout how long a write may take; after that, a leader transfers leadership, and a
   *     follower does not become a candidate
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
