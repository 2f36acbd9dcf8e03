package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.digest.StateFingerprint;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotAck;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.protocol.RaftMessage;
import java.util.List;
import java.util.Optional;

/**
 * A message from one peer (normally a member of a Raft group) to another. Messages may be lost,
 * delayed, duplicated or reordered. The RPCs of Figure 2 and their replies are separate one-way
 * messages, and further messages support extensions such as group formation and the repair of lost
 * data.
 *
 * <p>Many messages carry an <em>incarnation</em>, which identifies one life of a peer on one disk.
 * A peer that returns with an empty disk has a new incarnation, so the other peers can detect that
 * it has forgotten its votes and entries.
 */
public sealed interface PeerMessage extends RaftMessage {
  PeerId from();

  /** Returns the sender's current term (§5.1), except in a {@link Formation} message. */
  Term term();

  /**
   * A message that is ignored unless the receiver knows the sender as a member of its group. Other
   * messages are accepted even from a sender that is not in the receiver's configuration (§6),
   * because the sender may have a newer configuration, and the receiver must still be able to vote
   * for that sender or follow it.
   */
  sealed interface FromMember extends PeerMessage {}

  /**
   * A message that makes its receiver a follower of the sender, unless its term is outdated (§5.2).
   */
  sealed interface FromLeader extends PeerMessage {}

  /**
   * A reply that may count toward a quorum. The reply counts only if {@code incarnation} is the
   * incarnation under which the group knows the sender, because a peer that has lost its disk has
   * also lost its votes and acknowledgements.
   */
  sealed interface Reply extends FromMember {
    Incarnation incarnation();
  }

  /**
   * A message of group formation, in which peers bootstrap or join a group. The peers that
   * bootstrap a group are its <em>founding members</em>. The message is sent while the sender and
   * the receiver do not belong to the same group. Its term is always {@link Term#ZERO}.
   */
  sealed interface Formation extends PeerMessage {
    @Override
    default Term term() {
      return Term.ZERO;
    }
  }

  /**
   * Asks whether the group that the sender is configured for already exists. The sender does not
   * belong to a group yet, and its log is empty.
   *
   * @param founders the initial configuration of the group that the sender would bootstrap; {@link
   *     Configuration#NONE} if the sender is waiting to be added to an existing group. The
   *     configuration contains the sender's incarnation, and normally the incarnations that the
   *     sender has learned from the {@code DiscoverGroup} messages of other founding members
   * @param receiverIncarnation the receiver's incarnation, if the sender has received a {@code
   *     DiscoverGroup} from the receiver
   * @param highestNumberOfDeletedGroup if the sender is a founding member and a group with the same
   *     name was deleted on its node, the highest term or index that the node had stored for that
   *     group; otherwise empty. The new group must start above this number, because terms and
   *     indexes serve as fencing tokens
   */
  record DiscoverGroup(
      PeerId from,
      Incarnation incarnation,
      Configuration founders,
      Optional<Incarnation> receiverIncarnation,
      Optional<Long> highestNumberOfDeletedGroup)
      implements Formation {}

  /**
   * Admits the receiver as a peer of the sender's group. The receiver ignores the message if it
   * already belongs to a group, or knows that the sender has since lost its disk.
   *
   * @param incarnation the incarnation of the intended receiver. A peer with a different
   *     incarnation ignores the message
   * @param initialConfiguration the initial configuration of the group if the receiver is one of
   *     its founding members; {@link Configuration#NONE} if a leader is adding the receiver
   */
  record GroupDiscovered(PeerId from, Incarnation incarnation, Configuration initialConfiguration)
      implements Formation {}

  /**
   * Informs the receiver that the sender belongs to a different group and ignores the receiver's
   * messages.
   */
  record OtherGroup(PeerId from) implements Formation {}

  /**
   * Informs the receiver that the group knows it under an incarnation other than its current
   * incarnation. The receiver's replies therefore do not count toward a quorum.
   *
   * <p>A receiver that belongs to a group ignores the message unless the sender's configuration is
   * newer than its own. An older configuration proves nothing, because the receiver may have been
   * removed and added again in a later one.
   *
   * <p>There is one exception. If the receiver's configuration is an uncommitted entry from before
   * the current term, that entry may still be overwritten. The receiver then accepts the message
   * from the current leader, even if the leader's configuration is not newer.
   *
   * @param version the log index from which the sender's configuration applies. The configuration
   *     with the higher index is the newer one. The value is 0 in a reply to the {@link
   *     DiscoverGroup} of a founding member that has been removed from the group
   * @param receiverIncarnation the incarnation that the receiver reported in its message to the
   *     sender
   */
  record IncarnationMismatch(
      PeerId from, Term term, LogIndex version, Incarnation receiverIncarnation)
      implements PeerMessage {}

