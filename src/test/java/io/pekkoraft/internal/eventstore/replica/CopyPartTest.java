package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CopyPartTest {
  private static final Bytes KEY = Bytes.wrap(new byte[] {1, 2});

  private static CopyPart partWith(Mutations changes) {
    var source = new StoredReplica(2, GroupId.of(-3), new Fence(4, 5, -6, List.of(1L)), true);
    var step = new CopyPart.Step(changes, new CopyPart.Position(new BatchPosition(-3, 5, -6), KEY));
    return new CopyPart(
        KEY,
        4,
        source,
        7,
        CopyPart.Position.START,
        List.of(step),
        List.of(new CompressedPage(KEY)),
        true);
  }

  @Test
  @DisplayName("a part matches its golden file, and is read back")
  void goldenFile() {
    var changes = Mutations.builder().put(KEY.array(), new byte[] {3}).build();

    GoldenFile.assertRecord("store/copy-part/2", partWith(changes));
  }

  @Test
  @DisplayName("a part with malformed mutations is refused")
  void malformed() {
    var bytes = Bytes.wrap(RaftCbor.write(partWith(new Mutations(KEY))));

    assertThatThrownBy(() -> RaftCbor.read(bytes, CopyPart.class))
        .hasMessageContaining("invalid length");
  }
}
