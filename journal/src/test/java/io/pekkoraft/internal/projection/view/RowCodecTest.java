package io.pekkoraft.internal.projection.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.projection.ViewTable;
import java.time.Instant;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RowCodecTest {
  private static final String MINUTES = "yyyy-MM-dd HH:mm";

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseMap(
              Map.of(
                  "pekko.actor.serialization-bindings.\"" + OwnVisit.class.getName() + "\"",
                  "jackson-cbor")));

  record Visit(@JsonFormat(pattern = MINUTES, timezone = "UTC") Instant time)
      implements CborSerializable {}

  record OwnVisit(@JsonFormat(pattern = MINUTES, timezone = "UTC") Instant time) {}

  @Test
  @DisplayName("a row whose format rounds a time is refused, unless the application has bound it")
  void roundedTime() {
    var second = Instant.ofEpochSecond(1);

    assertThatThrownBy(() -> storeAndRead(new Visit(second)))
        .hasMessageContainingAll("Visit.time changes", "extend the pattern");
    assertThat(storeAndRead(new Visit(Instant.EPOCH))).isEqualTo(new Visit(Instant.EPOCH));
    assertThat(storeAndRead(new OwnVisit(second))).isEqualTo(new OwnVisit(Instant.EPOCH));
  }

  @JsonTypeInfo(
      use = JsonTypeInfo.Id.NAME,
      include = JsonTypeInfo.As.EXISTING_PROPERTY,
      property = "type",
      defaultImpl = Credit.class)
  sealed interface Entry {}

  record Credit(long cents) implements Entry {}

  record Fee(long cents, String reason) implements Entry {
    public String getType() {
      return reason.substring(0, reason.indexOf(':')); // Throws without a colon.
    }
  }

  record Booking(Entry entry) implements CborSerializable {}

  @Test
  @DisplayName("a row is refused if its readers would take it for the default subtype")
  void unwrittenTypeId() {
    assertThatThrownBy(() -> storeAndRead(new Booking(new Fee(5, "late"))))
        .hasMessageContaining("Booking.entry changes from Fee to Credit");
  }

  private static Object storeAndRead(Object row) {
    var codec =
        new RowCodec<>(
            new MemoryView.Values(new PayloadCodec(KIT.system())),
            "view",
            ViewTable.of("rows", Object.class),
            IndexFailures.strict());
    var key = codec.storedKey("a");
    return codec.decode(key, codec.encode(key, row, 1 << 16).value().orElseThrow());
  }
}
