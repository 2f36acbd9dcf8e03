package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.SegmentWriter.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentWriterTest {
  private static final byte OLD_DATA = 1;
  private static final int BUFFER_BYTES = 1024;

  @TempDir Path directory;

  private Path file() {
    return SegmentFiles.file(directory, 1);
  }

  /** Opens a writer for a recycled file of the given size. */
  private SegmentWriter recycle(int fileBytes) throws IOException {
    var oldContent = new byte[fileBytes];
    Arrays.fill(oldContent, OLD_DATA);
    Files.write(file(), oldContent);
    return new SegmentWriter(
        new WalSegment(file(), new WalSegment.Header(1, 1, 0)),
        WalSegment.HEADER_BYTES,
        fileBytes,
        ByteBuffer.allocateDirect(BUFFER_BYTES));
  }

  @Test
  @DisplayName("a batch is followed by zeros up to the end of its last block, and no further")
  void writesWholeBlocks() throws IOException {
    try (var writer = recycle(3 * BLOCK_BYTES)) {
      writer.append(List.of(event("a", 1, "x".repeat(BLOCK_BYTES))));

      var content = Files.readAllBytes(file());
      assertThat(Arrays.copyOfRange(content, writer.end(), 2 * BLOCK_BYTES)).containsOnly(0);
      assertThat(content[2 * BLOCK_BYTES]).isEqualTo(OLD_DATA);
    }
  }

  @Test
  @DisplayName("the zeros after a batch do not enlarge a file that ends within a block")
  void keepsFileSize() throws IOException {
    var fileBytes = BLOCK_BYTES + BLOCK_BYTES / 2;
    try (var writer = recycle(fileBytes)) {
      writer.append(List.of(event("a", 1, "x".repeat(BLOCK_BYTES))));

      assertThat(file()).hasSize(fileBytes);
    }
  }

  @Test
  @DisplayName("a batch that extends the file is followed by zeros up to the segment's size")
  void preallocates() throws IOException {
    Files.write(file(), new byte[WalSegment.HEADER_BYTES]);
    var segment = new WalSegment(file(), new WalSegment.Header(1, 1, 0));
    var segmentBytes = 5 * BLOCK_BYTES + 8;
    var buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    try (var writer = new SegmentWriter(segment, WalSegment.HEADER_BYTES, segmentBytes, buffer)) {
      writer.append(List.of(event("a", 1, "x".repeat(BLOCK_BYTES))));

      var content = Files.readAllBytes(file());
      assertThat(content).hasSize(segmentBytes);
      assertThat(Arrays.copyOfRange(content, writer.end(), segmentBytes)).containsOnly(0);
    }
  }
}
