package io.pekkoraft.guide;

import static com.typesafe.config.ConfigValueFactory.fromAnyRef;
import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.UserPages;
import io.pekkoraft.tool.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts a node with the configuration under "One node for development" in docs/journal/README.md,
 * and runs the example of docs/raft/on-the-cluster.md on that node.
 */
@FullTier
class DevelopmentNodeTest {
  private static final Path PAGE = Path.of("docs/journal/README.md");
  private static final String STATUS =
      "All groups are available, but each is stored on only one node.";

  @Test
  @DisplayName("the documented file is enough for entities, a state machine and ctl on one node")
  void oneNode(@TempDir Path directory) throws Exception {
    var httpPort = FreePorts.next();
    var documented =
        UserPages.codeBlocks(PAGE, "hocon")
            .get(2)
            .replace("7401", "<artery>")
            .replace("8401", String.valueOf(httpPort))
            .replace("<artery>", String.valueOf(FreePorts.next()));
    var config =
        ConfigFactory.parseString(documented)
            .withValue("pekko-raft.data-dir", fromAnyRef(directory.toString()));
    var system = ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
    try {
      assertThat(await(ClusterExamples.initAndPropose(system))).isEqualTo(42);
      Account.init(system);
      assertThat(await(BonusJob.payBonus(system, "a")).cents()).isEqualTo(5);

      assertThat(Files.readString(PAGE)).contains(STATUS);
      awaitValue(
          () -> Shell.run("ctl", "-e", "http://127.0.0.1:" + httpPort, "status").out(),
          out -> out.contains(STATUS));
    } finally {
      PersistenceSystems.stop(system);
    }
  }
}
