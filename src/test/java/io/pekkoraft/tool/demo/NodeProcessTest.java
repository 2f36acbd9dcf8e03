package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FullTier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects faults into nodes that run in separate processes, while clients send requests to all
 * nodes. {@link #linearizableUnderFaults} takes minutes, and needs {@code -Dnodes.long=true}.
 * {@link #faultAfterFault} runs only if its duration is set, for example with {@code
 * -Dnodes.seconds=60}.
 */
@FullTier
class NodeProcessTest {
  private static final long SEED = Long.getLong("nodes.seed", System.nanoTime());
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir private Path data;

  @Test
  @EnabledIfSystemProperty(named = "nodes.long", matches = "true")
  @DisplayName(
      "all operations are linearizable while nodes are paused, killed, restarted or added, or lose"
          + " their disk")
  void linearizableUnderFaults() throws Exception {
    try (var cluster = new NodeCluster(data, DemoProcess.LONG_TIMEOUTS)) {
      cluster.startAll();
      cluster.awaitWrite(cluster.ids());
      var load = new KeyValueLoad(cluster, SEED);

      var leader = cluster.awaitLeader("n1");
      var others = cluster.idsExcept(leader);
      cluster.signal(leader, "STOP");
      requirePromptRecovery("the leader is paused", cluster.awaitWrite(others));
      cluster.signal(leader, "CONT");
      cluster.awaitWrite(List.of(leader));

      leader = cluster.awaitLeader("n1");
      var follower = cluster.idsExcept(leader).get(0);
      cluster.kill(follower);
      requirePromptRecovery(
          "a follower is killed", cluster.awaitWrite(cluster.idsExcept(follower)));
      cluster.loseDisk(follower);
      cluster.start(follower);
      cluster.awaitStarted(follower);
      removeAndAddAgain(cluster, leader, follower);

      leader = cluster.awaitLeader("n1");
      cluster.stop(leader);
      requirePromptRecovery("the leader is stopped", cluster.awaitWrite(cluster.idsExcept(leader)));
      cluster.start(leader);
      cluster.awaitStarted(leader);
      cluster.awaitWrite(List.of(leader));

      leader = cluster.awaitLeader("n1");
      others = cluster.idsExcept(leader);
      cluster.kill(leader);
      requirePromptRecovery("the leader is killed", cluster.awaitWrite(others));
      others.forEach(cluster::kill);
      cluster.startAll();
      cluster.awaitWrite(cluster.ids());

      cluster.add("n4");
      cluster.start("n4", "--join");
      cluster.awaitStarted("n4");
      changeMembership(cluster, "n1", "add", "n4");
      cluster.awaitWrite(List.of("n4"));

      assertThat(load.acknowledged()).isPositive();
      load.requireLinearizable();
    }
  }

  private static void requirePromptRecovery(String fault, Duration took) {
    System.out.println(fault + ": the next write succeeds after " + took.toMillis() + " ms");
    assertThat(took).describedAs(fault + ", seed " + SEED).isLessThan(Duration.ofSeconds(15));
  }

  /**
   * A peer that has lost its journal counts towards a quorum again only after it has been removed
   * from the group and added again.
   */
  private static void removeAndAddAgain(NodeCluster cluster, String node, String lost)
      throws Exception {
    changeMembership(cluster, node, "remove", lost);
    changeMembership(cluster, node, "add", lost);
  }

  /** Repeats a membership change until the node reports that it has taken effect. */
  private static void changeMembership(NodeCluster cluster, String node, String action, String peer)
      throws Exception {
    var deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    var response = "nothing";
    while (System.nanoTime() - deadline < 0) {
      try {
        var timeout = Duration.ofSeconds(15);
        var members = cluster.send(node, "GET", "/raft/members", "", timeout);
        response = members.body();
        if (members.statusCode() == 200) {
          var current = JSON.readTree(members.body());
          if (isVoter(current, peer) == action.equals("add") && current.get("outgoing").isEmpty()) {
            return;
          }
          var body =
              "{\"%s\": [\"%s\"], \"from\": %s}"
                  .formatted(action, peer, current.get("version").asText());
          var changed = cluster.send(node, "POST", "/raft/members", body, timeout);
          response = changed.statusCode() + " " + changed.body();
        }
      } catch (IOException e) {
        response = e.toString();
      }
      NodeCluster.sleepBetweenPolls();
    }
    throw new AssertionError(
        "The group did not "
            + action
            + " "
            + peer
            + " within 60 s; last response: "
            + response
            + "\n"
            + cluster.logs());
  }

  private static boolean isVoter(JsonNode members, String peer) {
    return StreamSupport.stream(members.get("voters").spliterator(), false)
        .anyMatch(voter -> voter.textValue().equals(peer));
  }

  @Test
  @EnabledIfSystemProperty(named = "nodes.seconds", matches = "\\d+")
  @DisplayName(
      "with a kill or a pause every 3 s, all operations are linearizable and the next write"
          + " succeeds within 2 s, with a median below 600 ms")
  void faultAfterFault() throws Exception {
    var random = new Random(SEED);
    var recoveryMillis = new ArrayList<Long>();
    try (var cluster = new NodeCluster(data)) {
      cluster.startAll();
      cluster.awaitWrite(cluster.ids());
      var load = new KeyValueLoad(cluster, SEED);
      for (var round = 0; round < Integer.getInteger("nodes.seconds") / 3; round++) {
        var nextFaultAtNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
        var victim =
            random.nextBoolean()
                ? cluster.awaitLeader(cluster.ids().get(random.nextInt(3)))
                : cluster.ids().get(random.nextInt(3));
        var isKill = random.nextBoolean();
        if (isKill) {
          cluster.kill(victim);
        } else {
          cluster.signal(victim, "STOP");
        }
        var millis = cluster.awaitWrite(cluster.idsExcept(victim)).toMillis();
        recoveryMillis.add(millis);
        System.out.println((isKill ? "kill " : "pause ") + victim + ": " + millis + " ms");
        if (isKill) {
          cluster.start(victim);
          cluster.awaitStarted(victim);
        } else {
          cluster.signal(victim, "CONT");
        }
        new CountDownLatch(1).await(nextFaultAtNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
      load.requireLinearizable();
      System.out.println("acknowledged: " + load.acknowledged());
    }
    recoveryMillis.sort(null);
    var median = recoveryMillis.get(recoveryMillis.size() / 2);
    System.out.println(
        "faults "
            + recoveryMillis.size()
            + ", median "
            + median
            + " ms, worst "
            + recoveryMillis.get(recoveryMillis.size() - 1)
            + " ms, seed "
            + SEED);
    assertThat(recoveryMillis.get(recoveryMillis.size() - 1))
        .as("the longest recovery time in ms")
        .isLessThan(2000);
    assertThat(median).as("the median recovery time in ms").isLessThan(600);
  }
}
