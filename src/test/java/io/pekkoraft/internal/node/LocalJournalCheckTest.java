package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Slow;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class LocalJournalCheckTest {
  private static final String AS_DEFAULT =
      "pekko.persistence.journal.plugin = pekko-raft.local-journal\n";

  private static final String CLUSTER =
      """
      pekko.actor.provider = cluster
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.cluster.jmx.enabled = off
      """;

  @TempDir Path data;

  /** Stores one event for each command, and replies with the number of its events. */
  private static final class Tally
      extends EventSourcedBehavior<ActorRef<Integer>, String, Integer> {
    Tally() {
      super(PersistenceId.ofUniqueId("tally"));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, String, Integer> commandHandler() {
      return (count, replyTo) -> Effect().persist("counted").thenRun(replyTo::tell);
    }

    @Override
    public EventHandler<Integer, String> eventHandler() {
      return (count, event) -> count + 1;
    }
  }

  private int startAndCount(String settings) {
    var config = "pekko-raft.data-dir = \"%s\"\n%s".formatted(data, settings);
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(config).withFallback(ConfigFactory.load()).resolve());
    try {
      var replies = kit.createTestProbe(Integer.class);
      kit.spawn(new Tally()).tell(replies.ref());
      return replies.receiveMessage(Duration.ofSeconds(60));
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a cluster node refuses the local journal as its default, and the advice keeps it")
  void defaultJournalOfCluster() {
    assertThat(startAndCount(AS_DEFAULT)).as("without a cluster").isOne();

    var advice =
        """
        node-journal = ${pekko-raft.local-journal}
        pekko.persistence.journal.plugin = node-journal\
        """;
    assertThatThrownBy(() -> startAndCount(CLUSTER + AS_DEFAULT))
        .hasStackTraceContaining("is not replicated")
        .hasStackTraceContaining(advice);

    assertThat(startAndCount(CLUSTER + advice)).isEqualTo(2);
  }
}