  /**
   * Asks whether the sender could win an election in the term after {@code term}. The receiver
   * neither adopts the sender's term nor records a vote (thesis §9.6).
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
   * @param last the last position in the candidate's log. A voter with a more up-to-date log
   *     rejects the request (§5.4.1)
   * @param transfer true if the leader has requested this election in order to transfer its
   *     leadership. The voter may then grant its vote even if it has recently heard from a leader
   *     (thesis §3.10, §4.2.3)
   */
  record RequestVote(PeerId from, Term term, LogPosition last, boolean transfer)
      implements PeerMessage {}

  /**
   * The reply to a {@link RequestVote}, which grants or denies the sender's vote in {@code term}.
   */
  record VoteReply(PeerId from, Term term, boolean granted, Incarnation incarnation)
      implements Reply {}

  /** The leader tells a follower to become a candidate immediately (thesis §3.10). */
  record TimeoutNow(PeerId from, Term term) implements PeerMessage {}

  /**
   * A follower's request to its leader for the read index, which the follower needs in order to
   * answer a read if it cannot tell that its state is recent enough (thesis §6.4).
   *
   * @param number identifies the request; the reply repeats this number
   */
  record ReadIndexRequest(PeerId from, Term term, long number) implements FromMember {}

  /**
   * The leader's reply to a {@link ReadIndexRequest}. A peer that has applied all entries up to
   * {@code index} can answer reads that were pending when the request {@code number} was sent.
   */
  record ReadIndexReply(PeerId from, Term term, long number, LogIndex index)
      implements PeerMessage {}

  /**
   * Replicates entries to a follower. A message without entries is a heartbeat (§5.3).
   *
   * @param previous the position before {@code entries}, which the follower's log must contain
   * @param commitIndex the leader's commit index
   * @param round the number of the leader's current heartbeat round, which the reply repeats.
   *     Replies from a quorum prove that the sender was still the leader when that round began
   * @param leaseNanos the duration of the leader's lease in nanoseconds, or 0 if leases are
   *     disabled. For this long, the follower normally does not help to elect another leader
   *     (thesis §6.4.1)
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
      // Decode the configuration entries now, so that a malformed configuration throws before the
      // receiver has changed anything.
      entries.forEach(
          LogEntry.Kind.CONFIGURATION, (entry, i) -> ConfigurationFormat.decode(entry.payload()));
    }

    /**
     * Returns the index up to which the receiver's log is identical to the leader's log after the
     * receiver has appended the entries.
     */
    public LogIndex lastIndex() {
      return previous.index().plus(entries.size());
    }

