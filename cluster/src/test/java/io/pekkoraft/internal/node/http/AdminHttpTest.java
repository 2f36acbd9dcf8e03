package io.pekkoraft.internal.node.http;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.HttpTestClient;
import io.pekkoraft.HttpTestClient.Response;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.net.http.HttpRequest.BodyPublishers;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests the HTTP routes for administration ({@code /raft}) on a group of three peers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@FullTier
class AdminHttpTest {

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create("kv-admin", ConfigFactory.load("in-memory-long-timeouts.conf"));

  private RaftGroup group;
  private HttpTestClient http;

  @BeforeAll
  void serve() {
    group = RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
    http = HttpTestClient.serve(kit.system(), RaftRoutes.of(group, group.admin()::spawnPeer));
  }

  /** A client repeats the command if a leader loses leadership on a busy machine. */
  private void write() {
    RaftClient.start(group).propose(new SumMachine.Add(1)).toCompletableFuture().join();
  }

  private Response post(String path, String body) {
    return http.send("POST", path, BodyPublishers.ofString(body));
  }

  @Test
  @DisplayName("POST /raft/snapshot takes a snapshot of the named peer, or of all")
  void takesSnapshots() {
    write();
    var onePeer = post("/raft/snapshot", "{\"peer\": \"p2\"}").is(200).json();
    assertThat(onePeer.size()).isEqualTo(1);
    assertThat(onePeer.get("p2").get("index").longValue()).isPositive();
    var allPeers = post("/raft/snapshot", "").is(200).json();
    assertThat(allPeers.fieldNames()).toIterable().contains("p1", "p2", "p3");
  }

  @Test
  @DisplayName("a snapshot request that is malformed or names an unknown peer is rejected")
  void rejectsInvalidSnapshotRequest() {
    post("/raft/snapshot", "{\"peer\": \"p9\"}").isProblem(422);
    post("/raft/snapshot", "{\"peers\": []}").isProblem(400);
  }

  @Test
  @DisplayName(
      "POST /raft/transfer transfers leadership to the named peer, or else to any other peer")
  void transfer() throws Exception {
    write();
    for (var i = 0; i < 3; i++) {
      var leaderStatus = http.get("/raft/status").json();
      var to = leaderStatus.get("peers").fieldNames().next();
      var transferred = transferWith("{\"to\": \"" + to + "\"}");
      assertThat(transferred.get("to").textValue()).isEqualTo(to);
      await(group.read(new SumMachine.Get()));
      assertThat(http.get("/raft/status").json().get("leader").textValue()).isEqualTo(to);
      var nextLeader = transferWith("").get("to").textValue();
      assertThat(nextLeader).isNotEqualTo(to);
      await(group.read(new SumMachine.Get()));
    }
  }

  /** Repeats a transfer that the leader has abandoned after an election timeout. */
  private JsonNode transferWith(String body) throws Exception {
    return awaitValue(() -> post("/raft/transfer", body), it -> it.status() == 200).json();
  }

  @Test
  @DisplayName(
      "/raft/members returns the members, and changes them only if the request names their current"
          + " version")
  void members() {
    var before = http.get("/raft/members").is(200).json();
    assertThat(before.get("voters").toString()).isEqualTo("[\"p1\",\"p2\",\"p3\"]");
    var version = before.get("version").longValue();
    var afterAdding =
        post("/raft/members", "{\"add\": [\"p4\"], \"learners\": [\"p5\"], \"from\": %d}", version)
            .is(200)
            .json();
    assertThat(afterAdding.get("voters").toString()).isEqualTo("[\"p1\",\"p2\",\"p3\",\"p4\"]");
    assertThat(afterAdding.get("learners").toString()).isEqualTo("[\"p5\"]");
    assertThat(afterAdding.get("outgoing")).isEmpty();

    post("/raft/members", "{\"remove\": [\"p4\"], \"from\": %d}", version).isProblem(409);

    var newVersion = afterAdding.get("version").longValue();
    var afterRemoving =
        post("/raft/members", "{\"remove\": [\"p4\", \"p5\"], \"from\": %d}", newVersion)
            .is(200)
            .json();
    assertThat(afterRemoving.get("voters")).isEqualTo(before.get("voters"));
    assertThat(http.get("/raft/members").is(200).json()).isEqualTo(afterRemoving);
    assertThat(http.get("/raft/status").json().get("configuration")).isEqualTo(afterRemoving);
  }

