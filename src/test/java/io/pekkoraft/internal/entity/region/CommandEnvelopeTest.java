package io.pekkoraft.internal.entity.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.internal.common.util.Bytes;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CommandEnvelopeTest {
  @Test
  @DisplayName("an envelope matches its golden file, and is read back")
  void goldenFile() {
    var node = new Address("pekko", "app", "10.0.0.1", 7400);
    var envelope =
        new CommandEnvelope(
            new CommandStream(3, -7, true),
            "A|1",
            Optional.of(new CommandEnvelope.Asker(node, "r1")),
            Bytes.wrap(new byte[] {1, 2}));

    var bytes = GoldenFile.matching("service/raft-region/2", envelope.toBytes());

    assertThat(CommandEnvelope.read(bytes, node)).isEqualTo(envelope);
  }
}
