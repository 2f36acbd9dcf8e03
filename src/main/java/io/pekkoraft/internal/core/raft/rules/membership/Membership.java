package io.pekkoraft.internal.core.raft.rules.membership;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.rules.SafetyViolation;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks the configurations in a peer's log, and decides which membership changes are allowed. A
 * peer uses the latest configuration in its log, whether or not that configuration is committed
 * (§6). Earlier configurations are kept, because the peer must fall back to them if its log is
 * truncated.
 *
 * <p>The <em>version</em> of a configuration is the index of its log entry.
 */
public final class Membership {
  private final TreeMap<LogIndex, Configuration> byVersion = new TreeMap<>();

  /**
   * Creates a membership whose only configuration is {@code start}.
   *
   * @param start the configuration in the snapshot that precedes the log, or the peer's initial
   *     configuration if there is no snapshot
   */
  public Membership(VersionedConfiguration start) {
    byVersion.put(start.version(), start.configuration());
  }

  // Methods that keep the configurations in step with changes to the log.

  /** Replaces all configurations with the configuration of a snapshot. */
  public void installSnapshot(VersionedConfiguration included) {
    byVersion.clear();
    byVersion.put(included.version(), included.configuration());
  }

  /**
   * Records that the log entry at {@code index} contains {@code configuration}.
   *
   * @throws SafetyViolation if the configuration is not allowed to follow the current
   *     configuration, for example because the group could then have two quorums that do not
   *     overlap
   */
  public void appended(LogIndex index, Configuration configuration) {
    if (!index.isAfter(version())) {
      throw new IllegalStateException(
          "The configuration at index "
              + index
              + " must come after the current configuration, which is at index "
              + version());
    }
    if (!configuration.mayFollow(current())) {
      throw new SafetyViolation(
          configuration
              + " at index "
              + index
              + " can't follow "
              + current()
              + " at index "
              + version()
              + ": the group could have two quorums that do not overlap");
    }
    byVersion.put(index, configuration);
  }

  /**
   * Removes the configurations at or after the index {@code first}, because the log has been
   * truncated from that index.
   *
   * @throws SafetyViolation if this would remove the oldest known configuration, which is committed
   */
  public void truncatedFrom(LogIndex first) {
    if (!first.isAfter(byVersion.firstKey())) {
      throw new SafetyViolation(
          "A truncation from index "
              + first
              + " would remove the committed configuration at index "
              + byVersion.firstKey());
    }
    byVersion.tailMap(first, true).clear();
  }

  /**
   * Discards the configurations that precede the configuration in use at {@code index}, because the
   * log has been compacted through that index.
   */
  public void compactedThrough(LogIndex index) {
    var inUse = byVersion.floorKey(index);
    if (inUse != null) {
      byVersion.headMap(inUse, false).clear();
    }
  }

  // Methods that return the configuration in use.

  public VersionedConfiguration latest() {
    return at(version());
  }

  public Configuration current() {
    return byVersion.lastEntry().getValue();
  }

  public LogIndex version() {
    return byVersion.lastKey();
  }

  /** The configuration that was in use at {@code index}. */
  public VersionedConfiguration at(LogIndex index) {
    var inUse = byVersion.floorEntry(index);
    if (inUse == null) {
      throw new IllegalArgumentException(
          "The configuration at index "
              + index
              + " is not known: the log was compacted, and its first configuration is at index "
              + byVersion.firstKey());
    }
    return new VersionedConfiguration(inUse.getKey(), inUse.getValue());
  }

  /**
   * Returns the peers that are in the previous configuration but not in the current configuration.
   * The set is empty if log compaction has discarded the previous configuration.
   */
  public SortedSet<PeerId> removedPeers() {
    var before = byVersion.lowerEntry(version());
    var removed = new TreeSet<PeerId>();
    if (before != null) {
      removed.addAll(before.getValue().peers());
      removed.removeAll(current().peers());
    }
    return removed;
  }

  // Rules for moving to the next configuration.

  /**
   * Returns the configuration that a leader appends to start {@code change}. Only one change may be
   * in progress at a time, and the leader must first have committed an entry of its own term. Until
   * then, a configuration that an earlier leader appended, and that is missing from this leader's
   * log, could still become committed (thesis §4.1 and its correction of 2015).
   *
   * @param firstOwnIndex the index of the first entry of the leader's own term
   * @throws ChangeRefused if the change is not possible now, or is based on an outdated version of
   *     the configuration
   */
  public Configuration next(MembershipChange change, LogIndex committed, LogIndex firstOwnIndex) {
    if (!committed.isAtLeast(firstOwnIndex)) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NOT_READY,
          "The leader has not committed an entry of its own term yet. Try again shortly.");
    }
    if (current().isJoint() || !committed.isAtLeast(version())) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "Another membership change, version "
              + version()
              + ", is in progress. Try again when it is complete.");
    }
    if (!change.baseVersion().equals(version())) {
      throw new ChangeRefused(
          ChangeRefused.Reason.OUTDATED,
          "The change is based on configuration version "
              + change.baseVersion()
              + ", but the current version is "
              + version()
              + ". Read the members again before you repeat the change.");
    }
    return current().changedBy(change);
  }

  /**
   * Returns the final configuration that a leader appends to complete a membership change (§6).
   * Returns empty unless the current configuration is a joint configuration, and both its entry and
   * an entry of the leader's own term are committed.
   *
   * @param firstOwnIndex the index of the first entry of the leader's own term
   */
  public Optional<Configuration> afterJoint(LogIndex committed, LogIndex firstOwnIndex) {
    return current().isJoint() && committed.isAtLeast(version().max(firstOwnIndex))
        ? Optional.of(current().leaveJoint())
        : Optional.empty();
  }

  /** Whether the current configuration is committed. */
  public boolean isCommitted(LogIndex committed) {
    return committed.isAtLeast(version());
  }

  /**
   * Whether the leader must step down: it is not a voter of the current configuration, and that
   * configuration is committed (§6).
   */
  public boolean mustStepDown(PeerId leader, LogIndex committed) {
    return !current().isVoter(leader) && isCommitted(committed);
  }

  /**
   * Returns true if {@code peer} may become a candidate. Every voter of the current configuration
   * may become a candidate. A voter that the current configuration removes may also do so until it
   * learns that this configuration is committed, because it may be the only peer that has the
   * configuration's entry (thesis §4.2.2, figure 4.6).
   */
  public boolean mayCampaign(PeerId peer, LogIndex committed) {
    if (current().isVoter(peer)) {
      return true;
    }
    var before = byVersion.lowerEntry(version());
    return before != null && version().isAfter(committed) && before.getValue().isVoter(peer);
  }
}
