package io.pekkoraft.internal.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CompressedPageTest {
  private static final Mutations PUTS =
      Mutations.builder().put(new byte[] {1}, "payload".repeat(30).getBytes(UTF_8)).build();

  private final byte[] sound = CompressedPage.of(PUTS).bytes().toArray();

  /** Empty if the page is refused. */
  private static Optional<Mutations> read(byte[] page) {
    try {
      return Optional.of(new CompressedPage(Bytes.wrap(page)).decompress());
    } catch (IllegalArgumentException refused) {
      return Optional.empty();
    }
  }

  @Test
  @DisplayName("a page is smaller than its keys and values, and is read back")
  void compressed() {
    assertThat(sound.length).isLessThan(PUTS.size() / 2);
    assertThat(read(sound)).contains(PUTS);
  }

  @Test
  @DisplayName("no flipped bit gives other keys or values")
  void flippedBit() {
    for (var bit = 0; bit < 8 * sound.length; bit++) {
      var page = sound.clone();
      page[bit / 8] ^= (byte) (1 << (bit % 8));

      // LZ4 ignores a few bits, and can encode the same data in several ways.
      assertThat(read(page).orElse(PUTS)).as("bit %d", bit).isEqualTo(PUTS);
    }
  }

  @Test
  @DisplayName("a page that is cut short is refused")
  void cutShort() {
    for (var length = 0; length < sound.length; length++) {
      assertThat(read(Arrays.copyOf(sound, length))).as("%d bytes", length).isEmpty();
    }
  }
}
