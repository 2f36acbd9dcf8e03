package io.pekkoraft.internal.store.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.pekkoraft.internal.core.common.pekko.JacksonSerializers;
import java.util.HexFormat;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PayloadJsonTest {
  @Test
  @DisplayName("a payload in zstd is not taken for CBOR, in which its first byte is the number -9")
  void zstd() {
    var emptyMap = HexFormat.of().parseHex("28b52ffd2001090000a0");

    assertThat(JacksonSerializers.isCompressed(emptyMap)).isTrue();
    assertThat(PayloadJson.uncompressedSize(emptyMap)).isEqualTo(emptyMap.length);
    assertThatIOException()
        .isThrownBy(() -> PayloadJson.uncompressed(emptyMap, 1000))
        .withMessageContaining("zstd");
  }
}
