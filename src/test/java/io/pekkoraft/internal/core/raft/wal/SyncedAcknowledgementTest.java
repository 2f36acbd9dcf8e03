package io.pekkoraft.internal.core.raft.wal;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a group syncs the disk before it acknowledges a command, using Linux's count of disk
 * syncs.
 */
@FullTier
class SyncedAcknowledgementTest {
  private static final Path DISK_STATS = Path.of("/proc/diskstats");

  /** The column with the number of completed syncs of a disk, which Linux calls flushes. */
  private static final int SYNC_COUNT_COLUMN = 18;

  private static final int COMMANDS = 100;

  private static long syncCount() throws IOException {
    return Files.readAllLines(DISK_STATS).stream()
        .map(line -> line.trim().split("\\s+"))
        .filter(fields -> fields.length > SYNC_COUNT_COLUMN)
        .mapToLong(fields -> Long.parseLong(fields[SYNC_COUNT_COLUMN]))
        .sum();
  }

  /**
   * Whether Linux counts the syncs of files in this directory. It counts none for a file system in
   * memory or a disk without a write cache.
   */
  private static boolean areSyncsCounted(Path directory) throws IOException {
    var before = syncCount();
    try (var file =
        FileChannel.open(
            directory.resolve("probe"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.allocate(1));
      file.force(true);
    }
    return syncCount() > before;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @DisplayName("between a command and its acknowledgement, the disk is synced at least once")
  void everyCommandIsSynced(int peers, @TempDir Path directory) throws Exception {
    assumeTrue(
        Files.exists(DISK_STATS) && areSyncsCounted(directory), "Linux does not count these syncs");
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.resolve("data") + ""))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
    try {
      var ids = List.of("p1", "p2", "p3").subList(0, peers).toArray(String[]::new);
      var group = RaftGroup.spawn(kit.system(), "group", PeerId.setOf(ids), SumMachine::new);
      await(group.propose(new Add(1)));
      for (var i = 0; i < COMMANDS; i++) {
        var before = syncCount();
        await(group.propose(new Add(1)));
        assertThat(syncCount()).as("disk syncs after command %s", i + 1).isGreaterThan(before);
      }
    } finally {
      kit.shutdownTestKit();
    }
  }
}
