package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.protocol.RaftMessage;
import java.util.Optional;

/**
 * A message from one peer to another (Figure 2). Messages may be lost, delayed, duplicated or
 * reordered.
 */
public sealed interface PeerMessage extends RaftMessage {
  PeerId from();

  /** The sender's current term (§5.1). */
  Term term();

  /**
   * A message that is ignored unless the receiver knows the sender as a peer of its group. Other
   * messages are accepted from any sender (§6): the sender may know a newer configuration, and the
   * receiver still has to vote for it or follow it.
   */
  sealed interface FromMember extends PeerMessage {}

  /**
   * A message that makes its receiver a follower of the sender, unless its term is outdated (§5.2).
   */
  sealed interface FromLeader extends PeerMessage {}

  /**
   * A reply that may count towards a quorum. It counts only if {@code incarnation} is the one under
   * which the group knows the sender: a peer that has lost its disk has also lost its votes and
   * acknowledgements.
   */
  sealed interface Reply extends FromMember {
    Incarnation incarnation();
  }

  /**
   * A message of group formation, sent while sender and receiver do not belong to the same group.
   * Its term is always {@link Term#ZERO}.
   */
  sealed interface Formation extends PeerMessage {
    @Override
    default Term term() {
      return Term.ZERO;
    }
  }

  /**
   * Asks whether the group that the sender is configured for already exists. The sender belongs to
   * no group yet, and its log is empty.
   *
   * @param founders the initial configuration of the group that the sender would found, with the
   *     incarnations of the founders that have reported an empty disk; {@link Configuration#NONE}
   *     if the sender waits to be added to a group
   * @param receiverIncarnation the receiver's incarnation, if the sender has received a {@code
   *     DiscoverGroup} from it
   * @param highestNumberOfDeletedGroup the highest term or index that the sender's node had of a
   *     deleted group of this name; empty if no such group was deleted there
   */
  record DiscoverGroup(
      PeerId from,
      Incarnation incarnation,
      Configuration founders,
      Optional<Incarnation> receiverIncarnation,
      Optional<Long> highestNumberOfDeletedGroup)
      implements Formation {}

  /**
   * Makes the receiver a peer of the sender's group, unless the receiver already belongs to a
   * group.
   *
   * @param incarnation the incarnation of the receiver; other incarnations ignore the message
   * @param initialConfiguration the initial configuration of the group if the receiver is one of
   *     its founders; {@link Configuration#NONE} if a leader adds it
   */
  record GroupDiscovered(PeerId from, Incarnation incarnation, Configuration initialConfiguration)
      implements Formation {}

  /** Tells the receiver that the sender belongs to a different group and ignores its messages. */
  record OtherGroup(PeerId from) implements Formation {}

  /**
   * Tells the receiver that the group knows it under another incarnation than the one it has now.
   * The receiver's replies therefore do not count.
   *
   * @param version the version of the sender's configuration. A receiver with the same or a newer
   *     version ignores the message. There is one exception: if the receiver's configuration is not
   *     committed and comes from a deposed leader, the receiver accepts the message from the
   *     current leader
   * @param receiverIncarnation the incarnation that the receiver reported in its message to the
   *     sender
   */
  record IncarnationMismatch(
      PeerId from, Term term, LogIndex version, Incarnation receiverIncarnation)
      implements PeerMessage {}

  /**
   * Asks whether the sender could win an election in the term after {@code term}. It does not
   * change the state of the receiver (thesis §9.6).
   *
   * @param last the last position in the sender's log
   */
  record PreVote(PeerId from, Term term, LogPosition last) implements PeerMessage {}

  /**
   * The reply to a {@link PreVote}. It is not binding: a peer may grant pre-votes to several
   * candidates.
   *
   * @param requestTerm the term of the pre-candidate when it sent the {@link PreVote}
   */
  record PreVoteReply(
      PeerId from, Term term, Term requestTerm, boolean granted, Incarnation incarnation)
      implements Reply {}

  /**
   * Asks for a vote in {@code term} (§5.2).
   *
   * @param last the last position in the candidate's log; a voter with a more up-to-date log
   *     refuses (§5.4.1)
   * @param transfer whether the leader has requested this election. The voter may then grant its
   *     vote even if it has recently heard from a leader (thesis §3.10, §4.2.3)
   */
  record RequestVote(PeerId from, Term term, LogPosition last, boolean transfer)
      implements PeerMessage {}

  /** Grants the vote of {@code term} to the receiver, or refuses it. */
  record VoteReply(PeerId from, Term term, boolean granted, Incarnation incarnation)
      implements Reply {}

  /** The leader tells a follower to become a candidate immediately (thesis §3.10). */
  record TimeoutNow(PeerId from, Term term) implements PeerMessage {}

  /**
   * A follower that has to answer reads asks its leader for the read index (thesis §6.4).
   *
   * @param number identifies the request; the reply repeats it
   */
  record ReadIndexRequest(PeerId from, Term term, long number) implements FromMember {}

  /**
   * The leader's reply to a {@link ReadIndexRequest}. A peer that has applied all entries up to
   * {@code index} can answer reads that were pending when the request {@code number} was sent.
   */
  record ReadIndexReply(PeerId from, Term term, long number, LogIndex index)
      implements PeerMessage {}

