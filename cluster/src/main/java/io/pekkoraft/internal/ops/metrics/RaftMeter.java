package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The library's own Micrometer meters, with their names, units and descriptions. In Prometheus,
 * names have underscores instead of dots, counters end in {@code _total}, and Micrometer timers are
 * histograms in seconds.
 *
 * <p>In the descriptions, a <em>view</em> is a read model that is kept in the event store and
 * filled by a projection. A <em>timer</em> of a state machine is a command that the state machine
 * has scheduled for a later time.
 */
public enum RaftMeter {
  COMMANDS("commands", "Commands and session requests that a leader has appended to its log."),
  COMMANDS_SIZE(
      "commands.size",
      Unit.BYTES,
      "Bytes of the commands and session requests that a leader has appended to its log."),
  REFUSALS("refusals", "Commands and session requests that a leader has refused."),
  COMMAND_LATENCY(
      "command.latency", "Time from writing a batch of entries until the leader has applied it."),
  APPLIED("applied", "Entries of its own term that a leader has applied."),
  APPENDED("appended", "Entries that were appended to the log of a peer."),
  APPENDED_SIZE(
      "appended.size", Unit.BYTES, "Bytes of the entries that were appended to the log of a peer."),
  WRITE("write", "Time until a write of a peer is durable, including its wait for other writes."),
  READS("reads", "Reads that a peer has answered."),
  NOTIFICATIONS("notifications", "Notifications that a peer has sent to subscribers."),
  /**
   * Counts how often a peer has rejected a subscriber's request because it did not have the
   * requested notifications. Normally, the peer had already discarded them. A notification contains
   * the values that a state machine has sent to its subscribers while it applied one log entry,
   * such as a command.
   */
  NOTIFICATION_GAPS(
      "notification.gaps",
      "Times that a peer has rejected a subscriber's request, because the peer no longer had the"
          + " requested notifications."),
  SLOW_HANDLERS(
      "handlers.slow",
      Unit.SECONDS,
      "Time in calls of command and query handlers that have taken a second or longer."),
  CANDIDACIES("candidacies", "Times that a peer has become a candidate."),
  ELECTION("election", "Time from becoming a candidate to being elected."),
  WARNINGS("warnings", "Events that may require action by an operator."),
  SNAPSHOTS("snapshots", "Snapshots taken or installed."),
  SNAPSHOTS_SIZE("snapshots.size", Unit.BYTES, "Bytes of the snapshots taken or installed."),

