package io.pekkoraft.internal.core.raft.snapshotfile;

import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that damaged snapshot files are detected, and that the errors say what to do. */
class DamageTest {
  private static final String ADVICE = "Restore an intact copy";

  @TempDir Path directory;
  @AutoClose private FileSnapshotStorage storage;
  private SnapshotMeta olderSnapshot;

  @BeforeEach
  void open() {
    storage = SnapshotFiles.open(directory);
    olderSnapshot = write(storage, 1, content(5));
  }

  @Test
  @DisplayName("a flipped bit in any byte is detected, and other snapshots are not affected")
  void detectsFlippedBit() throws IOException {
    var meta = write(storage, 9, content(200));
    var file = file(meta);
    var intact = Files.readAllBytes(file);
    for (var bit = 0; bit < intact.length * 8; bit += 3) {
      var damaged = intact.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(file, damaged);
      assertDetected(meta, "bit " + bit);
    }
  }

  @Test
  @DisplayName(
      "the error for a damaged snapshot recommends replacing the peer, not deleting the snapshot")
  void errorRecommendsReplacingThePeer() throws IOException {
    Files.write(file(olderSnapshot), new byte[] {1});
    assertThatThrownBy(() -> SnapshotDirectory.check(directory, olderSnapshot.id()))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining("replace the peer")
        .hasMessageNotContaining("delete");
  }

  @Test
  @DisplayName("a file that is truncated anywhere or too long is detected")
  void detectsWrongLength() throws IOException {
    var meta = write(storage, 9, content(200));
    var file = file(meta);
    var intact = Files.readAllBytes(file);
    for (var size = 0; size <= intact.length + 1; size++) {
      Files.write(file, Arrays.copyOf(intact, size));
      if (size != intact.length) {
        assertDetected(meta, "size " + size);
      }
    }
  }

  @Test
  @DisplayName("swapped blocks are detected, and the other blocks can still be read")
  void detectsSwappedBlocks() throws IOException {
    var meta = write(storage, 9, content(3 * SnapshotFileFormat.BLOCK_BYTES));
    var bytes = Files.readAllBytes(file(meta));
    var blockSize = SnapshotFileFormat.CRC_BYTES + SnapshotFileFormat.BLOCK_BYTES;
    var firstOffset = (int) SnapshotFileFormat.blockOffset(meta.configuration(), 0);
    var secondOffset = firstOffset + blockSize;
    var secondBlock = Arrays.copyOfRange(bytes, secondOffset, secondOffset + blockSize);
    System.arraycopy(bytes, firstOffset, bytes, secondOffset, blockSize);
    System.arraycopy(secondBlock, 0, bytes, firstOffset, blockSize);
    Files.write(file(meta), bytes);
    assertDetected(meta, "swapped");

    try (var reading = storage.read(meta.id())) {
      assertThatThrownBy(() -> reading.read(10, 10))
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining(ADVICE);
      assertThat(reading.read(2 * SnapshotFileFormat.BLOCK_BYTES, 10).size()).isEqualTo(10);
    }
  }

  @Test
  @DisplayName("a file whose name and content belong to different snapshots is detected")
  void detectsWrongName() throws IOException {
    var meta = write(storage, 9, content(200));
    Files.copy(file(olderSnapshot), file(meta), StandardCopyOption.REPLACE_EXISTING);
    assertDetected(meta, "wrong name");
  }

  @Test
  @DisplayName("the error names the file, what is wrong with it, and what to do")
  void errorNamesFileAndDamage() throws IOException {
    var meta = write(storage, 9, content(200));
    var bytes = Files.readAllBytes(file(meta));
    bytes[bytes.length - 1]++;
    Files.write(file(meta), bytes);
    assertThatThrownBy(() -> SnapshotDirectory.check(directory, meta.id()))
        .hasMessageContaining(file(meta).toString())
        .hasMessageContaining("has a wrong checksum")
        .hasMessageContaining(ADVICE);
  }

  @Test
  @DisplayName("the error for a missing snapshot names its position")
  void errorNamesMissingSnapshot() {
    var meta = write(storage, 9, content(200));
    storage.retain(List.of(olderSnapshot.id()));
    assertThatThrownBy(() -> storage.read(meta.id()))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining("there is no snapshot 9@3");
  }

  @Test
  @DisplayName("version 1 of the file format does not change")
  void fileFormatIsStable() throws IOException {
    var meta = write(storage, 9, new byte[] {1, 2, 3});
    assertThat(HexFormat.of().formatHex(Files.readAllBytes(file(meta))))
        .isEqualTo(
            "504b52414654534e" // PKRAFTSN
                + "01" // version
                + "0000000000000003" // term
                + "0000000000000009" // index
                + "0000000000000003" // length
                + "f130f21e" // checksum
                + "00000008" // size of the configuration
                + "70312c70322c7033" // configuration
                + "356de137" // checksum of the header
                + "3b85e79c" // checksum of the block
                + "010203");
  }

  private Path file(SnapshotMeta meta) {
    return directory.resolve(SnapshotFileNames.committed(meta.id()));
  }

  private void assertDetected(SnapshotMeta meta, String description) {
    assertThatThrownBy(() -> SnapshotDirectory.check(directory, meta.id()), description)
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining(ADVICE);
    assertThat(SnapshotDirectory.check(directory, olderSnapshot.id()))
        .as(description)
        .isEqualTo(olderSnapshot);
  }
}