  @Test
  @DisplayName("a membership change that is malformed or does not fit the members is rejected")
  void rejectsInvalidMembershipChange() {
    write();
    var version = http.get("/raft/members").is(200).json().get("version").longValue();

    post("/raft/members", "{\"remove\": [\"p9\"], \"from\": %d}", version).isProblem(422);
    post("/raft/members", "{\"add\": [\"p3\"], \"from\": %d}", version).isProblem(422);
    post("/raft/members", "{\"from\": %d}", version).isProblem(422);
    post("/raft/members", "{\"remove\": [\"p3\"]}").isProblem(400);
    post("/raft/members", "{\"remove\": \"p3\", \"from\": %d}", version).isProblem(400);
    post("/raft/members", "{\"add\": [], \"form\": %d}", version).isProblem(400);
  }

  private Response post(String path, String bodyTemplate, long version) {
    return post(path, bodyTemplate.formatted(version));
  }

  @Test
  @DisplayName("/raft/explain describes a peer as text and as fields")
  void explain() {
    write();
    var explained = http.get("/raft/explain").is(200).json();
    assertThat(explained.get("progressing").booleanValue()).isTrue();
    var leader = http.get("/raft/status").json().get("id").textValue();
    var explanation = explained.get("peers").get(leader);
    assertThat(explanation.get("role").textValue()).isEqualTo("LEADER");
    assertThat(explanation.get("description").textValue()).startsWith(leader + " (LEADER)");
    assertThat(explanation.get("problems").isArray()).isTrue();
  }

  @Test
  @DisplayName("/raft/explain allows only GET and HEAD")
  void explainIsReadOnly() {
    assertThat(http.put("/raft/explain", "x").isProblem(405).header("Allow"))
        .isEqualTo("GET, HEAD");
  }

  @Test
  @DisplayName(
      "a transfer request that is malformed or names an unknown peer is rejected, and the term"
          + " stays the same")
  void rejectsInvalidTransfer() {
    write();
    var termBefore = http.get("/raft/status").json().get("term");
    post("/raft/transfer", "{\"to\": \"p9\"}").isProblem(422);
    post("/raft/transfer", "{\"too\": \"p2\"}").isProblem(400);
    post("/raft/transfer", "{\"to\": \"a/b\"}").isProblem(400);
    post("/raft/transfer", "p2").isProblem(400);
    post("/raft/transfer", " ".repeat(100_000)).isProblem(413);
    assertThat(http.get("/raft/transfer").isProblem(405).header("Allow")).isEqualTo("POST");
    assertThat(http.get("/raft/status").json().get("term")).isEqualTo(termBefore);
  }

  @Test
  @Order(1) // The leader still tracks a peer that another test has just removed.
  @DisplayName(
      "/raft/status returns the leader's status, or the status of the peer that the request names")
  void status() {
    write();
    var leader = http.get("/raft/status").is(200).json();
    assertThat(leader.fieldNames())
        .toIterable()
        .containsExactlyInAnyOrder(
            "id",
            "group",
            "groupId",
            "role",
            "term",
            "leader",
            "votedFor",
            "commitIndex",
            "lastApplied",
            "firstIndex",
            "lastIndex",
            "snapshotBytes",
            "configuration",
            "incarnationMismatch",
            "peers");
    var id = leader.get("id").textValue();
    assertThat(leader.get("group").textValue()).isEqualTo("kv");
    assertThat(leader.get("role").textValue()).isEqualTo("LEADER");
    assertThat(leader.get("leader").textValue()).isEqualTo(id);
    assertThat(leader.get("peers")).hasSize(2);
    var followerId = leader.get("peers").fieldNames().next();
    assertThat(leader.get("peers").get(followerId).fieldNames())
        .toIterable()
        .containsExactlyInAnyOrder("matchIndex", "nextIndex", "state");

    var follower = http.get("/raft/status?peer=" + followerId).is(200).json();
    assertThat(follower.get("id").textValue()).isEqualTo(followerId);
    assertThat(follower.get("role").textValue()).isEqualTo("FOLLOWER");
    assertThat(follower.has("peers")).isFalse();
    http.get("/raft/status?peer=p9").isProblem(404);
    http.get("/raft/status?peer=").isProblem(404);
  }
}
