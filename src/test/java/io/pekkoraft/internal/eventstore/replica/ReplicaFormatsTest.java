package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.admin.GroupId;
import java.util.List;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReplicaFormatsTest {
  private static final Fence FENCE = new Fence(2, 300, -7, List.of(100L, 0L));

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
              new ReplicaCommand.Claim(),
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
    var replica = new StoredReplica(5, GroupId.of(9), FENCE, true);
    var bytes = GoldenFile.matching("store/replica/2", replica.encode());
    assertThat(StoredReplica.decode(bytes)).isEqualTo(replica);

    bytes[0]++;
    assertThatThrownBy(() -> StoredReplica.decode(bytes)).hasMessageContaining("unknown version 3");
  }
}
