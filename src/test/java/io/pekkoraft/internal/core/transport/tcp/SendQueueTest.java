package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.pekkoraft.internal.core.transport.NodeMessage;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SendQueueTest {
  private static final int MIB = 1 << 20;
  private static final MessageStream A = new MessageStream(MessageStream.Kind.LOG, "a");
  private static final MessageStream B = new MessageStream(MessageStream.Kind.LOG, "b");

  private final SendQueue queue = new SendQueue();
  private final FrameAssembler fragments = new FrameAssembler(2 * MIB);

  /** The types of the frames that have arrived completely. */
  private final List<Integer> arrived = new ArrayList<>();

  private boolean isLinkFast;

  @AfterEach
  void close() {
    queue.close();
    fragments.close();
  }

  private void add(MessageStream stream, int type, int bytes) {
    var content = new byte[bytes];
    new Random(type).nextBytes(content);
    queue.add(stream, bytes == 0, FrameFormat.write(type, content));
  }

  @Test
  @DisplayName("the reply to a write does not wait in the stream of bulk data")
  void bulkLane() {
    var id = new NodeMessage.RequestId(1, 1);
    var bulk = new NodeMessage.Reply("n1", id, new byte[] {NodeMessage.Reply.BULK});
    var other = new NodeMessage.Reply("n1", id, new byte[] {1});
    assertThat(MessageStream.of(bulk, 1)).isNotEqualTo(MessageStream.of(other, 1));
  }

  private void transmit(int maxFrames) throws ProtocolException {
    for (var i = 0; i < maxFrames; i++) {
      var frame = queue.poll(isLinkFast);
      if (frame != null) {
        receive(frame.skipBytes(FrameFormat.LENGTH_BYTES));
      }
    }
  }

  private void receive(ByteBuf frame) throws ProtocolException {
    FrameFormat.requireIntact(frame);
    int type = frame.readUnsignedByte();
    if (type == FrameAssembler.TYPE) {
      var whole = fragments.add(frame);
      if (whole != null) {
        receive(whole);
      }
    } else {
      arrived.add(type);
    }
    frame.release();
  }

  @Test
  @DisplayName("pings, heartbeats of other groups and requests pass a large frame that has begun")
  void smallFramesPass() throws Exception {
    add(A, 1, MIB);
    transmit(1);
    add(MessageStream.REQUESTS, 2, 100);
    add(MessageStream.CONTROL, 3, 0);
    add(B, 4, 0);

    transmit(3);

    assertThat(arrived).containsExactly(3, 4, 2);
  }

  @Test
  @DisplayName("a fast link carries a batch in one frame, but still splits a larger frame")
  void fastLink() throws Exception {
    isLinkFast = true;
    add(A, 1, 128 << 10);
    add(A, 2, SendQueue.MAX_WHOLE_BYTES);

    transmit(1);
    assertThat(arrived).containsExactly(1);
    transmit(1);
    assertThat(arrived).containsExactly(1);
    transmit(5);
    assertThat(arrived).containsExactly(1, 2);
  }

  @Test
  @DisplayName("small frames get half of a fast link, although large frames are not split")
  void fastLinkIsShared() throws Exception {
    isLinkFast = true;
    add(A, 1, 128 << 10);
    add(A, 2, 128 << 10);
    transmit(1);
    for (var i = 0; i < 9; i++) {
      add(B, 3, 16 << 10);
    }

    transmit(10);

    assertThat(arrived).containsExactly(1, 3, 3, 3, 3, 3, 3, 3, 3, 2, 3);
  }

  @Test
  @DisplayName("a frame that has begun in fragments is completed in fragments on a fast link")
  void linkBecomesFast() throws Exception {
    add(A, 1, 100 << 10);
    transmit(1);

    isLinkFast = true;
    transmit(3);

    assertThat(arrived).containsExactly(1);
  }

  @Test
  @DisplayName("streams take turns, and the frames of each arrive intact and in order")
  void keepsOrderOfLane() throws Exception {
    add(A, 1, MIB);
    add(A, 2, 0);
    add(A, 3, MIB);
    add(B, 4, MIB);

    transmit(200);

    assertThat(arrived).containsExactly(1, 2, 4, 3);
  }

  @Test
  @DisplayName("small frames do not starve a large one")
  void largeFrameProceeds() throws Exception {
    add(A, 1, 2 * FrameAssembler.MAX_BYTES);
    for (var i = 0; i < 100; i++) {
      add(MessageStream.REQUESTS, 2, FrameAssembler.MAX_BYTES / 2);
    }

    transmit(9);

    assertThat(arrived).contains(1);
  }

  @Test
  @DisplayName("a group that fills the queue blocks only its own entries, until it has drained")
  void fullQueue() throws Exception {
    while (queue.admit(A, false)) {
      add(A, 1, MIB);
    }
    assertThat(queue.admit(MessageStream.REQUESTS, false)).isTrue();
    assertThat(queue.admit(A, true)).isTrue();

    transmit(100);
    assertThat(queue.admit(A, false)).as("entries after a gap").isFalse();
    transmit(200);
    assertThat(queue.admit(A, false)).isTrue();
    assertThat(arrived).hasSize(SendQueue.SOFT_LIMIT_BYTES / MIB);
  }

  @Test
  @DisplayName("the maximum frame size also holds for a frame in fragments")
  void limitsReassembly() {
    assertThatThrownBy(() -> fragments.add(Unpooled.copyInt(3 * MIB)))
        .hasMessageContaining("max-frame-size");
  }
}
