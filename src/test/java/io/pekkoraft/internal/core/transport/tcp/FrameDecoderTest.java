package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class FrameDecoderTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();

  @BeforeEach
  void connect() {
    channel.freezeTime();
    channel.pipeline().addLast(new FrameDecoder(1 << 20, () -> true));
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  private void sendOneFrameEachSecond(int seconds) {
    for (var i = 0; i < seconds && channel.isOpen(); i++) {
      channel.writeInbound(Unpooled.buffer().writeInt(Long.BYTES).writeLong(0));
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }
  }

  @Test
  @DisplayName("a connection stays open while frames arrive")
  void completeFrames() {
    sendOneFrameEachSecond(100);

    assertThat(channel.isOpen()).isTrue();
    assertThat(channel.inboundMessages()).hasSize(100);
  }

  @Test
  @DisplayName("a connection is closed if a corrupt length swallows the later frames")
  void corruptLength() {
    channel.writeInbound(Unpooled.buffer().writeInt(Long.BYTES | 1 << 19).writeLong(0));

    sendOneFrameEachSecond(29);
    assertThat(channel.isOpen()).isTrue();
    sendOneFrameEachSecond(1);
    assertThat(channel.isOpen()).isFalse();
  }
}
