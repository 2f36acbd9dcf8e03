package io.pekkoraft.internal.core.raft.serialization;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PrimitiveResultsTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  "pekko.actor.serialization-bindings.\"java.lang.Integer\" = jackson-json")
              .withFallback(ConfigFactory.load()));

  @Test
  @DisplayName("the bytes are those of the general path, and the application's bindings win")
  void sameBytes() {
    var serialization = SerializationExtension.get(kit.system());
    var codec = new PekkoCommandCodec(serialization);
    var primitives = new PrimitiveResults(serialization);

    for (var value : List.<Object>of(0L, Long.MIN_VALUE, true, false, "", "Grüße")) {
      assertThat(primitives.tryWrite(value)).isEqualTo(codec.encode(value));
      assertThat(primitives.tryRead(codec.encode(value))).isEqualTo(value);
    }
    assertThat(primitives.tryWrite(1)).isNull();
    assertThat(primitives.tryRead(codec.encode(1))).isNull();
  }
}
