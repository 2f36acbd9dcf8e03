package io.pekkoraft.internal.ops.adminapi;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Explanation;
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

/** The requests and responses that concern one group. */
public interface GroupApi {
  /**
   * @param from the version of the configuration that the change is based on
   */
  record ChangeMembers(
      SortedSet<PeerId> add, SortedSet<PeerId> remove, SortedSet<PeerId> learners, LogIndex from) {}

  /**
   * @param to empty to let the leader choose a voter
   */
  @JsonInclude(NON_ABSENT)
  record TransferRequest(Optional<PeerId> to) {}

  record Transferred(PeerId to) {}

  /**
   * @param peer empty for all peers that answer
   */
  @JsonInclude(NON_ABSENT)
  record SnapshotRequest(Optional<PeerId> peer) {}

  record SnapshotPositions(@JsonValue SortedMap<PeerId, LogPosition> byPeer) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public SnapshotPositions {}
  }

  /**
   * @param without peers that are permanently lost
   */
  record SkipRequest(String group, LogIndex index, SortedSet<PeerId> without) {}

  /**
   * @param outgoing in a joint configuration, the voters of the old one, which vote as well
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
   * A part of {@link RaftStatus}.
   *
   * @param peers the progress of each follower, if this peer leads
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
     * @param redaction gets each text that may have a path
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
   * @param progressing whether a leader reports no error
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
