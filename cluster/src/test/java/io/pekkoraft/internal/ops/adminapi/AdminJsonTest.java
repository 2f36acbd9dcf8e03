package io.pekkoraft.internal.ops.adminapi;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import io.pekkoraft.internal.ops.adminapi.GroupApi.PeerStatus;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class AdminJsonTest {
  @Test
  @DisplayName("the status of a leader contains the replication progress of each follower")
  void leader() throws Exception {
    var p2 = new FollowerValue(LogIndex.of(7), LogIndex.of(9), State.REPLICATE);
    var status = status(Role.LEADER, Optional.of(PeerId.of("p1")), Map.of(PeerId.of("p2"), p2));
    assertThat(AdminJson.tree(PeerStatus.of(status, text -> text)))
        .hasToString(
            """
            {"id":"p1","group":"kv","groupId":"12c","role":"LEADER","term":3,"leader":"p1",\
            "votedFor":"p1","commitIndex":7,"lastApplied":6,"firstIndex":1,"lastIndex":8,\
            "snapshotBytes":0,\
            "incarnationMismatch":false,\
            "configuration":{"version":5,"voters":["p1","p2"],"outgoing":[],"learners":[]},\
            "peers":{"p2":{"matchIndex":7,"nextIndex":9,"state":"REPLICATE"}}}\
            """);
  }

  @Test
  @DisplayName(
      "the status of a peer that does not lead has no followers, and unknown values are null")
  void preCandidate() throws Exception {
    var status = status(Role.PRE_CANDIDATE, Optional.empty(), Map.of());
    assertThat(
            new ObjectMapper()
                .readTree(AdminJson.tree(PeerStatus.of(status, text -> text)).toString()))
        .isEqualTo(
            new ObjectMapper()
                .readTree(
                    """
                    {"id": "p1", "group": "kv", "groupId": "12c", "role": "PRE_CANDIDATE",
                     "term": 3, "leader": null, "votedFor": null, "commitIndex": 7,
                     "lastApplied": 6, "firstIndex": 1, "lastIndex": 8, "snapshotBytes": 0,
                     "incarnationMismatch": false,
                     "configuration":
                       {"version": 5, "voters": ["p1", "p2"], "outgoing": [], "learners": []}}
                    """));
  }

  @Test
  @DisplayName(
      "a cluster's status has the fields that the console reads, and is read back unchanged")
  void cluster() throws Exception {
    var json =
        """
        {"time": "2026-01-01T00:00:00Z", "self": "n1", "paused": true, "lastBackup": null, "archive": null,
         "condition": "degraded", "toleratedFailures": 0, "toleratedZoneFailures": null,
         "summary": "It is small. Add a node.",
         "problems": [{"kind": "groups-under-replicated", "severity": "error", "nodes": [], "groups": ["g"], "peer": null,
                       "text": "It is small.", "advice": "Add a node.", "description": "It is small. Add a node."}],
         "nodes": [{"name": "n1", "state": "up", "up": true, "down": false, "zone": null, "replicas": 1, "leaders": 1, "whyNoReplica": null,
                    "info": {"address": "a:1", "membership": "member", "version": "1.0.0", "appVersion": null,
                             "downSince": null,
                             "lastEviction": {"time": "2026-01-01T00:00:00Z", "reason": "it was cut off"}},
                    "disk": {"dataBytes": 1, "retainedBytes": 0, "freeBytes": 2, "totalBytes": 3, "full": false,
                             "damage": [], "outvoted": []}}],
         "groups": [{"name": "g", "state": "under-replicated", "placed": true,
                     "healthyReplicas": 1, "refusesWrites": false, "wantedReplicas": 3,
                     "leaderProgressing": true, "progressing": true, "outgoing": [],
                     "replicas": [{"peer": "s1", "node": "n1", "leader": true, "problem": null}]}],
         "moves": [{"group": "g", "from": "n1", "to": "n2", "progress": 0.5}],
         "readers": [{"node": "n1", "query": "all events", "readers": 2, "lagMillis": 5}],
         "traffic": [{"type": "Show", "perSecond": 2.5, "failuresPerSecond": 0.0,
                      "medianMillis": 0.25, "p99Millis": null}]}
        """;
    var status = AdminJson.read(json.getBytes(StandardCharsets.UTF_8), ClusterStatus.class);
    var plain = new ObjectMapper();
    assertThat(plain.readTree(AdminJson.write(status))).isEqualTo(plain.readTree(json));

    var ofOlderNode = json.replace("\"outgoing\": [],", "").getBytes(StandardCharsets.UTF_8);
    assertThat(AdminJson.read(ofOlderNode, ClusterStatus.class)).isEqualTo(status);
  }

  private static RaftStatus status(
      Role role, Optional<PeerId> leader, Map<PeerId, FollowerStatus> followers) {
    return RaftStatusValue.recovering(PeerId.of("p1"), "kv")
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
