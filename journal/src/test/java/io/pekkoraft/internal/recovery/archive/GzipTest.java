package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GzipTest {
  private static final int BYTES = 1 << 20;

  @Test
  @DisplayName("content that is almost all random is framed without compression")
  void incompressible() throws IOException {
    assertThat(compressedSize(BYTES / 100)).isBetween(BYTES, BYTES + BYTES / 500);
  }

  @Test
  @DisplayName("content that only begins with random bytes is compressed")
  void mixed() throws IOException {
    assertThat(compressedSize(BYTES / 4)).isLessThan(BYTES * 4 / 5);
  }

  /** Of random bytes that end with zeros. Requires that gzip reads them back. */
  private static int compressedSize(int zeros) throws IOException {
    var content = new byte[BYTES];
    new Random(1).nextBytes(content);
    Arrays.fill(content, BYTES - zeros, BYTES, (byte) 0);
    var compressed = Gzip.compress(content);
    try (var in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
      assertThat(in.readAllBytes()).isEqualTo(content);
    }
    return compressed.length;
  }
}
