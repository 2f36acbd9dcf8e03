package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SumMachine;
import java.util.HashMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReadOnFollowerNodeTest {
  private static final String SETTINGS =
      "pekko-raft { election-timeout { min = 1s, max = 2s }, client.timeout = 20s }";

  /** Asks for the peer's id and its sum. The peer {@code failingOn} throws instead. */
  record Who(String failingOn) implements Query<String>, CborSerializable {}

  static final class Named extends SumMachine {
    private final String id;

    Named(String id) {
      this.id = id;
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return newQueryHandlerBuilder()
          .onQuery(
              Who.class,
              (sum, who) -> {
                if (who.failingOn().equals(id)) {
                  throw new IllegalStateException("simulated failure");
                }
                return id + "=" + sum;
              })
          .build();
    }
  }

  @Test
  @FullTier
  @DisplayName(
      "a follower answers the reads of its node, which see each acknowledged write, and the leader"
          + " answers if the follower fails")
  void followerAnswers() throws Exception {
    try (var nodes = new ConnectedNodes(SETTINGS, "p1", "p2")) {
      var groups = new HashMap<String, RaftGroup>();
      for (PeerId id : nodes.addresses().keySet()) {
        var system = nodes.system(id.value());
        groups.put(
            id.value(),
            RaftGroup.spawn(
                system,
                "sum",
                id,
                nodes.addresses(),
                () -> new Named(id.value()),
                RaftSettings.create(system)));
      }
      var leader = await(groups.get("p1").read(new Who(""))).substring(0, 2);
      var follower = leader.equals("p1") ? "p2" : "p1";
      var group = groups.get(follower);

      awaitUntil(() -> group.read(new Who("")).toCompletableFuture().join().startsWith(follower));
      for (var i = 0; i < 50; i++) {
        long sum = await(groups.get(leader).propose(new SumMachine.Add(1)));
        assertThat(await(group.read(new Who("")))).endsWith("=" + sum);
      }

      awaitUntil(() -> group.read(new Who("")).toCompletableFuture().join().startsWith(follower));
      assertThat(await(group.read(new Who(follower)))).isEqualTo(leader + "=50");
    }
  }
}
