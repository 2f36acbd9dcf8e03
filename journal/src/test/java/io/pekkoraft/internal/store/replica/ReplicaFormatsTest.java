package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReplicaFormatsTest {
  private static final Fence FENCE = new Fence(2, 300, -7, List.of(100L, 0L));
  private static final StoredReplica RECORD_OF_COPY =
      new StoredReplica(
          GroupId.of(9), FENCE, true, Optional.of(Instant.ofEpochMilli(5)), Optional.empty());

  @Test
  @DisplayName("the commands and the fence match their golden files, and are read back")
  void commands() throws Exception {
    var kit = ActorTestKit.create();
    try {
      var serializer = new ReplicaSerializer((ExtendedActorSystem) kit.system().classicSystem());
      var mutations =
          Mutations.builder().put(new byte[] {1}, new byte[] {2}).delete(new byte[] {3}).build();
      for (var message :
          List.of(
              new ReplicaCommand.BeginEpoch(),
              new ReplicaCommand.Batch(2, 301, mutations),
              new ReplicaCommand.ReadFence(),
              FENCE)) {
        var manifest = serializer.manifest(message);
        var bytes = GoldenFile.matching("store/" + manifest, serializer.toBinary(message));
        assertThat(serializer.fromBinary(bytes, manifest)).isEqualTo(message);
      }
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("the record of a replica matches its golden file, and another version is refused")
  void storedReplica() {
    var replica = RECORD_OF_COPY;
    var bytes = GoldenFile.matching("store/replica/3", replica.encode());
    assertThat(StoredReplica.decode(bytes)).isEqualTo(replica);

    bytes[0]++;
    assertThatThrownBy(() -> StoredReplica.decode(bytes)).hasMessageContaining("unknown version 4");
  }

  @Test
  @DisplayName("a page of retained batches with malformed mutations is refused")
  void malformed() {
    var page = new RetainedBatches.Page(List.of(new Mutations(Bytes.wrap(new byte[] {1, 2}))), 0);
    var bytes = Bytes.wrap(RaftCbor.write(page));

    assertThatThrownBy(() -> RaftCbor.read(bytes, RetainedBatches.Page.class))
        .hasMessageContaining("invalid length");
  }

  @Test
  @DisplayName("the manifest of a checkpoint matches its golden file, and names no foreign file")
  void checkpoint() {
    var files = List.of(new StoredFile("000012.sst", 100, -5), new StoredFile("CURRENT", 16, 7));

    GoldenFile.assertRecord(
        "store/checkpoint/1",
        new Checkpoint("g", PeerId.of("p1"), 17, Checkpoint.Purpose.COPY, RECORD_OF_COPY, files));
    for (var name : List.of("../1.sst", "/CURRENT", "DAMAGED", "")) {
      assertThatThrownBy(() -> new StoredFile(name, 1, 0))
          .hasMessageContaining("database file is invalid");
    }
  }
}
