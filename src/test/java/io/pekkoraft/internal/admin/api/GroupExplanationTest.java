package io.pekkoraft.internal.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Diagnostic;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.admin.api.GroupApi.GroupExplanation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupExplanationTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");

  @Test
  @DisplayName(
      "peer ids are strings, durations are milliseconds, and obstacles are listed before other"
          + " diagnostics")
  void format() throws Exception {
    var silent = new TreeMap<>(Map.of(P2, Duration.ofMillis(700)));
    var leader =
        new Explanation(
            P1,
            "kv",
            Optional.of(Role.LEADER),
            Term.of(3),
            List.of(
                new Diagnostic.FollowerLagging(P2, 11, State.PROBE),
                new Diagnostic.NoQuorum(silent)));
    var down =
        new Explanation(
            P2,
            "kv",
            Optional.empty(),
            Term.ZERO,
            List.of(new Diagnostic.Down(Optional.of("disk full"))));
    var json = AdminJson.tree(GroupExplanation.of("kv", Map.of(P1, leader, P2, down)));
    assertThat(new ObjectMapper().readTree(json.toString()))
        .isEqualTo(
            new ObjectMapper()
                .readTree(
                    """
                    {"progressing": false, "group": "kv", "peers": {
                      "p1": {"role": "LEADER", "term": 3, "progressing": false,
                        "description": "p1 (LEADER) has no quorum: there has been no reply from p2\
                     for 700 ms; has a slow follower: p2 is 11 entries behind (PROBE)",
                        "diagnostics": [
                          {"type": "NoQuorum", "obstacle": true, "silent": {"p2": 700.0},
                           "description":
                             "has no quorum: there has been no reply from p2 for 700 ms"},
                          {"type": "FollowerLagging", "obstacle": false, "follower": "p2",
                           "entries": 11, "state": "PROBE",
                           "description": "has a slow follower: p2 is 11 entries behind (PROBE)"}]},
                      "p2": {"role": null, "term": 0, "progressing": false,
                        "description": "p2 is down: disk full",
                        "diagnostics": [
                          {"type": "Down", "obstacle": true, "reason": "disk full",
                           "description": "is down: disk full"}]}}}
                    """));
  }

  @Test
  @DisplayName(
      "a group makes progress if its leader has no obstacle, even during a snapshot transfer")
  void progressing() {
    var leader =
        new Explanation(
            P1,
            "kv",
            Optional.of(Role.LEADER),
            Term.of(3),
            List.of(new Diagnostic.SendingSnapshot(P2, 7)));
    var receiving =
        new Explanation(
            P2,
            "kv",
            Optional.of(Role.FOLLOWER),
            Term.of(3),
            List.of(
                new Diagnostic.ReceivingSnapshot(new LogPosition(Term.of(2), LogIndex.of(50)))));
    var json = AdminJson.tree(GroupExplanation.of("kv", Map.of(P1, leader, P2, receiving)));
    assertThat(json.get("progressing").booleanValue()).isTrue();
    assertThat(json.at("/peers/p2/diagnostics/0/position/index").longValue()).isEqualTo(50);
  }
}