  CLUSTER_GROUPS("cluster.groups", "Groups by state, as this node sees them."),
  CLUSTER_NODES("cluster.nodes", "Nodes by state, as this node sees them."),
  CLUSTER_EVICTIONS("cluster.evictions", "Members that the downing provider has evicted so far."),
  MEMBER_LEASE(
      "member.lease",
      Unit.SECONDS,
      "Time until this node downs itself, unless its lease on cluster membership is renewed."),
  CLUSTER_MOVES("cluster.moves", "Replicas that are being moved."),
  CLUSTER_MORE_GROUPS_NEEDED(
      "cluster.more.groups.needed", "1 while a single replica takes more than half of a disk."),
  CLUSTER_PROBLEMS(
      "cluster.problems", "Problems of the cluster by severity, as this node sees them."),
  CLUSTER_SPLIT("cluster.split", "1 while the nodes are in more than one Pekko Cluster."),
  CLUSTER_TOLERATED_FAILURES(
      "cluster.tolerated.failures", "Further nodes that may fail before a group loses its quorum."),
  /** The archive is the continuous backup. */
  ARCHIVE_AGE(
      "archive.age",
      Unit.SECONDS,
      "Age of the newest instant that can be restored from the archive (the continuous backup)."),
  /**
   * The archive normally has a warning in these cases: it has recently lost writes, or a file in it
   * has been found to be missing or corrupt; a clock fault has made the timestamps of its newest
   * writes unreliable; or its check for corrupt files (the scrub) or its removal of old data (the
   * expiry) is late.
   */
  ARCHIVE_WARNINGS(
      "archive.warnings",
      "Warnings about the archive (the continuous backup), such as recently lost writes, unreliable"
          + " timestamps, or an overdue check for corrupt files or removal of old data."),
  /** A restore drill tests the archive by restoring it into a temporary directory. */
  ARCHIVE_DRILL_TIME(
      "archive.drill.time",
      Unit.SECONDS,
      "Time at which the last restore drill (a test restore of the continuous backup) finished, in"
          + " seconds since 1970."),
  ARCHIVE_DRILL_FAILED(
      "archive.drill.failed",
      "1 if the last restore drill (a test restore of the continuous backup) has failed, and 0 if"
          + " it has passed."),
  /**
   * A deletion only hides data. The node must erase the hidden bytes from its files by a deadline.
   */
  ERASURE_OVERDUE(
      "erasure.overdue",
      Unit.SECONDS,
      "Time by which this node has missed its deadline to erase deleted data from its files."),
  /**
   * The skew is normally measured against the time on which a majority of the nodes agrees, as that
   * time would be without its recent jumps.
   */
  CLOCK_SKEW(
      "clock.skew",
      Unit.SECONDS,
      "Time by which the clock of this node is ahead of the time on which a majority of the nodes"
          + " agrees; negative if it is behind."),
  /**
   * The wall-clock time is uncertain if no majority of the nodes agrees on the time. It is normally
   * also uncertain if the time on which they agree has recently jumped.
   */
  CLOCK_UNCERTAIN(
      "clock.uncertain",
      "1 while this node cannot trust the wall-clock time, because clocks have recently jumped or"
          + " no majority of the nodes agrees on the time, else 0."),
  CLUSTER_BACKUP_TIME(
      "cluster.backup.time",
      Unit.SECONDS,
      "Time of the last complete backup, in seconds since 1970."),
  /** The earliest expiry time among this node's TLS certificates. */
  CERTIFICATE_EXPIRY(
      "certificate.expiry",
      Unit.SECONDS,
      "Earliest expiry time among the TLS certificates of this node, in seconds since 1970."),
  READER_LAG(
      "reader.lag",
      Unit.SECONDS,
      "Age of the events that a query on this node works on or waits for."),
  PROJECTION_STATE(
      "projection.state", "1 for the state that a projection has, and 0 for the others."),
  PROJECTION_LAG(
      "projection.lag",
      Unit.SECONDS,
      "Age of the oldest event that an instance of a projection has not committed."),
  PROJECTION_FAILURES(
      "projection.failures", "Failures of a projection's instances since each last made progress."),
  PROJECTION_SKIPPED(
      "projection.skipped",
      "Events that a projection has skipped since it was created or rebuilt."),
  /**
   * If a projection lacks events, the application or an operator can accept the loss. The value is
   * then normally 0.
   */
  PROJECTION_MISSED_EVENTS(
      "projection.missed.events",
      "1 if a projection has missed events, and neither the application nor an operator has"
          + " accepted the loss."),
  /**
   * Deleted events normally stay on disk for a limited time if a projection has not processed them
   * yet.
   */
  PROJECTION_HELD_EVENTS(
      "projection.held.events",
      "Deleted events that are kept on disk because a projection has not processed them yet."),
  VIEW_ROWS("view.rows", "Rows of a view."),
  VIEW_SIZE(
      "view.size", Unit.BYTES, "Size of a view's rows and index entries, before compression."),
  DATA_SIZE("data.size", Unit.BYTES, "Size of this node's data directory."),
  /**
   * The size of the recent writes that this node keeps for a backup, for the archive, or for
   * another node that is copying a replica.
   */
  DATA_RETAINED(
      "data.retained",
      Unit.BYTES,
      "Size of the recent writes that this node keeps because a backup, the archive (the continuous"
          + " backup) or a node that copies a replica still has to read them."),
  LEADER_CHANGES_MAX(
      "leader.changes.max",
      "Highest number of leader changes that any group on this node has had in the last 15"
          + " minutes."),
  FOLLOWER_LAG_MAX(
      "follower.lag.max",
      "Highest number of entries that any follower has not acknowledged to a leader on this node."),
  PEERS("peers", "Peers on this node in all groups, by role."),
  LEADER("leader", "1 for a peer that leads, 0 for one that does not."),
  TERM("term", "Current term of a peer."),
  COMMIT_INDEX("commit.index", "Highest index that a peer knows to be committed."),
  APPLIED_INDEX("applied.index", "Highest index that a peer has applied."),
  LOG_ENTRIES("log.entries", "Log entries that a peer holds in memory."),
  TIMERS("timers", "Pending timers of a peer's state machine."),
  MACHINE_VERSION(
      "machine.version", "Version of the state machine under which a peer applies commands."),
  SUPPORTED_MACHINE_VERSION(
      "machine.supported.version",
      "Newest version that the state machine deployed on a peer implements."),
  FOLLOWER_LAG("follower.lag", "Entries that a follower has not acknowledged to the leader."),
  DAMAGED("damaged", "Peers on this node that have lost data and wait for their repair."),
  MEMORY(
      "memory",
      Unit.BYTES,
      "Memory that the peers on this node use for their logs and for writes that wait for the"
          + " disk."),
  MEMORY_MAX(
      "memory.max",
      Unit.BYTES,
      "Maximum memory that the peers on this node may use for their logs and for writes that wait"
          + " for the disk."),
  DROPPED("dropped", "Messages from other nodes that were dropped or not handled, by reason."),

