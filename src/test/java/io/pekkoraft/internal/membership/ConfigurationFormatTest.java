package io.pekkoraft.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Bytes;
import io.pekkoraft.Configuration;
import io.pekkoraft.Incarnation;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.VersionedConfiguration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ConfigurationFormatTest {
  private static final Configuration JOINT =
      Configuration.of(PeerId.setOf("b", "c"))
          .withOutgoing(PeerId.setOf("a", "b"))
          .withLearners(PeerId.setOf("a", "dd"))
          .withIncarnations(
              Map.of(PeerId.of("a"), Incarnation.of(-2), PeerId.of("dd"), Incarnation.of(300)));

  /**
   * The encoding of {@link #JOINT} at index 7. Existing journals contain this format, so it must
   * not change.
   */
  private static final String GOLDEN =
      "0000000000000007" // index
          + "01" // format version
          + "0201620163" // voters: b, c
          + "0201610162" // outgoing voters: a, b
          + "020161026464" // learners: a, dd
          + "02" // number of incarnations
          + "0161fffffffffffffffe" // a: -2
          + "026464000000000000012c"; // dd: 300

  @Test
  @DisplayName("the binary format is unchanged")
  void golden() {
    var versioned = new VersionedConfiguration(LogIndex.of(7), JOINT);
    var encoded = ConfigurationFormat.encode(versioned);

    assertThat(HexFormat.of().formatHex(bytes(encoded))).isEqualTo(GOLDEN);
    assertThat(ConfigurationFormat.decodeVersioned(encoded)).isEqualTo(versioned);
  }

  @Test
  @DisplayName("joint, non-joint and empty configurations survive encoding and decoding")
  void roundTrip() {
    for (var configuration : new Configuration[] {JOINT, JOINT.leaveJoint(), Configuration.NONE}) {
      assertThat(ConfigurationFormat.decode(ConfigurationFormat.encode(configuration)))
          .isEqualTo(configuration);
    }
  }

  @Test
  @DisplayName("a truncated configuration is rejected")
  void rejectsTruncatedData() {
    var whole = bytes(ConfigurationFormat.encode(JOINT));
    for (var size = 0; size < whole.length; size++) {
      var truncated = Bytes.wrap(Arrays.copyOf(whole, size));
      assertThatThrownBy(() -> ConfigurationFormat.decode(truncated))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  @DisplayName("a configuration with trailing bytes is rejected")
  void rejectsTrailingBytes() {
    var whole = bytes(ConfigurationFormat.encode(JOINT));

    assertThatThrownBy(
            () -> ConfigurationFormat.decode(Bytes.wrap(Arrays.copyOf(whole, whole.length + 1))))
        .hasMessageContaining("unexpected bytes");
  }

  @Test
  @DisplayName("a configuration with an unknown format version is rejected")
  void rejectsUnknownFormatVersion() {
    var whole = bytes(ConfigurationFormat.encode(JOINT));
    whole[0] = 2; // The first byte is the format version.

    assertThatThrownBy(() -> ConfigurationFormat.decode(Bytes.wrap(whole)))
        .hasMessageContaining("format version 2, but this peer supports only 1");
  }

  private static byte[] bytes(Bytes encoded) {
    var bytes = new byte[encoded.size()];
    encoded.buffer().get(bytes);
    return bytes;
  }
}
