package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SnapshotFormatTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final SnapshotFormat<Long> format =
      new SumMachine().snapshotFormat(SerializationExtension.get(kit.system()));

  @Test
  @DisplayName("a state that was written is read back unchanged")
  void roundTrip() throws IOException {
    var out = new ByteArrayOutputStream();
    format.write(42L, out);
    assertThat(format.read(new ByteArrayInputStream(out.toByteArray()))).isEqualTo(42);
  }

  @Test
  @DisplayName("invalid bytes cause an IOException")
  void malformed() {
    // An unregistered serializer id (4 bytes), the length of the manifest (2 bytes), the manifest.
    var unknownSerializer = new byte[] {0, 9, 9, 9, 0, 1, 'm'};
    assertThatThrownBy(() -> format.read(new ByteArrayInputStream(unknownSerializer)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("can't be read");

    var truncatedSerializerId = new byte[3];
    assertThatThrownBy(() -> format.read(new ByteArrayInputStream(truncatedSerializerId)))
        .isInstanceOf(IOException.class);
  }
}
