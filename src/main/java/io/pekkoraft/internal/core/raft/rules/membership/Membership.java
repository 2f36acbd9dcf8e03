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
 * The configurations in a peer's log. A peer uses the latest one, committed or not (§6). The
 * <em>version</em> of a configuration is the index of its log entry.
 */
public final class Membership {
  private final TreeMap<LogIndex, Configuration> byVersion = new TreeMap<>();

  /**
   * @param start the configuration of the snapshot before the log, or the initial configuration
   */
  public Membership(VersionedConfiguration start) {
    byVersion.put(start.version(), start.configuration());
  }

  // Changes of the log.

  /** Replaces all configurations with the configuration of a snapshot. */
  public void installSnapshot(VersionedConfiguration included) {
    byVersion.clear();
    byVersion.put(included.version(), included.configuration());
  }

  /**
   * Records that the log entry at {@code index} contains {@code configuration}.
   *
   * @throws SafetyViolation when the configuration may not follow the current one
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
   * Removes the configurations at or after the index {@code first}.
   *
   * @throws SafetyViolation when this would remove the oldest configuration, which is committed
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

  /** Discards the configurations before the one that was in use at {@code index}. */
  public void compactedThrough(LogIndex index) {
    var inUse = byVersion.floorKey(index);
    if (inUse != null) {
      byVersion.headMap(inUse, false).clear();
    }
  }

  // The configuration in use.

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
   * The peers that are in the previous configuration, but not in the current one. Empty if
   * compaction has discarded the previous configuration.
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

  // The next configuration.

  /**
   * Returns the configuration that a leader appends to begin {@code change}. Only one change may be
   * in progress, and the leader must first have committed an entry of its own term. Until then, an
   * earlier leader's configuration that is missing from this leader's log could still be committed
   * (thesis §4.1 and its correction of 2015).
   *
   * @param firstOwnIndex the index of the first entry of the leader's own term
   * @throws ChangeRefused when the change is not possible now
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
          "The change is based on version "
              + change.baseVersion()
              + ", but the current version is "
              + version()
              + ". Read the members again before you repeat the change.");
    }
    return current().changedBy(change);
  }

  /**
   * Returns the configuration that completes a change (§6). Empty unless the current configuration
   * is joint, and both its entry and an entry of the leader's own term are committed.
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
   * Whether {@code peer} may become a candidate. Every voter may. A voter that the current
   * configuration removes may, too, until it knows that this configuration is committed, because it
   * may be the only peer that has the configuration's entry (thesis §4.2.2, figure 4.6).
   */
  public boolean mayCampaign(PeerId peer, LogIndex committed) {
    if (current().isVoter(peer)) {
      return true;
    }
    var before = byVersion.lowerEntry(version());
    return before != null && version().isAfter(committed) && before.getValue().isVoter(peer);
  }
}