  /**
   * Replicates entries to a follower. Without entries it is a heartbeat (§5.3).
   *
   * @param previous the position before {@code entries}, which the follower's log must contain
   * @param commitIndex the leader's commit index
   * @param round the leader's heartbeat round; the reply contains it
   * @param leaseNanos the duration of the leader's lease in nanoseconds (thesis §6.4.1); 0 if
   *     leases are off
   */
  record AppendEntries(
      PeerId from,
      Term term,
      LogPosition previous,
      EntryBatch entries,
      LogIndex commitIndex,
      long round,
      long leaseNanos)
      implements FromLeader {
    public AppendEntries {
      if (!entries.isEmpty()) {
        var first = entries.term(0);
        var last = entries.term(entries.size() - 1);
        if (previous.term().isNewerThan(first) || last.isNewerThan(term)) {
          throw new IllegalArgumentException(
              "AppendEntries from "
                  + from
                  + " in term "
                  + term
                  + " has entries of the terms "
                  + first
                  + " to "
                  + last
                  + " after one of term "
                  + previous.term()
                  + ". The terms of entries must not decrease or exceed the leader's term.");
        }
      }
      // Throws if a configuration is malformed, before anything is changed.
      entries.forEach(
          LogEntry.Kind.CONFIGURATION, (entry, i) -> ConfigurationFormat.decode(entry.payload()));
    }

    /**
     * The index up to which the receiver's log is identical to the leader's after it has appended
     * the entries.
     */
    public LogIndex lastIndex() {
      return previous.index().plus(entries.size());
    }

    /**
     * Whether this is an out-of-band heartbeat. It names index 0, which every log contains, so the
     * follower accepts it even if it arrives before entries that were sent earlier.
     */
    public boolean mayOvertake() {
      return entries.isEmpty() && previous.equals(LogPosition.ORIGIN);
    }
  }

  /**
   * The leader reports that all peers have the log through this index, so that the receiver need
   * not retain these entries for them after a snapshot.
   */
  record ReleaseLog(PeerId from, Term term, LogIndex through) implements FromMember {}

  /**
   * Tells the leader the digest of the sender's state after the entry at {@code index}, so that the
   * leader can detect state divergence.
   */
  record StateDigestReply(PeerId from, Term term, LogIndex index, long digest)
      implements FromMember {}

  /**
   * Tells the leader that the disk of a follower's event store is nearly full. The follower repeats
   * the message while that is so.
   */
  record DiskNearlyFull(PeerId from, Term term) implements FromMember {}

  /**
   * Asks the leader to prefer other successors, because a leader's actor has kept failing on the
   * sender's node. The follower repeats the message while that is so.
   *
   * @param lastFailure the latest term in which such an actor has failed there
   */
  record AvoidAsLeader(PeerId from, Term term, Term lastFailure) implements FromMember {}

  /**
   * Sends a chunk of a snapshot to a follower that needs entries which the leader has discarded
   * (§7).
   */
  record InstallSnapshot(PeerId from, Term term, SnapshotChunk chunk) implements FromLeader {}

  /** The reply to an {@link InstallSnapshot}, with the progress of the transfer. */
  record InstallSnapshotReply(PeerId from, Term term, SnapshotAck ack, Incarnation incarnation)
      implements Reply {}

  /**
   * Acknowledges entries: the sender's log is identical to the leader's up to {@code matchIndex},
   * and this part is on disk.
   *
   * @param matchIndex at most the index of the last entry that the {@link AppendEntries} covers;
   *     the sender's log may be longer
   * @param round the round of the message that is answered
   * @param machineVersion the version of the sender's state machine
   */
  record AppendAccepted(
      PeerId from,
      Term term,
      LogIndex matchIndex,
      long round,
      Incarnation incarnation,
      int machineVersion)
      implements Reply {}

  /**
   * Rejects entries, because the sender's log does not contain {@code previous}, or because the
   * sender knows a newer term.
   *
   * @param previous the index before the rejected entries
   * @param hint the last position in the sender's log that may match the leader's
   * @param round the round of the message that is answered
   */
  record AppendRejected(
      PeerId from,
      Term term,
      LogIndex previous,
      LogPosition hint,
      long round,
      Incarnation incarnation)
      implements Reply {}

  // Repair of a peer that has lost data.

  /**
   * Tells a follower that it seems to lack an entry that it has acknowledged in this term.
   *
   * @param receiverIncarnation the incarnation that has acknowledged the entry
   */
  record EntryMissing(
      PeerId from, Term term, LogIndex acknowledged, Incarnation receiverIncarnation)
      implements FromLeader {}

  /**
   * An incomplete follower asks its leader for a repair barrier, and acknowledges nothing until it
   * has one.
   *
   * @param number identifies the request, also among those of earlier starts of the sender
   */
  record RepairRequest(PeerId from, Term term, long number, Incarnation incarnation)
      implements Reply {}

  /**
   * The reply to the {@link RepairRequest} {@code number}.
   *
   * @param barrier a committed entry that the leader has appended after it received the request
   */
  record RepairReply(PeerId from, Term term, long number, LogIndex barrier) implements FromLeader {}

  /**
   * A follower that has lost its snapshot asks for one that includes the entry at {@code index}.
   */
  record SnapshotRequest(PeerId from, Term term, LogIndex index, Incarnation incarnation)
      implements Reply {}
}
