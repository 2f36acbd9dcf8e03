package io.pekkoraft.internal.store.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a replica is copied from one node to another with real RocksDB files. {@link CopyTest}
 * covers the other cases on simulated disks.
 */
@FullTier
class RocksCopyTest {
  private static final int TABLE_BYTES = 1200 << 10;

  @TempDir Path directory;
  private CopyRig rig;

  @BeforeEach
  void fill() {
    rig = new CopyRig(directory, node -> new LocalFiles(32 << 20));
    rig.fill(3, TABLE_BYTES);
  }

  @AfterEach
  void close() {
    rig.close();
  }

  private static void restart(CopyRig.Node node) {
    node.store.close();
    node.start();
  }

  @Test
  @DisplayName("a copy is exact after writes, an election, and restarts of both sides")
  void resumes() {
    rig.network.flipNextPiece();
    rig.copyHalf();
    rig.commit(rig.put(1, 10));
    rig.leader = rig.second;
    restart(rig.first);
    restart(rig.receiver);
    rig.commit(rig.put(2, 10));
    rig.stepUntil(() -> rig.receiver.lastBatch() > 0);
    restart(rig.receiver);
    rig.commit(rig.put(3, 10));
    rig.finish();
    assertThat(rig.network.checkpoints()).isOne();
    assertThat(rig.network.fileBytes()).isLessThan(6 * TABLE_BYTES);
  }

  @Test
  @DisplayName("a flipped bit in a table, which RocksDB would open, stops its source")
  void flipInSource() throws IOException {
    var replica = rig.first.replica();
    var table = replica.files().tables().get(1).name();
    var file = rig.first.directory.resolve("g.first/" + replica.databaseNumber()).resolve(table);
    var content = Files.readAllBytes(file);
    content[content.length / 2] ^= 1;
    Files.write(file, content);

    rig.stepUntil(() -> replica.position().isEmpty());
    assertThat(rig.receiver.lastBatch()).isZero();
    rig.leader = rig.second;
    rig.finish();
    assertThat(rig.first.store.quarantine().entries()).hasSize(1);
  }
}