  ENTITY_COMMANDS(
      "entity.commands", "Duration of the writes that this node has sent, by entity type."),
  ENTITY_FAILURES(
      "entity.failures", "Writes of this node that were refused, have failed or have timed out."),
  /**
   * The bytes processed by the scrub, which is a rate-limited background check for corrupt data.
   */
  SCRUB_SIZE(
      "scrub.size",
      Unit.BYTES,
      "Bytes read by the scrub (the background check for corrupt data), as counted for its rate"
          + " limit."),
  SCRUB_PASSES(
      "scrub.passes", "Complete runs of the scrub (the background check for corrupt data)."),
  /** Also counts the damage that was found by an ordinary read or while starting. */
  SCRUB_FINDINGS(
      "scrub.findings",
      "Times that damaged data was found by the scrub (the background check for corrupt data), by"
          + " an ordinary read, or during startup."),
  SCRUB_UNREPAIRED(
      "scrub.unrepaired", "Cases of damaged data that have been found and are not repaired yet."),
  /**
   * If a replica's database is found to differ from the majority, the node replaces it with the
   * majority's data. It keeps the old files for inspection until {@code ctl release-outvoted} or an
   * erasure (the removal of deleted data from the node's files) releases them for deletion.
   */
  SCRUB_OUTVOTED(
      "scrub.outvoted",
      "Replica databases whose data differed from the majority, and that are kept for inspection"
          + " until `ctl release-outvoted` or an erasure releases them for deletion."),

  JOURNAL_SYNC("journal.sync", "Time for a write to disk, including its sync."),
  JOURNAL_WRITES("journal.writes", "Writes to the write-ahead log that were synced to disk."),
  JOURNAL_SIZE(
      "journal.size",
      Unit.BYTES,
      "Bytes of the writes to the write-ahead log that were synced to disk."),
  JOURNAL_FAILURES("journal.failures", "Writes that failed, for example on a full disk."),
  JOURNAL_QUEUE("journal.queue", "Writes that wait for the disk."),
  JOURNAL_QUEUE_SIZE(
      "journal.queue.size", Unit.BYTES, "Bytes of the writes that wait for the disk."),
  JOURNAL_FREE(
      "journal.free", Unit.BYTES, "Free space on the disk that holds the write-ahead log.");

  private enum Unit {
    NONE(null),
    BYTES("bytes"),
    SECONDS("seconds");

    private final @Nullable String baseUnit;

    Unit(@Nullable String baseUnit) {
      this.baseUnit = baseUnit;
    }
  }

  static final String PREFIX = "pekko.raft.";

  /**
   * The upper bounds of the histogram buckets of every timer. There are only a few buckets, because
   * each bucket is a separate time series.
   */
  private static final Duration[] BUCKETS =
      List.of(0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1024.0, 4096.0)
          .stream()
          .map(millis -> Duration.ofNanos((long) (millis * 1e6)))
          .toArray(Duration[]::new);

  private final String meterName;
  private final Unit unit;
  private final String description;

  RaftMeter(String name, String description) {
    this(name, Unit.NONE, description);
  }

  RaftMeter(String name, Unit unit, String description) {
    this.meterName = PREFIX + name;
    this.unit = unit;
    this.description = description;
  }

  /** Returns the name of the meter in Micrometer, such as {@code pekko.raft.commands}. */
  public String meterName() {
    return meterName;
  }

  Counter counter(MeterRegistry registry, Tags tags) {
    return Counter.builder(meterName)
        .description(description)
        .baseUnit(unit.baseUnit)
        .tags(tags)
        .register(registry);
  }

  void functionCounter(MeterRegistry registry, Tags tags, DoubleSupplier count) {
    removeEarlier(registry, registry.find(meterName).tags(tags).functionCounter());
    FunctionCounter.builder(meterName, count, DoubleSupplier::getAsDouble)
        .description(description)
        .baseUnit(unit.baseUnit)
        .tags(tags)
        .register(registry);
  }

  Timer timer(MeterRegistry registry, Tags tags) {
    return Timer.builder(meterName)
        .description(description)
        .tags(tags)
        .serviceLevelObjectives(BUCKETS)
        .register(registry);
  }

  /**
   * Removes a meter with the same name and tags that was registered earlier, for example by a
   * previous actor system in this process. Micrometer would otherwise keep the earlier meter and
   * ignore the new one.
   */
  private static void removeEarlier(MeterRegistry registry, @Nullable Meter earlier) {
    if (earlier != null) {
      registry.remove(earlier);
    }
  }

  Gauge gauge(MeterRegistry registry, DoubleSupplier value) {
    return gauge(registry, Tags.empty(), value);
  }

  Gauge gauge(MeterRegistry registry, Tags tags, DoubleSupplier value) {
    removeEarlier(registry, registry.find(meterName).tags(tags).gauge());
    return Gauge.builder(meterName, value::getAsDouble)
        .description(description)
        .baseUnit(unit.baseUnit)
        .tags(tags)
        .register(registry);
  }
}
