package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.pekkoraft.GoldenFile;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameVersionsTest {
  private static final PeerId P1 = PeerId.of("p1");

  @Test
  @DisplayName("a hello is accepted only if the two nodes share a format version")
  void hello() throws Exception {
    var hello = new HelloFrame("a", "b", new FormatVersions(2, 99));
    assertThat(HelloFrame.read(GoldenFile.matching("frame/hello/5", hello.toBytes())))
        .isEqualTo(hello);

    for (var other : List.of(new FormatVersions(1, 1), new FormatVersions(98, 99))) {
      assertThatThrownBy(() -> HelloFrame.read(new HelloFrame("a", "b", other).toBytes()))
          .hasMessageContaining("The other node supports format version " + other);
    }
  }

  @Test
  @DisplayName("each type of replication frame matches its golden file, and is read back")
  void replication() throws Exception {
    var previous = new LogPosition(Term.of(2), LogIndex.of(300));
    for (var message :
        List.<PeerMessage>of(
            new AppendEntries(P1, Term.of(3), previous, EntryBatch.EMPTY, LogIndex.of(4), 5, 6),
            new AppendAccepted(P1, Term.of(3), LogIndex.of(300), 5, Incarnation.of(7), 1))) {
      var delivery =
          new PeerDelivery(
              "a", "kv", P1, PeerId.of("p2"), new PeerEnvelope(GroupId.of(9), message));
      var type = ReplicationFrames.type(delivery);
      var frame = Unpooled.buffer();
      ReplicationFrames.write(delivery, frame);

      GoldenFile.matching("frame/" + type, ByteBufUtil.getBytes(frame));
      assertThat(ReplicationFrames.read(type, "a", frame)).isEqualTo(delivery);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4})
  @DisplayName("nodes of the versions 0.1.0, 0.2.0 and 0.3.0 are refused")
  void formerProtocols(int protocol) {
    var hello = GoldenFile.of("frame/hello/" + protocol, new byte[0]);
    assertThatThrownBy(() -> HelloFrame.read(hello))
        .hasMessageContainingAll("pekko-raft/" + protocol, "stop all of them");
  }
}
