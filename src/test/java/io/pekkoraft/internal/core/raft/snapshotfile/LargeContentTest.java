package io.pekkoraft.internal.core.raft.snapshotfile;

import static io.pekkoraft.internal.core.raft.rules.snapshot.SampleSnapshots.CONFIGURATION;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class LargeContentTest {
  private static final int MIB = 1024 * 1024;
  private static final int LONG_COUNT = 48 * (MIB / Long.BYTES);
  private static final int CHUNK_BYTES = 128 * 1024;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  @TempDir Path directory;

  @Test
  @DisplayName("a large snapshot is written without holding it in memory, and sent in chunks")
  void streamsLargeSnapshot() throws IOException {
    try (var leader =
            FileSnapshotStorage.open(directory.resolve("p1"), 8 * MIB, WriteThrottle.Pause.NONE);
        var follower =
            FileSnapshotStorage.open(directory.resolve("p2"), 8 * MIB, WriteThrottle.Pause.NONE)) {
      var before = allocatedBytes();
      var meta = write(leader);
      assertThat(meta.length()).isEqualTo((long) LONG_COUNT * Long.BYTES);
      assertThat(SnapshotDirectory.check(directory.resolve("p1"), meta.id())).isEqualTo(meta);
      assertThat(allocatedBytes() - before).as("bytes allocated").isLessThan(meta.length() / 2);

      send(leader, follower, meta);
      verify(follower, meta);
      // The limit is higher now, because each chunk that is read is allocated anew.
      assertThat(allocatedBytes() - before).as("bytes allocated").isLessThan(3 * meta.length());
    }
  }

  private static SnapshotMeta write(SnapshotStorage storage) throws IOException {
    try (var writing = storage.write(new LogPosition(Term.of(1), LogIndex.of(1)), CONFIGURATION)) {
      var out = new DataOutputStream(new SnapshotOutputStream(writing));
      for (var i = 0; i < LONG_COUNT; i++) {
        out.writeLong(i);
      }
      out.flush();
      return writing.commit();
    }
  }

  private static void send(SnapshotStorage from, SnapshotStorage to, SnapshotMeta meta) {
    try (var reading = from.read(meta.id());
        var receiving = to.receive(meta)) {
      while (receiving.nextOffset() < meta.length()) {
        receiving.append(receiving.nextOffset(), reading.read(receiving.nextOffset(), CHUNK_BYTES));
      }
      receiving.commit();
    }
  }

  private static void verify(SnapshotStorage storage, SnapshotMeta meta) throws IOException {
    try (var reading = storage.read(meta.id());
        var in = new DataInputStream(new SnapshotInputStream(reading))) {
      for (var i = 0; i < LONG_COUNT; i++) {
        if (in.readLong() != i) {
          throw new AssertionError("wrong content at byte " + (long) i * Long.BYTES);
        }
      }
      assertThat(in.read()).isEqualTo(-1);
    }
  }

  private static long allocatedBytes() {
    return THREADS.getThreadAllocatedBytes(Thread.currentThread().threadId());
  }
}
