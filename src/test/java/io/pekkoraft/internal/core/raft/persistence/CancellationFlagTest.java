package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CancellationFlagTest {
  private final CancellationFlag flag = new CancellationFlag();

  @Test
  @DisplayName("after a cancellation, writing a single byte fails")
  void cancelFailsWrite() throws IOException {
    var written = new ByteArrayOutputStream();
    var out = flag.wrap(written);
    out.write(1);
    flag.cancel();
    assertThatThrownBy(() -> out.write(2)).isInstanceOf(IOException.class);
    assertThat(written.toByteArray()).containsExactly(1);
  }

  @Test
  @DisplayName("after a cancellation, reading a single byte fails")
  void cancelFailsRead() throws IOException {
    var in = flag.wrap(new ByteArrayInputStream(new byte[] {1, 2}));
    assertThat(in.read()).isEqualTo(1);
    flag.cancel();
    assertThatThrownBy(in::read).isInstanceOf(IOException.class);
  }
}
