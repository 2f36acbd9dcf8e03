package io.pekkoraft.internal.core.raft.rules.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
      "02" // format version
          + "9f0507" // group 5, index 7
          + "9f8261626163" // voters: b, c
          + "8261616162" // outgoing voters: a, b
          + "826161626464" // learners: a, dd
          + "bf61612162646419012cff" // incarnations: a is -2, dd is 300
          + "ffff";

  @Test
  @DisplayName("the binary format is unchanged")
  void golden() {
    var versioned = new VersionedConfiguration(LogIndex.of(7), JOINT);
    var encoded = ConfigurationFormat.encode(GroupId.of(5), versioned);

    assertThat(HexFormat.of().formatHex(bytes(encoded))).isEqualTo(GOLDEN);
    assertThat(ConfigurationFormat.decode(GroupId.of(5), encoded)).isEqualTo(versioned);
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
        .hasMessageContaining("truncated or damaged");
  }

  @Test
  @DisplayName("a configuration with an unknown format version is rejected")
  void rejectsUnknownFormatVersion() {
    var whole = bytes(ConfigurationFormat.encode(JOINT));
    whole[0] = 1; // The first byte is the format version.

    assertThatThrownBy(() -> ConfigurationFormat.decode(Bytes.wrap(whole)))
        .hasMessageContaining("format version 1, but this peer supports only 2");
  }

  @ParameterizedTest
  @DisplayName("valid CBOR that is not a configuration is rejected with the reason")
  @CsvSource({
    "02f6, is empty",
    "02838161618080, incarnations",
    "028481f68080a0, null",
    "028482616161618080a0, contains peer a twice",
    "02848161618080a2616101616102, Duplicate",
    "02848161618080a16161f6, null",
    "02848161618080a001, Trailing"
  })
  void rejectsOtherContent(String hex, String reason) {
    assertThatThrownBy(() -> ConfigurationFormat.decode(Bytes.wrap(HexFormat.of().parseHex(hex))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("The configuration ")
        .hasMessageContaining(reason);
  }

  private static byte[] bytes(Bytes encoded) {
    var bytes = new byte[encoded.size()];
    encoded.buffer().get(bytes);
    return bytes;
  }
}
