package io.pekkoraft.internal.node.journal;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class OptionalJarsTest {
  @Test
  @DisplayName("the plug-in starts and reports its status without Pekko HTTP and Micrometer")
  void withoutOptionalDependencies() throws Exception {
    var optional = "(pekko-(http|management)|micrometer).*";

    assertThat(IsolatedClassPath.run(Application.class, jar -> !jar.matches(optional), List.of()))
        .isEqualTo("JournalPlugin reports events-0");
  }

  public record Application() implements Callable<String> {
    @Override
    public String call() throws Exception {
      var config = ConfigFactory.parseString("include \"pekko-raft\"\ninclude \"pekko-raft-test\"");
      var system = ActorSystem.create(Behaviors.empty(), "app", ConfigFactory.load(config));
      try {
        var status = await(ClusterMonitor.get(system).status());
        return NodePlugin.of(system).getClass().getSimpleName()
            + " reports "
            + status.groups().getFirst().name();
      } finally {
        system.terminate();
        await(system.getWhenTerminated());
      }
    }
  }
}