    /**
     * Returns true if this message is a heartbeat that the network may deliver ahead of earlier
     * messages. The leader sends such a heartbeat, for example, while a large amount of entries is
     * in flight to the follower. The heartbeat has index 0 as its previous position, which every
     * log contains, so the follower accepts it even if it arrives before entries that were sent
     * earlier.
     */
    public boolean mayOvertake() {
      return entries.isEmpty() && previous.equals(LogPosition.ORIGIN);
    }
  }

  /**
   * The leader's report that all peers have stored the log up to and including {@code through}. A
   * peer retains entries even after its snapshot includes them, because a lagging peer may still
   * need them. After this message, the receiver may discard the entries up to {@code through} once
   * its snapshot includes them.
   */
  record ReleaseLog(PeerId from, Term term, LogIndex through) implements FromMember {}

  /**
   * Tells the leader the fingerprint of the sender's state after the entry at {@code index}, so
   * that the leader can detect state divergence. Needs format version 10.
   */
  record StateReport(
      PeerId from, Term term, Incarnation incarnation, LogIndex index, StateFingerprint fingerprint)
      implements Reply {}

  /**
   * Asks the leader to transfer leadership to the sender, from which the group is to be repaired.
   */
  record LeadershipRequest(PeerId from, Term term) implements FromMember {}

  /**
   * Asks whether the receiver's release of the application can deserialize commands that the leader
   * has not appended yet. Needs format version 10.
   */
  record ReadabilityRequest(PeerId from, Term term, long number, List<Bytes> commands)
      implements PeerMessage {}

  /**
   * The reply to the {@link ReadabilityRequest} with the same {@code number}.
   *
   * @param shapes for each command, the hash of its class's declaration on the sender's node, or
   *     empty if the sender cannot deserialize the command. An empty list means that the sender has
   *     no objection, because it applies no commands anyway
   */
  record ReadabilityReply(PeerId from, Term term, long number, List<Optional<Long>> shapes)
      implements FromMember {}

  /** What a follower of release 0.4.0 sends instead of a {@link StateReport}. It is ignored. */
  record StateDigestReply(PeerId from, Term term, LogIndex index, long digest)
      implements FromMember {}

  /**
   * Informs the leader that the sender's disk is nearly full. Only a follower whose state machine
   * keeps its own data on disk (see {@code DiskState}) sends this message, and repeats it for as
   * long as the disk is nearly full.
   */
  record DiskNearlyFull(PeerId from, Term term) implements FromMember {}

  /**
   * Asks the leader to prefer other peers as targets of a leadership transfer, because a leader's
   * actor has kept failing on the sender's node. A leader's actor is an actor of the application
   * that runs on a node while that node's peer is the leader. The follower repeats the message for
   * as long as it regards the actor as failing. A follower with an apply backlog sends the same
   * message, which a leader of release 0.4.0 already understands.
   *
   * @param lastFailure the latest term in which such an actor has failed on the sender's node. For
   *     a backlog it is {@code term}, in which the sender cannot have run a leader's actor
   */
  record AvoidAsLeader(PeerId from, Term term, Term lastFailure) implements FromMember {
    public static AvoidAsLeader forBacklog(PeerId from, Term term) {
      return new AvoidAsLeader(from, term, term);
    }

    public boolean reportsBacklog() {
      return lastFailure.equals(term);
    }
  }

  /**
   * Sends a chunk of a snapshot to a follower that needs entries which the leader has discarded
   * (§7).
   */
  record InstallSnapshot(PeerId from, Term term, SnapshotChunk chunk) implements FromLeader {}

  /** The reply to an {@link InstallSnapshot}, with the progress of the transfer. */
  record InstallSnapshotReply(PeerId from, Term term, SnapshotAck ack, Incarnation incarnation)
      implements Reply {}

  /**
   * Acknowledges entries: the sender's log is identical to the leader's log up to {@code
   * matchIndex}, and this part of the log is on disk.
   *
   * @param matchIndex the last acknowledged index. It is at most the index of the last entry that
   *     the {@link AppendEntries} request covers, even if the sender's log is longer
   * @param round the heartbeat round of the request that is being answered
   * @param machineVersion the newest version of the state machine that the sender's code implements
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
   * Rejects entries, because the sender's log does not contain {@code previous}, because the sender
   * has a newer term, or because the sender has too little free memory for the entries.
   *
   * @param previous the index before the rejected entries, or 0 if the entries were rejected for
   *     lack of memory
   * @param hint the last position in the sender's log that may match the leader's log, or {@link
   *     LogPosition#ORIGIN} if the entries were rejected for lack of memory
   * @param round the heartbeat round of the request that is being answered, or 0 if that request
   *     had an outdated term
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
   * The leader's notice to a follower that the follower appears to be missing an entry that it
   * acknowledged earlier in this term, and so may have lost data.
   *
   * @param receiverIncarnation the incarnation of the follower that acknowledged the entry
   */
  record EntryMissing(
      PeerId from, Term term, LogIndex acknowledged, Incarnation receiverIncarnation)
      implements FromLeader {}

  /**
   * A request for a <em>repair barrier</em>. The sender is an <em>incomplete</em> follower, which
   * means that the storage of its term, vote and log may have lost acknowledged writes. The barrier
   * is a new log entry that the leader appends and commits without this follower. Every committed
   * entry that the follower has lost precedes the barrier, so the barrier tells the follower how
   * far it must catch up (see {@code FollowerRepair}). The follower acknowledges nothing until it
   * has received the barrier's index in a {@link RepairReply}.
   *
   * @param number identifies the request, and also distinguishes it from requests that the sender
   *     made before a restart
   */
  record RepairRequest(PeerId from, Term term, long number, Incarnation incarnation)
      implements Reply {}

  /**
   * The leader's reply to the {@link RepairRequest} with the same {@code number}.
   *
   * @param barrier the index of a committed entry that the leader appended after it received the
   *     request. The follower's log is complete again once it contains that entry
   */
  record RepairReply(PeerId from, Term term, long number, LogIndex barrier) implements FromLeader {}

  /**
   * A follower's request for a snapshot that includes the entry at {@code index}. A follower sends
   * this request, for example, if it has lost its own snapshot. It may also send the request if its
   * log contains commands for an old version of the state machine that the deployed code no longer
   * implements. Installing a snapshot spares the follower from applying those commands.
   */
  record SnapshotRequest(PeerId from, Term term, LogIndex index, Incarnation incarnation)
      implements Reply {}
}
