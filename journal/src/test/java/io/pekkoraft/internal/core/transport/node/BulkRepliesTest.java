package io.pekkoraft.internal.core.transport.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.liveness.NodeEvent;
import io.pekkoraft.internal.store.transfer.CheckpointService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Checks that the largest reply of a {@link CheckpointService} fits into any frame. */
@FullTier
class BulkRepliesTest {
  @Test
  @DisplayName("bulk data and its errors reach the caller, also in the smallest frames")
  void bulkReplies() throws Exception {
    var data = new byte[CheckpointService.READ_BYTES];
    new Random(1).nextBytes(data);
    Function<Integer, CompletionStage<byte[]>> handler =
        size -> CompletableFuture.completedStage(Arrays.copyOfRange(data, 0, size));
    try (var nodes = new ConnectedNodes("pekko-raft.node.tcp.max-frame-size = 1 MiB", "p1", "p2")) {
      var events = new LinkedBlockingQueue<NodeEvent>();
      RaftNode.get(nodes.system("p1")).subscribe(events::add);
      var services = new ArrayList<TypedService<Integer, byte[]>>();
      for (var name : List.of("p1", "p2")) {
        var node = RaftNode.get(nodes.system(name));
        node.useLocator("kv", PeerLocator.of(nodes.addresses()));
        services.add(
            new TypedService<>(Optional.of(node), "bulk", Integer.class, byte[].class, handler));
      }
      assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(NodeEvent.Reachable.class);

      var holder = Optional.of(RaftNode.get(nodes.system("p2")).address());
      var timeout = Duration.ofSeconds(15);
      assertThat(await(services.get(0).call(holder, data.length, timeout))).isEqualTo(data);
      assertThat(await(services.get(0).call(holder, 0, timeout))).isEmpty();
      assertThatThrownBy(() -> await(services.get(0).call(holder, -1, timeout)))
          .hasMessageContaining("0 > -1");
    }
  }
}
