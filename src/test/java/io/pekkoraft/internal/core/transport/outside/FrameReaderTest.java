package io.pekkoraft.internal.core.transport.outside;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FrameReaderTest {
  @Test
  @DisplayName(
      "any flipped bit is detected by the end of its frame, so no later frame is swallowed")
  void flippedBits() {
    for (var bit = 0; bit < Byte.SIZE * ClientFrames.busy(1, true).remaining(); bit++) {
      var frame = ClientFrames.busy(1, true).array();
      frame[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      var reader =
          new FrameReader(
              () -> 1 << 20,
              new ByteBudget(1 << 24).newShare(),
              (_, _) -> fail("A corrupt frame was delivered."));

      assertThatThrownBy(() -> reader.read(ByteBuffer.wrap(frame)), "bit %d", bit)
          .isInstanceOf(ProtocolException.class);
    }
  }
}
