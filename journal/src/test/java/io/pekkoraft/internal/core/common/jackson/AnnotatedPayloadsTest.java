package io.pekkoraft.internal.core.common.jackson;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Sends values of generated types along the paths on which the journal stores them. */
@FullTier
class AnnotatedPayloadsTest extends WithAnnotatedValues {
  @Test
  @DisplayName("an event, a snapshot or a durable state is recovered as it was, or is refused")
  void valuesOfEntities() throws Exception {
    var codec = new PayloadCodec(Adapter.toTyped(system));
    check(value -> {
      var payload = codec.encodeAsync(value).join();
      return () -> codec.decode(payload);
    });
  }

  @Test
  @DisplayName("a row is read as it was put, or is refused")
  void rows() throws Exception {
    var codec = new PayloadCodec(Adapter.toTyped(system));
    check(value -> {
      var copy = new AtomicReference<>();
      var payload = MissingTypeIds.readAsDefault(() -> codec.encodeAsync(value, copy::set)).join();
      if (codec.differenceOfRow(value, copy.get()).isPresent()) {
        throw new IllegalArgumentException();
      }
      return () -> MissingTypeIds.readAsDefault(() -> codec.decode(payload));
    });
  }
}
