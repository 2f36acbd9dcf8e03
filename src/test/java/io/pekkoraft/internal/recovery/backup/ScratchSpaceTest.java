package io.pekkoraft.internal.recovery.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ScratchSpaceTest {

  private static final Path DIRECTORY = Path.of("/data/scratch");
  private static final long MIB = 1 << 20;

  private final SimulatedFiles files = new SimulatedFiles();
  private long spareBytes = 10 * MIB;
  private final ScratchSpace scratch = new ScratchSpace(files, DIRECTORY, () -> spareBytes);

  private ScratchSpace.Copy filledCopy() {
    var copy = scratch.open(0, MIB);
    copy.staged().create(0);
    copy.staged().flush();
    assertThat(files.allFiles()).isNotEmpty();
    return copy;
  }

  @Test
  @DisplayName("a group that does not fit is refused, with the missing space and the setting")
  void tooLarge() {
    assertThatThrownBy(() -> scratch.open(0, 15 * MIB))
        .hasMessageContainingAll("5 MiB more", "pekko-raft.archive.scratch-dir");
    assertThat(scratch.inUse()).isEmpty();
  }

  @Test
  @DisplayName("a copy ends when the replicas need its space, and its files are deleted")
  void diskFills() {
    try (var copy = filledCopy()) {
      copy.requireUsable();
      spareBytes = -1;
      assertThatThrownBy(copy::requireUsable).hasMessageContaining("free space");
    }
    assertThat(files.allFiles()).isEmpty();
  }

  @Test
  @DisplayName("an erasure can end a copy, and sees it until its files are deleted")
  void erasure() {
    try (var copy = filledCopy()) {
      scratch.inUse().forEach(scratch::end);

      assertThatThrownBy(copy::requireUsable).hasMessageContaining("An erasure has ended");
      assertThat(scratch.inUse()).hasSize(1);
    }
    assertThat(scratch.inUse()).isEmpty();
  }

  @Test
  @DisplayName("the next start deletes the copy of a killed process")
  void killed() {
    filledCopy();
    files.losePower();

    new ScratchSpace(files, DIRECTORY, () -> spareBytes);

    assertThat(files.allFiles()).isEmpty();
  }
}
