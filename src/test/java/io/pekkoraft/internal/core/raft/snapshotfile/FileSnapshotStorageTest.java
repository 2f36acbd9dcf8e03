package io.pekkoraft.internal.core.raft.snapshotfile;

import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.meta;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.names;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.read;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.receive;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileSnapshotStorageTest {
  @TempDir Path parent;
  private final FaultyFiles files = new FaultyFiles();
  private Path directory;
  @AutoClose private FileSnapshotStorage storage;

  @BeforeEach
  void open() {
    directory = parent.resolve("p1/snapshots");
    storage =
        FileSnapshotStorage.open(
            files, directory, SnapshotFiles.SYNC_BYTES, WriteThrottle.Pause.NONE);
  }

  @ParameterizedTest(name = "{0} bytes")
  @DisplayName("a snapshot can be read from any offset")
  @ValueSource(
      ints = {
        0,
        1,
        SnapshotFileFormat.BLOCK_BYTES - 1,
        SnapshotFileFormat.BLOCK_BYTES,
        SnapshotFileFormat.BLOCK_BYTES + 1,
        200_000
      })
  void roundTrip(int size) {
    var content = content(size);
    var meta = write(storage, 9, content);
    assertThat(meta).isEqualTo(meta(9, content));
    assertThat(SnapshotDirectory.check(directory, meta.id())).isEqualTo(meta);
    assertThat(read(storage, meta.id())).isEqualTo(content);

    try (var reading = storage.read(meta.id())) {
      assertThat(reading.read(size / 2, 100_000))
          .isEqualTo(
              SampleSnapshots.chunkContent(content, size / 2, Math.min(100_000, size - size / 2)));
      assertThat(reading.read(size, 10)).isEqualTo(Bytes.EMPTY);
    }
  }

  @Test
  @DisplayName(
      "a snapshot is not available before it is committed, and an aborted one leaves no file")
  void abortedSnapshotLeavesNoFile() throws IOException {
    try (var writing = storage.write(new LogPosition(Term.of(3), LogIndex.of(9)), Bytes.EMPTY)) {
      writing.write(new byte[100], 0, 100);
      assertThat(SnapshotFiles.committed(directory)).isEmpty();
    }
    assertThat(names(directory)).isEmpty();
  }

  @Test
  @DisplayName("the last snapshot that was kept aside, and the fingerprint, outlast all snapshots")
  void keepsAside() throws IOException {
    var first = write(storage, 8, content(10));
    var second = write(storage, 9, content(11));
    var file = Files.readAllBytes(directory.resolve(SnapshotFileNames.committed(second.id())));
    assertThat(storage.fingerprint()).isEmpty();

    storage.saveFingerprint(Bytes.wrap(content(20)));
    storage.keepAside(first.id());
    storage.keepAside(second.id());
    storage.retain(List.of());

    var copy = SnapshotFileNames.keptAside(second.id());
    assertThat(names(directory)).containsExactlyInAnyOrder(copy, SnapshotFileNames.FINGERPRINT);
    assertThat(directory.resolve(copy)).hasBinaryContent(file);
    assertThat(storage.fingerprint()).contains(Bytes.wrap(content(20)));
  }

  @Test
  @DisplayName("all snapshots except the retained ones are deleted, even one that is being read")
  void deletesUnretainedSnapshots() throws IOException {
    var first = write(storage, 8, content(70_000));
    var second = write(storage, 9, content(11));
    var third = write(storage, 10, content(12));
    assertThat(SnapshotFiles.committed(directory)).containsExactly(third, second, first);

    try (var reading = storage.read(first.id())) {
      storage.retain(List.of(third.id()));
      assertThat(reading.read(0, 70_000).size())
          .as("bytes read from the deleted snapshot")
          .isEqualTo(70_000);
    }
    assertThat(names(directory)).containsExactly(SnapshotFileNames.committed(third.id()));
  }

  @Test
  @DisplayName(
      "after a crash, a partly written snapshot is deleted, and a partly received one is resumed")
  void resumesReceivingAfterCrash() throws IOException {
    var content = content(150_000);
    var meta = meta(9, content);
    var writing = storage.write(new LogPosition(Term.of(3), LogIndex.of(8)), Bytes.EMPTY);
    writing.write(content, 0, content.length);
    var receiving = storage.receive(meta);
    receive(receiving, content, 140_000);
    storage.close(); // The process ends without closing the two snapshots.
    storage =
        FileSnapshotStorage.open(
            files, directory, SnapshotFiles.SYNC_BYTES, WriteThrottle.Pause.NONE);
    assertThat(names(directory)).containsExactly(SnapshotFileNames.receiving(meta.id()));

    try (var resumed = storage.receive(meta)) {
      assertThat(resumed.nextOffset())
          .as("the end of the last complete block")
          .isEqualTo(2 * SnapshotFileFormat.BLOCK_BYTES);
      receive(resumed, content, content.length);
      assertThat(resumed.commit()).isEqualTo(meta);
    }
    assertThat(read(storage, meta.id())).isEqualTo(content);
    assertThat(names(directory)).containsExactly(SnapshotFileNames.committed(meta.id()));
  }

  @Test
  @DisplayName("a partly received snapshot is deleted when another snapshot is received")
  void receivingDeletesPartialSnapshot() throws IOException {
    var first = meta(9, content(100));
    storage.receive(first).close();
    var second = meta(10, content(100));
    storage.receive(second).close();
    assertThat(names(directory)).containsExactly(SnapshotFileNames.receiving(second.id()));
  }

  @Test
  @DisplayName("a partly received snapshot is deleted when a retained snapshot is at least as new")
  void retainingDeletesPartialSnapshot() throws IOException {
    var partial = meta(10, content(100));
    storage.receive(partial).close();
    assertThat(names(directory)).containsExactly(SnapshotFileNames.receiving(partial.id()));

    var own = write(storage, 10, content(50));
    storage.retain(List.of(own.id()));
    assertThat(names(directory)).containsExactly(SnapshotFileNames.committed(own.id()));
  }

  @Test
  @DisplayName(
      "a partly received snapshot with the same checksum and another configuration is not"
          + " resumed")
  void doesNotResumeWithOtherConfiguration() {
    var content = content(100_000);
    var meta = meta(9, content);
    try (var receiving = storage.receive(meta)) {
      receive(receiving, content, 100_000);
    }
    try (var receiving =
        storage.receive(
            new SnapshotMeta(meta.position(), Bytes.EMPTY, meta.length(), meta.checksum()))) {
      assertThat(receiving.nextOffset()).isZero();
    }
  }

  @Test
  @DisplayName(
      "a received snapshot is committed only if it is complete and has the announced checksum")
  void verifiesReceivedSnapshot() throws IOException {
    var content = content(100);
    try (var tooShort = storage.receive(meta(9, content))) {
      receive(tooShort, content, 99);
      assertThatThrownBy(tooShort::commit)
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining("has only 99 of 100 bytes");
    }
    try (var wrongContent = storage.receive(meta(9, content))) {
      receive(wrongContent, new byte[100], 100);
      assertThatThrownBy(wrongContent::commit)
          .isInstanceOf(SnapshotException.class)
          .hasMessageContaining("can be sent again");
    }

    assertThat(names(directory)).isEmpty();
  }

  @Test
  @DisplayName("a chunk must start at the next offset and end within the snapshot")
  void rejectsMisplacedChunk() {
    try (var receiving = storage.receive(meta(9, content(100)))) {
      assertThatThrownBy(() -> receiving.append(1, Bytes.wrap(new byte[1])))
          .isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> receiving.append(0, Bytes.wrap(new byte[101])))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @ParameterizedTest(name = "{0}")
  @DisplayName(
      "a write error is reported, the partial file is deleted, and the old snapshot is kept")
  @ValueSource(strings = {"write", "sync", "close", "rename"})
  void writeErrorKeepsOldSnapshot(String kind) throws IOException {
    var old = write(storage, 7, content(10));
    files.steps().clear();
    files.fail(kind);
    assertThatThrownBy(() -> write(storage, 9, content(150_000)))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining(
            SnapshotFileNames.writing(new LogPosition(Term.of(3), LogIndex.of(9))))
        .hasMessageContaining("No space left on device")
        .hasMessageContaining("bytes are free")
        .hasMessageContaining("Free up space");
    assertThat(files.steps().subList(files.steps().indexOf(kind) + 1, files.steps().size()))
        .as("after a failure, the file is only closed and deleted")
        .isSubsetOf("close", "delete");
    assertThat(names(directory)).containsExactly(SnapshotFileNames.committed(old.id()));

    files.stopFailing();
    var later = write(storage, 9, content(150_000));
    assertThat(SnapshotFiles.committed(directory)).startsWith(later);
  }

  @Test
  @DisplayName(
      "a write error while receiving deletes the file, because a failed sync may have lost content")
  void writeErrorDeletesReceivedFile() throws IOException {
    var content = content(150_000);
    var receiving = storage.receive(meta(9, content));
    files.fail("sync");
    assertThatThrownBy(() -> receive(receiving, content, content.length))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining("can't be written");
    assertThat(names(directory)).isEmpty();
    assertThatThrownBy(receiving::commit).isInstanceOf(RuntimeException.class);

    files.stopFailing();
    try (var again = storage.receive(meta(9, content))) {
      assertThat(again.nextOffset()).isZero();
    }
  }

  @Test
  @DisplayName(
      "a received snapshot is complete on disk even if a sync and the deletion of the file have"
          + " failed before")
  void resumedAfterFailedSync() throws IOException {
    var content = content(150_000);
    var meta = meta(9, content);
    var failing = storage.receive(meta);
    files.fail("sync", "delete");
    assertThatThrownBy(() -> receive(failing, content, content.length))
        .isInstanceOf(SnapshotException.class);

    files.stopFailing();
    try (var resumed = storage.receive(meta)) {
      assertThat(resumed.nextOffset()).isPositive();
      receive(resumed, content, content.length);
      resumed.commit();
    }
    files.losePower(directory, true);
    assertThat(read(storage, meta.id())).isEqualTo(content);
  }

  @Test
  @DisplayName("two stores can't share a directory")
  void locksDirectory() {
    assertThatThrownBy(() -> SnapshotFiles.open(directory))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining("in use");
  }

  @Test
  @DisplayName("a directory that can't be created is reported")
  void reportsUncreatableDirectory() throws IOException {
    var file = Files.createFile(parent.resolve("file"));
    assertThatThrownBy(() -> SnapshotFiles.open(file.resolve("below")))
        .isInstanceOf(SnapshotException.class)
        .hasMessageContaining("below");
  }
}
