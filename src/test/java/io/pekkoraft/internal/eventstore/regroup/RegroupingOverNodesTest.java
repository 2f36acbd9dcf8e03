package io.pekkoraft.internal.eventstore.regroup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClusterNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.reader.ActorHost;
import io.pekkoraft.internal.eventstore.reader.FeedQuery;
import io.pekkoraft.internal.eventstore.reader.Readers;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.node.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the simulator leaves out: RocksDB, the transport, and the formats of the requests. */
@FullTier
class RegroupingOverNodesTest {

  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int IDS = 60;

  @TempDir Path directory;

  private ClusterNodes nodes;
  private long written;

  @Test
  @DisplayName("writes and a live query go on while one group becomes four, and then two")
  void thereAndBack() throws Exception {
    try (var started = new ClusterNodes(directory, "")) {
      nodes = started;
      nodes.startThree();
      NODES.forEach(this::node);
      for (var name : NODES) {
        await(node(name).ready());
      }
      var host = new ActorHost(nodes.system("n2"), "readers", () -> 0);
      var reader =
          new Readers(node("n2").client(), host, TIMEOUT, 1 << 20)
              .open(FeedQuery.resuming(new Feed(Feed.Kind.EVENTS_BY_TYPE, "A"), 0, true));
      var delivered = new ArrayList<FeedPage.Entry>();
      writeToAll();

      for (var groups : List.of(4, 2)) {
        delivered.addAll(await(reader.next()));
        var placement = node("n1").placement();
        await(placement.changeGrouping(it -> it.begun(groups)));
        awaitValue(
            () -> {
              writeToAll();
              return placement.grouping();
            },
            it -> it.change().isEmpty());
        assertThat(placement.grouping().layout().count()).isEqualTo(groups);
      }

      while (delivered.size() < written * IDS) {
        delivered.addAll(await(reader.next()));
      }
      assertThat(delivered).extracting(FeedPage.Entry::offset).isSorted().doesNotHaveDuplicates();
      assertThat(delivered).hasSize((int) written * IDS);
      for (var name : NODES) {
        awaitValue(
            NodeStore.get(nodes.system(name))::replicaNames, replicas -> replicas.size() == 2);
      }
    }
  }

  private Node node(String name) {
    return Node.get(nodes.system(name));
  }

  private void writeToAll() throws Exception {
    written++;
    await(
        CompletableFuture.allOf(
            IntStream.range(0, IDS)
                .mapToObj(
                    id ->
                        node(NODES.get(id % NODES.size()))
                            .client()
                            .ask(TestEvents.append("A|" + id * 7919, written, written), TIMEOUT)
                            .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new)));
  }
}
