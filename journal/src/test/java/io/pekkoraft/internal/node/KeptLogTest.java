package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.ProjectionStatus.Gap;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.node.KeptLedger.Get;
import io.pekkoraft.internal.node.KeptLedger.Kind;
import io.pekkoraft.internal.node.KeptLedger.Pay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the current code can continue from data that release 0.3.0 wrote. One test replays the
 * log of {@link KeptLedger}, which contains several commands that 0.3.0 rejected. The other test
 * resumes {@link KeptProjection} from its stored offset.
 */
@FullTier
class KeptLogTest {
  /** The state that release 0.3.0 printed after one payment of each kind. */
  private static final List<String> ACKNOWLEDGED =
      List.of("PLAIN", "caught", "NOTIFICATION_WITHOUT_PROPERTIES");

  @TempDir Path data;

  @Test
  @DisplayName("the commands of 0.3.0 replay under its rules, and new commands under the new rules")
  void replaysUnderOldRules() throws Exception {
    unzip(Path.of("journal/src/test/resources/logs/0.3.0.zip"));
    assertThat(FormatMarker.check(data).orElseThrow().version()).isEqualTo(8);
    var expected = new ArrayList<>(ACKNOWLEDGED);

    for (var start = 0; start < 2; start++) {
      var system = KeptLedger.startSystem(data);
      try {
        for (var name : KeptLedger.GROUPS) {
          var group = KeptLedger.spawn(system, name);
          assertThat(await(group.read(new Get())).names()).as(name).isEqualTo(expected);
          for (var kind : Kind.values()) {
            await(group.propose(new Pay(kind)));
          }
        }
      } finally {
        PersistenceSystems.stop(system);
      }
      for (var kind : Kind.values()) {
        expected.add(kind.name());
      }
    }

    assertThat(FormatMarker.check(data).orElseThrow().version())
        .as("release 0.3.0 must refuse the directory")
        .isGreaterThan(8);
  }

  @Test
  @DisplayName("a projection without a view continues at the offset that 0.3.0 has stored")
  void continuesProjection() throws Exception {
    unzip(Path.of("journal/src/test/resources/logs/0.3.0-projection.zip"));
    assertThat(FormatMarker.check(data).orElseThrow().version()).isEqualTo(8);

    try (var kept = new KeptProjection(data)) {
      kept.start();
      await(Notebook.write(kept.system, KeptProjection.ID, "d"));
      var status = kept.awaitProcessed("D");

      assertThat(kept.handled).containsExactly("C", "D");
      assertThat(status.gap()).isEqualTo(Gap.NONE);
    }
  }

  private void unzip(Path zip) throws IOException {
    try (var in = new ZipInputStream(Files.newInputStream(zip))) {
      for (var entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        var file = data.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(in, file);
      }
    }
  }
}
