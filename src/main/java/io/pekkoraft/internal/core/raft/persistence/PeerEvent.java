package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;

/**
 * An event in the journal of a peer: one change to the peer's persistent state, such as its term,
 * vote, log, snapshot or identity (its incarnation and the group to which it belongs; see {@link
 * PeerCreated}). {@link PeerPersistence} writes these events, and {@link RecoveredState} rebuilds
 * the peer's state from them after a restart.
 *
 * <p>Every event that was ever written must remain readable, so do not add a field to an existing
 * event. Add a new event instead.
 */
public sealed interface PeerEvent {
  /**
   * The first event that a new peer writes. It records the peer's incarnation, which distinguishes
   * this peer from an earlier peer that had the same name but a different journal.
   */
  record PeerCreated(Incarnation incarnation) implements PeerEvent {}

  /**
   * The group {@code reportingGroup} has reported an incarnation mismatch: the group knows a peer
   * with this peer's name, but has recorded a different incarnation for it (see {@link
   * PeerCreated}). This normally means that this peer has lost or replaced its journal.
   */
  record IncarnationMismatch(GroupId reportingGroup) implements PeerEvent {}

  /**
   * The peer has bootstrapped or joined the group {@code group}.
   *
   * @param initialConfiguration the initial configuration of the group if this peer joins as one of
   *     its founding members (the peers with which the group is first started), and {@link
   *     Configuration#NONE} otherwise
   */
  record GroupJoined(GroupId group, Configuration initialConfiguration) implements PeerEvent {}

  /**
   * This peer has been made the only member of a new group. The peer keeps its log, but the
   * configuration entries in the log are ignored.
   */
  record GroupForced(PeerIdentity identity) implements PeerEvent {}

  /**
   * The peer's log index must jump to {@code index}, and its term must jump to the same number.
   * Before the peer serves requests, it replaces its whole log with a snapshot at that position
   * (see {@code LogRenewal}).
   *
   * <p>The jump lets a new group start above all terms and indexes of a former group with the same
   * name, because applications use these numbers as fencing tokens. The event is written after
   * {@link GroupForced}. A peer that writes {@link GroupJoined} as a founding member also writes
   * this event if the group's first index is higher than 1 (see {@code NewStart}).
   */
  record NewStartDue(LogIndex index) implements PeerEvent {}

  /** The peer has entered a newer term, and has not voted in it yet (§5.1). */
  record TermStarted(Term term) implements PeerEvent {}

  /** The peer has voted for {@code candidate} in {@code term} (§5.2). */
  record VoteCast(Term term, PeerId candidate) implements PeerEvent {}

  /**
   * The peer may have promised a leader not to help elect another leader for the duration of the
   * leader's lease (thesis §6.4.1). The event is stored because the peer must keep this promise
   * after a restart.
   *
   * @param nanos the duration of the longest promise that may still be valid, in nanoseconds
   */
  record LeasePromised(long nanos) implements PeerEvent {}

  /**
   * A batch of entries was appended to the log.
   *
   * @param first the index of the first entry
   */
  record EntriesAppended(LogIndex first, EntryBatch entries) implements PeerEvent {
    public LogIndex last() {
      return first.plus(entries.size() - 1L);
    }
  }

  /**
   * The log entries from index {@code first} on were removed, because they conflicted with the
   * leader's log (§5.3).
   */
  record LogTruncated(LogIndex first) implements PeerEvent {}

  /**
   * A snapshot has replaced the log up to and including {@code base} (§7). This event repeats the
   * peer's identity, term, vote and lease promise, so that the older events that recorded them can
   * be deleted.
   *
   * @param leaseNanos the longest duration of a lease promise, in nanoseconds; see {@link
   *     LeasePromised}
   * @param base the position before the first remaining entry; at most the position of {@code
   *     snapshot}
   */
  record Compacted(
      PeerIdentity identity,
      Term term,
      Optional<PeerId> votedFor,
      long leaseNanos,
      SnapshotMeta snapshot,
      LogPosition base)
      implements PeerEvent {}

  /**
   * Records whether the journal contains everything that the peer has acknowledged. A peer whose
   * journal may have lost such data is <em>incomplete</em>, and does not vote while it is
   * incomplete. {@link PeerPersistence} repeats this event after each {@link Compacted} event,
   * unless the value is the initial one, so that the information survives the deletion of older
   * events.
   *
   * @param journalLoss a number that identifies the last loss of acknowledged writes that the
   *     journal had detected at the time of this event, or 0 if it had detected no loss. If the
   *     journal reports a different loss during recovery, the peer is incomplete
   */
  record Completeness(boolean isComplete, long journalLoss) implements PeerEvent {
    /** The value that applies to a journal that contains no {@code Completeness} event. */
    static final Completeness INITIAL = new Completeness(true, 0);
  }
}
