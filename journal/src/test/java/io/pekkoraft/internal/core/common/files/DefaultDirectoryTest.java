package io.pekkoraft.internal.core.common.files;

import static io.pekkoraft.internal.core.common.files.DurableStorageTest.lineThatKeepsTheData;
import static io.pekkoraft.internal.core.common.files.DurableStorageTest.start;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link DurableStorage} with the includes of the cluster and the journal. */
@FullTier
class DefaultDirectoryTest {
  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft", "pekko-raft-cluster", "pekko-raft-persistence"})
  @DisplayName("a storing node does not start on the default directory, and names the line to add")
  void defaultDirectory(String include) {
    assertThatThrownBy(() ->
            start(include, include.endsWith("persistence") ? "" : "pekko.actor.provider = cluster")
                .terminate())
        .hasStackTraceContaining(lineThatKeepsTheData());
  }
}
