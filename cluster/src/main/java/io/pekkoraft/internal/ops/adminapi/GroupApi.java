package io.pekkoraft.internal.ops.adminapi;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The request and response bodies of the admin routes for a single Raft group. A peer is one member
 * of a group.
 */
public interface GroupApi {
  /**
   * A request to change the members of a group.
   *
   * @param from the version of the configuration on which the change is based, as returned in
   *     {@link GroupMembers}. The change is rejected if the group's configuration has changed since
   *     that version
   */
  record ChangeMembers(
      SortedSet<PeerId> add, SortedSet<PeerId> remove, SortedSet<PeerId> learners, LogIndex from) {}

  /**
   * A request to transfer the leadership of a group.
   *
   * @param to the transfer target, or empty to let the leader choose a voter
   */
  @JsonInclude(NON_ABSENT)
  record TransferRequest(Optional<PeerId> to) {}

  record Transferred(PeerId to) {}

  /** A request to record that a peer of a plain group runs on the node {@code address}. */
  record AddressRequest(PeerId peer, String address) {}

  /** The peers whose nodes have stored a changed address. */
  record AddressChanged(SortedSet<PeerId> storedBy) {}

  /** The format versions of a node's plain groups, by group name. */
  record GroupFormats(SortedMap<String, FormatStatus> groups) {
    /** Returns why the first group that is not ready cannot be finalized now. */
    public Optional<String> obstacle() {
      return groups.entrySet().stream()
          .flatMap(it ->
              it
                  .getValue()
                  .obstacle()
                  .map(why -> "Group " + it.getKey() + " is not ready. " + why)
                  .stream())
          .findFirst();
    }
  }

  /**
   * A request that one or all peers take a snapshot.
   *
   * @param peer the peer that should take a snapshot, or empty for all peers that respond
   */
  @JsonInclude(NON_ABSENT)
  record SnapshotRequest(Optional<PeerId> peer) {}

  record SnapshotPositions(@JsonValue SortedMap<PeerId, LogPosition> byPeer) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public SnapshotPositions {}
  }

  /**
   * A request that all peers skip a committed command that none of them can apply. Each voter that
   * is not in {@code without} must confirm that it has not applied the command.
   *
   * @param without the voters that are permanently lost, and whose confirmation is therefore not
   *     required
   */
  record SkipRequest(String group, LogIndex index, SortedSet<PeerId> without) {}

  /** A request to replace the states of all other peers of a group with that of {@code source}. */
  record StateRepairRequest(String group, PeerId source) {}

  /**
   * The members of a group, and the version of this configuration.
   *
   * @param outgoing in a joint configuration, the voters of the old configuration, which still vote
   *     as well
   */
  record GroupMembers(
      LogIndex version,
      SortedSet<PeerId> voters,
      SortedSet<PeerId> outgoing,
      SortedSet<PeerId> learners) {
    public static GroupMembers of(VersionedConfiguration versioned) {
      var members = versioned.configuration();
      return new GroupMembers(
          versioned.version(), members.voters(), members.outgoing(), members.learners());
    }
  }

  /**
   * The subset of a peer's {@link RaftStatus} that the admin interface exposes.
   *
   * @param peers the replication progress of each follower, or empty unless this peer is the leader
   */
  record PeerStatus(
      PeerId id,
      String group,
      String groupId,
      RaftStatus.Role role,
      Term term,
      Optional<PeerId> leader,
      Optional<PeerId> votedFor,
      LogIndex commitIndex,
      LogIndex lastApplied,
      LogIndex firstIndex,
      LogIndex lastIndex,
      long snapshotBytes,
      boolean incarnationMismatch,
      @JsonInclude(NON_ABSENT) Optional<String> dataLoss,
      GroupMembers configuration,
      @JsonInclude(NON_ABSENT) Optional<SortedMap<PeerId, RaftStatus.FollowerStatus>> peers) {
    /**
     * Converts a {@link RaftStatus} for a response.
     *
     * @param redaction is applied to each text that may contain a file path, so that the text can
     *     be hidden from an unauthorized client
     */
    public static PeerStatus of(RaftStatus status, UnaryOperator<String> redaction) {
      return new PeerStatus(
          status.id(),
          status.group(),
          status.groupId().toString(),
          status.role(),
          status.term(),
          status.leader(),
          status.votedFor(),
          status.commitIndex(),
          status.lastApplied(),
          status.firstIndex(),
          status.lastIndex(),
          status.snapshotBytes(),
          status.incarnationMismatch(),
          status.dataLoss().map(redaction),
          GroupMembers.of(status.configuration()),
          status.isLeader() ? Optional.of(status.followers()) : Optional.empty());
    }
  }

  /**
   * An explanation, for each peer of a group, of why the peer is or is not making progress.
   *
   * @param progressing whether the group has a leader that reports no error
   */
  record GroupExplanation(
      boolean progressing, String group, SortedMap<PeerId, PeerExplanation> peers) {
    public static GroupExplanation of(String group, Map<PeerId, Explanation> explanations) {
      var peers = new TreeMap<PeerId, PeerExplanation>();
      explanations.forEach((id, explanation) -> peers.put(id, PeerExplanation.of(explanation)));
      var leader = Optional.of(RaftStatus.Role.LEADER);
      var progressing =
          peers.values().stream()
              .anyMatch(peer -> peer.progressing() && peer.role().equals(leader));
      return new GroupExplanation(progressing, group, peers);
    }
  }

  record PeerExplanation(
      Optional<RaftStatus.Role> role,
      Term term,
      long snapshotBytes,
      boolean progressing,
      String description,
      List<Problem> problems) {
    static PeerExplanation of(Explanation peer) {
      var term = peer.status().map(RaftStatus::term).orElse(Term.ZERO);
      return new PeerExplanation(
          peer.role(),
          term,
          peer.status().map(RaftStatus::snapshotBytes).orElse(0L),
          peer.isProgressing(),
          peer.description(),
          peer.problems());
    }
  }
}
