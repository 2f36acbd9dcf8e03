package io.pekkoraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.LongRun;
import io.pekkoraft.PersistenceSystems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node fails to start if the library cannot install its mailboxes in certain internal
 * actors of Pekko. This would happen if a new Pekko release renamed one of these actors. The tests
 * simulate such a release by setting the actor's mailbox to an empty string.
 */
@FullTier
class PekkoHooksTest {
  @TempDir Path directory;
  @AutoClose private PersistenceSystems systems;

  @BeforeEach
  void create() {
    systems = new PersistenceSystems(directory);
  }

  @Test
  @DisplayName("a node does not start if Pekko's recovery permitter lacks the library's mailbox")
  void recoveryPermitter() throws IOException {
    var settings =
        "pekko.actor { creation-timeout = 1s, deployment.\"/recoveryPermitter\".mailbox = \"\" }";

    // The refused system still closes its store after the test, so its files can't be deleted then.
    var kept =
        new PersistenceSystems(
            Files.createTempDirectory(Path.of("target").toAbsolutePath(), "refused"));

    assertThatThrownBy(() -> kept.start("one", settings))
        .hasMessageContaining("has not used the RecoveryPermitMailbox");
  }

  /** It waits for the whole creation timeout, which Pekko Cluster also needs for its own start. */
  @Test
  @LongRun
  @DisplayName("a first seed node does not start if Pekko's join lacks the library's mailbox")
  void firstSeedNode() {
    var settings =
        "pekko.actor.deployment.\"/cluster/core/daemon/firstSeedNodeProcess-1\".mailbox = \"\"";

    assertThatThrownBy(() -> systems.startNode("n1", "store", settings))
        .hasMessageContaining("has not used the FirstSeedMailbox");
    assertThat(directory).isEmptyDirectory();
  }
}
