package io.pekkoraft.internal.core.raft.snapshotfile;

import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.content;
import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.meta;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.names;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.read;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.receive;
import static io.pekkoraft.internal.core.raft.snapshotfile.SnapshotFiles.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@FullTier
class CrashTest {
  private static final byte[] OLD_CONTENT = content(300);
  private static final byte[] NEW_CONTENT = content(150_000);
  private static final SnapshotMeta OLD_META = meta(7, OLD_CONTENT);
  private static final SnapshotMeta NEW_META = meta(9, NEW_CONTENT);

  private enum Crash {
    PROCESS_KILLED,
    POWER_LOST_KEEPING_UNSYNCED_DIRECTORY_ENTRIES,
    POWER_LOST_DROPPING_UNSYNCED_DIRECTORY_ENTRIES
  }

  private interface Operation {
    void run(SnapshotStorage storage);
  }

  @TempDir Path temporary;

  /** The new snapshot; null until its commit has returned. */
  private SnapshotMeta acknowledged;

  @ParameterizedTest
  @DisplayName("a crash at any step of writing leaves the old snapshot or the new one")
  @EnumSource
  void whileWriting(Crash crash) throws IOException {
    crashAtEachStep(
        crash,
        storage -> {
          acknowledged = write(storage, 9, NEW_CONTENT);
          storage.retain(List.of(acknowledged.id()));
        });
  }

  @ParameterizedTest
  @DisplayName(
      "a crash at any step of receiving leaves the old snapshot or the new one, and the transfer"
          + " can be completed")
  @EnumSource
  void whileReceiving(Crash crash) throws IOException {
    crashAtEachStep(
        crash,
        storage -> {
          try (var receiving = storage.receive(NEW_META)) {
            receive(receiving, NEW_CONTENT, NEW_CONTENT.length);
            acknowledged = receiving.commit();
          }
          storage.retain(List.of(acknowledged.id()));
        });
  }

  private void crashAtEachStep(Crash crash, Operation operation) throws IOException {
    var killed = true;
    for (var step = 0; killed; step++) {
      var directory = temporary.resolve(Integer.toString(step));
      killed = crashAt(step, directory, crash, operation);
      assertThat(step).as("steps without completing the operation").isLessThan(100);
    }
  }

  /** Returns false if the operation has completed before it reached the given step. */
  private boolean crashAt(int step, Path directory, Crash crash, Operation operation)
      throws IOException {
    var files = new FaultyFiles();
    acknowledged = null;
    var killed = false;
    try (var storage =
        FileSnapshotStorage.open(files, directory, 64 * 1024, WriteThrottle.Pause.NONE)) {
      write(storage, 7, OLD_CONTENT);
      files.killAfter(step);
      operation.run(storage);
    } catch (FaultyFiles.Killed expected) {
      killed = true;
    }
    if (crash != Crash.PROCESS_KILLED) {
      files.losePower(directory, crash == Crash.POWER_LOST_DROPPING_UNSYNCED_DIRECTORY_ENTRIES);
    }
    assertRecovers(directory, "killed at step " + step);
    return killed;
  }

  private void assertRecovers(Path directory, String when) throws IOException {
    try (var storage = SnapshotFiles.open(directory)) {
      assertThat(names(directory)).as(when).noneMatch(name -> name.endsWith(".part"));
      var committed = SnapshotFiles.committed(directory);
      assertThat(committed).as(when).isSubsetOf(OLD_META, NEW_META).isNotEmpty();
      if (acknowledged != null) {
        assertThat(committed).as(when).contains(NEW_META);
      }
      try (var receiving = storage.receive(NEW_META)) {
        receive(receiving, NEW_CONTENT, NEW_CONTENT.length);
        receiving.commit();
      }
      assertThat(read(storage, NEW_META.id())).as(when).isEqualTo(NEW_CONTENT);
    }
  }
}
