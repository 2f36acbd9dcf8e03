package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.internal.core.raft.wal.JournalFixture.SMALL_SEGMENT_BYTES;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.append;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.appendLarge;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.await;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.event;
import static io.pekkoraft.internal.core.raft.wal.JournalFixture.replayed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.files.FileScan;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalDamageTest {
  private static final int PAGE_BYTES = 4096;
  private static final int FIRST_RECORD_OFFSET = WalSegment.HEADER_BYTES + BatchFormat.HEADER_BYTES;
  private static final int OFFSET_IN_FIRST_EVENT = 100;
  private static final int OFFSET_IN_LARGE_EVENT = 10_000;

  @TempDir Path directory;
  private int copies;

  @Test
  @DisplayName(
      "the scrub reports a damaged segment, and replaces it once the damaged record is unneeded")
  void scrub() throws IOException {
    var repaired = new ArrayList<String>();
    try (Wal wal = open(directory)) {
      appendLarge(wal, "a", 1, 20);
      assertThat(damageOf(wal.scrub().scan(repaired::add))).isEmpty();
      Path file = SegmentFiles.list(directory).get(0);
      Files.write(file, flipped(Files.readAllBytes(file), OFFSET_IN_FIRST_EVENT));
      assertThat(damageOf(wal.scrub().scan(repaired::add)).orElseThrow()).contains(file.toString());
      await(wal.deleteThrough("a", 1));
      assertThat(damageOf(wal.scrub().scan(repaired::add))).isEmpty();
    }
    assertThat(repaired).hasSize(1);
    try (Wal wal = open(directory)) {
      assertThat(replayed(wal, "a")).hasSize(19);
    }
  }

  @Test
  @DisplayName(
      "a journal with a damaged acknowledged write is refused, and the damaged file is unchanged")
  void flippedBits() throws IOException {
    try (Wal wal = open(directory)) {
      appendLarge(wal, "a", 1, 10);
    }
    List<Path> files = SegmentFiles.list(directory);
    assertThat(files).hasSize(2);

    // The last write is left intact: damage to it is a lost end.
    for (Path file : files) {
      // Byte offsets in the segment's header, in the first batch's header and in the first records.
      for (int at : new int[] {0, 20, WalSegment.HEADER_BYTES, 100, 8 * 1024, 12 * 1024}) {
        Path copy = copyWith(file, bytes -> flipped(bytes, at));
        byte[] damaged = Files.readAllBytes(copy.resolve(file.getFileName()));
        assertRefused(copy, file);
        assertThat(copy.resolve(file.getFileName())).hasBinaryContent(damaged);
      }
    }
  }

  @Test
  @DisplayName("a journal is refused if its manifest or a sealed segment is missing")
  void missingFiles() throws IOException {
    try (Wal wal = open(directory)) {
      appendLarge(wal, "a", 1, 30);
    }
    List<Path> files = new ArrayList<>(SegmentFiles.list(directory));
    assertThat(files).hasSizeGreaterThan(3);
    files.set(files.size() - 1, directory.resolve(WalManifest.FILE));
    for (Path file : files) {
      Path copy = copyWith(file, bytes -> bytes);
      Files.delete(copy.resolve(file.getFileName()));
      assertRefused(copy, file);
    }
  }

  @Test
  @DisplayName("an interrupted write is removed completely, and all writes before it are kept")
  void interruptedWrite() throws IOException {
    try (Wal wal = open(directory)) {
      append(wal, "a", 1, 5);
    }
    Path file = SegmentFiles.list(directory).get(0);
    byte[] before = Files.readAllBytes(file);
    var manifestBefore = WalManifest.read(directory).orElseThrow();
    try (Wal wal = open(directory)) {
      await(wal.append(List.of(event("a", 6), event("a", 7, "x".repeat(20_000)))));
    }
    manifestBefore.write(directory);
    byte[] after = Files.readAllBytes(file);
    int start = Arrays.mismatch(before, after);
    int end = start + 20_000;

    // An interrupted write leaves the file truncated, or leaves one page of the write zeroed.
    List<UnaryOperator<byte[]>> interruptions = new ArrayList<>();
    interruptions.add(bytes -> Arrays.copyOf(bytes, start + 3));
    for (int from = start; from < end; from += PAGE_BYTES) {
      int zerosStart = from;
      interruptions.add(bytes -> {
        Arrays.fill(bytes, zerosStart, Math.min(zerosStart + PAGE_BYTES, end), (byte) 0);
        return bytes;
      });
    }
    for (UnaryOperator<byte[]> interruption : interruptions) {
      Path copy = copyWith(file, interruption);
      for (int last = 5; last < 8; last++) {
        try (Wal wal = open(copy)) {
          assertThat(replayed(wal, "a")).isEqualTo(sequenceNrs(1, last));
          assertThat(wal.lastLoss()).isZero();
          append(wal, "a", last + 1, last + 1);
        }
      }
    }
  }

  @Test
  @DisplayName("old data in a reused file is neither read nor reported as damage")
  void reusedFile() throws IOException {
    long last = 0;
    for (int round = 0; round < 10; round++) {
      try (Wal wal = open(directory)) {
        assertThat(replayed(wal, "a")).isEqualTo(sequenceNrs(Math.max(1, last - 4), last));
        appendLarge(wal, "a", last + 1, last + 25);
        last += 25;
        await(wal.deleteThrough("a", last - 5));
      }
    }
  }

  @Test
  @DisplayName("a journal with a damaged or outdated manifest is refused")
  void wrongManifest() throws IOException {
    Path file = directory.resolve(WalManifest.FILE);
    byte[] outdated;
    try (Wal wal = open(directory)) {
      outdated = read(file);
      appendLarge(wal, "a", 1, 10);
    }
    assertRefused(copyWith(file, bytes -> flipped(bytes, 30)), file);
    assertRefused(copyWith(file, bytes -> outdated), file);
  }

  @Test
  @DisplayName("a file of another journal is refused")
  void otherJournal() throws IOException {
    Path other = directory.resolve("other");
    for (Path each : List.of(directory, other)) {
      try (Wal wal = open(each)) {
        appendLarge(wal, "a", 1, 20);
      }
    }
    Path file = SegmentFiles.list(other).get(1);
    Path copy = copyWith(directory.resolve(file.getFileName()), bytes -> read(file));

    assertThatThrownBy(() -> open(copy))
        .isInstanceOf(WalException.Damaged.class)
        .hasMessageContaining("belongs to another journal");
  }

  @Test
  @DisplayName("damage to deleted events does not prevent the deletion of their segment")
  void damageToDeletedEvents() throws IOException {
    try (Wal wal = open(directory)) {
      Path oldest = writeIdleEventAndDamage(wal, bytes -> flipped(bytes, OFFSET_IN_LARGE_EVENT));

      writeAndDeleteSegments(wal);

      assertThat(oldest).doesNotExist();
      assertThat(replayed(wal, "idle")).containsExactly(1L);
    }
  }

  @Test
  @DisplayName("a damaged event is not copied to a newer segment, and the journal fails instead")
  void damageToCopiedEvent() throws IOException {
    try (Wal wal = open(directory)) {
      Path oldest = writeIdleEventAndDamage(wal, bytes -> flipped(bytes, OFFSET_IN_FIRST_EVENT));

      assertThatThrownBy(() -> writeAndDeleteSegments(wal))
          .hasCauseInstanceOf(WalException.Failed.class)
          .hasMessageContaining(oldest + "] is damaged at byte offset");
    }
  }

  @Test
  @DisplayName("the journal fails if it finds another valid record in place of an event to copy")
  void otherRecordInPlaceOfCopiedEvent() throws IOException {
    var otherRecord = event("gone", 1).bytes();
    try (Wal wal = open(directory)) {
      Path oldest =
          writeIdleEventAndDamage(
              wal,
              bytes -> {
                otherRecord.get(bytes, FIRST_RECORD_OFFSET, otherRecord.remaining());
                return bytes;
              });

      assertThatThrownBy(() -> writeAndDeleteSegments(wal))
          .hasMessageContainingAll(oldest + "] is damaged", "another record is in its place");
    }
    assertThat(LogScan.run(directory, _ -> {}).index().persistenceIds())
        .as("the record was not copied")
        .doesNotContain("gone");
  }

  /**
   * Fills the first segment with an event of the actor "idle" and with deleted events, and damages
   * the segment's file.
   *
   * @return that file
   */
  private Path writeIdleEventAndDamage(Wal wal, UnaryOperator<byte[]> damage) throws IOException {
    append(wal, "idle", 1, 1);
    appendLarge(wal, "deleted", 1, 10);
    await(wal.deleteThrough("deleted", 10));
    Path file = SegmentFiles.file(directory, 1);
    Files.write(file, damage.apply(read(file)));
    return file;
  }

  /** Writes so many segments that the journal copies the needed events of the first one. */
  private static void writeAndDeleteSegments(Wal wal) {
    for (int last = 10; last <= 100; last += 10) {
      appendLarge(wal, "busy", last - 9, last);
      await(wal.deleteThrough("busy", last));
    }
  }

  private static Wal open(Path directory) {
    return JournalFixture.open(directory, SMALL_SEGMENT_BYTES);
  }

  private static void assertRefused(Path directory, Path damaged) throws IOException {
    assertThatThrownBy(() -> open(directory))
        .isInstanceOf(WalException.Damaged.class)
        .hasMessageContaining("has lost acknowledged writes")
        .hasMessageContaining(damaged.getFileName().toString())
        .hasMessageContaining("pekko-raft journal verify " + directory);
    var damages = new ArrayList<String>();
    LogScan.run(directory, damages::add);
    assertThat(damages).isNotEmpty();
  }

  private static byte[] flipped(byte[] bytes, int at) {
    bytes[at] ^= 1;
    return bytes;
  }

  private static byte[] read(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static List<Long> sequenceNrs(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  /** Copies the journal to a new directory, and applies {@code change} to the copy of one file. */
  private Path copyWith(Path changed, UnaryOperator<byte[]> change) throws IOException {
    Path copy = Files.createDirectory(directory.resolve("copy-" + ++copies));
    for (Path file : SegmentFiles.list(directory)) {
      Files.copy(file, copy.resolve(file.getFileName()));
    }
    Files.copy(directory.resolve(WalManifest.FILE), copy.resolve(WalManifest.FILE));
    Files.copy(directory.resolve(FormatMarker.FILE), copy.resolve(FormatMarker.FILE));
    Path file = copy.resolve(changed.getFileName());
    Files.write(file, change.apply(Files.readAllBytes(file)));
    return copy;
  }

  private static Optional<String> damageOf(FileScan scan) throws IOException {
    while (!scan.hasEnded()) {
      scan.readNext();
    }
    return scan.damage();
  }
}
