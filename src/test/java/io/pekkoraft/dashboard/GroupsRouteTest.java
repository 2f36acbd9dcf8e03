package io.pekkoraft.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Configuration;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.Term;
import io.pekkoraft.VersionedConfiguration;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupsRouteTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final int LEADER_LAST_INDEX = 10;
  private static final int FOLLOWER_MATCH_INDEX = 3;

  private static RaftStatus status(String group, PeerId id, PeerId leader) {
    var followers = new TreeMap<PeerId, FollowerStatus>();
    if (id.equals(leader)) {
      followers.put(
          P2,
          new FollowerStatus(
              LogIndex.of(FOLLOWER_MATCH_INDEX),
              LogIndex.of(FOLLOWER_MATCH_INDEX + 1),
              FollowerStatus.State.REPLICATE));
    }
    return RaftStatus.recovering(id, group)
        .withRole(id.equals(leader) ? RaftStatus.Role.LEADER : RaftStatus.Role.FOLLOWER)
        .withTerm(Term.of(4))
        .withLeader(Optional.of(leader))
        .withCommitIndex(LogIndex.of(9))
        .withLastApplied(LogIndex.of(9))
        .withLastIndex(LogIndex.of(LEADER_LAST_INDEX))
        .withFollowers(followers)
        .withConfiguration(
            VersionedConfiguration.initial(Configuration.of(PeerId.setOf("p1", "p2"))));
  }

  @Test
  @DisplayName(
      "a group is shown with the status of its leader, or else of a peer that knows the leader")
  void prefersStatusOfLeader() {
    var leader = status("g1", P1, P1);
    var follower = status("g1", P2, P1);
    var group = GroupsRoute.json(List.of(follower, leader)).get("groups").get(0);
    assertThat(group.get("leads").booleanValue()).isTrue();
    assertThat(group.get("lag").longValue()).isEqualTo(LEADER_LAST_INDEX - FOLLOWER_MATCH_INDEX);
    assertThat(group.get("localPeers")).hasSize(2);
    var withoutLeader = GroupsRoute.json(List.of(follower)).get("groups").get(0);
    assertThat(withoutLeader.get("leads").booleanValue()).isFalse();
    assertThat(withoutLeader.get("leader").textValue()).isEqualTo("p1");
    assertThat(withoutLeader.get("lag").isNull()).isTrue();
  }

  @Test
  @DisplayName(
      "the response for 1000 groups with short names is smaller than 150 kB, or 15 kB compressed")
  void thousandGroups() throws IOException {
    var peers = new ArrayList<RaftStatus>();
    for (var i = 0; i < 1000; i++) {
      var leader = PeerId.of("p" + (1 + i % 3));
      for (var id : PeerId.setOf("p1", "p2", "p3")) {
        peers.add(status("orders-shard-" + i, id, leader));
      }
    }
    var json = GroupsRoute.json(peers);
    assertThat(json.get("groups")).hasSize(1000);
    var bytes = json.toString().getBytes(StandardCharsets.UTF_8);
    assertThat(bytes).hasSizeLessThan(150_000);
    var compressed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(compressed)) {
      gzip.write(bytes);
    }
    assertThat(compressed.size()).isLessThan(15_000);
  }
}
