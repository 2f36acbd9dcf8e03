package io.pekkoraft.internal.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.Configuration;
import io.pekkoraft.GroupId;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.RaftStatus.FollowerStatus.State;
import io.pekkoraft.RaftStatus.Role;
import io.pekkoraft.Term;
import io.pekkoraft.VersionedConfiguration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RaftJsonTest {
  @Test
  @DisplayName("the status of a leader contains the replication progress of each follower")
  void leader() throws Exception {
    var p2 = new FollowerStatus(LogIndex.of(7), LogIndex.of(9), State.REPLICATE);
    var status = status(Role.LEADER, Optional.of(PeerId.of("p1")), Map.of(PeerId.of("p2"), p2));
    assertThat(RaftJson.of(status))
        .hasToString(
            """
            {"id":"p1","group":"kv","groupId":"12c","role":"LEADER","term":3,"leader":"p1",\
            "votedFor":"p1","commitIndex":7,"lastApplied":6,"firstIndex":1,"lastIndex":8,\
            "incarnationMismatch":false,"quiescent":false,\
            "configuration":{"version":5,"voters":["p1","p2"],"outgoing":[],"learners":[]},\
            "peers":{"p2":{"matchIndex":7,"nextIndex":9,"state":"REPLICATE"}}}\
            """);
  }

  @Test
  @DisplayName(
      "the status of a peer that does not lead has no followers, and unknown values are null")
  void preCandidate() throws Exception {
    var status = status(Role.PRE_CANDIDATE, Optional.empty(), Map.of());
    assertThat(new ObjectMapper().readTree(RaftJson.of(status).toString()))
        .isEqualTo(
            new ObjectMapper()
                .readTree(
                    """
                    {"id": "p1", "group": "kv", "groupId": "12c", "role": "PRE_CANDIDATE",
                     "term": 3, "leader": null, "votedFor": null, "commitIndex": 7,
                     "lastApplied": 6, "firstIndex": 1, "lastIndex": 8,
                     "incarnationMismatch": false, "quiescent": false,
                     "configuration":
                       {"version": 5, "voters": ["p1", "p2"], "outgoing": [], "learners": []}}
                    """));
  }

  private static RaftStatus status(
      Role role, Optional<PeerId> leader, Map<PeerId, FollowerStatus> followers) {
    return RaftStatus.recovering(PeerId.of("p1"), "kv")
        .withRole(role)
        .withTerm(Term.of(3))
        .withLeader(leader)
        .withVotedFor(leader)
        .withCommitIndex(LogIndex.of(7))
        .withLastApplied(LogIndex.of(6))
        .withLastIndex(LogIndex.of(8))
        .withFollowers(new TreeMap<>(followers))
        .withConfiguration(
            new VersionedConfiguration(LogIndex.of(5), Configuration.of(PeerId.setOf("p1", "p2"))))
        .withGroupId(GroupId.of(0x12c));
  }
}
