package io.pekkoraft.javadsl;

import static io.pekkoraft.javadsl.ChangedValueTest.CHANGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonValue;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.javadsl.ChangedValueTest.Book;
import io.pekkoraft.javadsl.ChangedValueTest.Credit;
import io.pekkoraft.javadsl.ChangedValueTest.Debit;
import io.pekkoraft.javadsl.ChangedValueTest.Discounted;
import io.pekkoraft.javadsl.ChangedValueTest.Line;
import io.pekkoraft.javadsl.ChangedValueTest.Order;
import io.pekkoraft.javadsl.ChangedValueTest.Remind;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests what the journal does with a value that serialization would change. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChangedEventTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseMap(
                  Map.of(
                      "pekko.actor.serialization-bindings.\"" + OwnOrder.class.getName() + "\"",
                      "jackson-cbor"))
              .withFallback(ConfigFactory.load("long-timeouts.conf")));

  @Test
  @DisplayName("a default subtype without a getter for its id is told from a subtype that has one")
  void defaultSubtype() {
    var events = new PayloadCodec(kit.system());
    for (var book : List.of(new Book(new Credit(5)), new Book(new Debit(5)))) {
      assertThat(events.decode(events.encodeAsync(book).join())).isEqualTo(book);
    }
  }

  record Note(String text) implements CborSerializable {
    Note {
      text = text.replace("&", "&amp;");
    }
  }

  @Test
  @DisplayName("a rare value that changes is refused after many values of its class have survived")
  void rareValue() {
    var codec = new PayloadCodec(kit.system());
    for (var i = 0; i < 100; i++) {
      codec.encodeAsync(new Note("plain")).join();
      codec.encodeAsync(new Basket(List.of("tea"))).join();
    }

    assertRefused(new Note("&"), "Note.text changes");
    assertRefused(new Basket(new Tagged()), "Basket.items changes from Tagged to ArrayList");
  }

  record Price(long cents) implements CborSerializable {
    Price {
      cents *= 100;
    }
  }

  record Name(String name) implements CborSerializable {
    public String getName() {
      return name.strip();
    }
  }

  static final class Tagged extends ArrayList<String> {
    String tag;
  }

  record Basket(List<String> items) implements CborSerializable {}

  record Index(Map<String, Long> counts) implements CborSerializable {}

  @Test
  @DisplayName("the journal refuses a value that a class, a constructor or a getter changes")
  void event() {
    var tagged = new Tagged();
    tagged.tag = "gift";

    assertRefused(new Order(new Discounted()), CHANGE);
    assertRefused(new Price(1), "Price.cents changes");
    assertRefused(new Name(" ann "), "Name.name changes");
    assertRefused(new Basket(tagged), "Basket.items changes from Tagged to ArrayList");
    assertRefused(new Index(new TreeMap<>(String.CASE_INSENSITIVE_ORDER)), "loses its comparator");
    assertRefused(new Remind(ZonedDateTime.parse("2030-01-01T10:00:01Z")), "extend the pattern");
  }

  @SuppressWarnings("ArrayRecordComponent") // The array makes equals() useless, on purpose.
  record Hash(@JsonValue byte[] bytes) {}

  record Signed(Set<Hash> hashes, Set<TimeUnit> units) implements CborSerializable {}

  record OwnOrder(Line line) {}

  record Opened(@JsonFormat(pattern = "yyyy-MM-dd HH:mm", timezone = "UTC") ZonedDateTime at)
      implements CborSerializable {}

  @Test
  @DisplayName("a format that converts to UTC keeps that offset, and accepts the zone of that name")
  void formatInUtc() {
    var codec = new PayloadCodec(kit.system());
    var opened = new Opened(ZonedDateTime.parse("2030-01-01T10:00Z"));

    assertThat(codec.decode(codec.encodeAsync(opened).join())).isEqualTo(opened);
    assertThat(codec.encodeAsync(new Opened(ZonedDateTime.parse("2030-01-01T10:00Z[UTC]"))))
        .isCompleted();
  }

  record Closed(
      @JsonFormat(pattern = "yyyy-MM-dd HH:mm", timezone = "Europe/Berlin") ZonedDateTime at)
      implements CborSerializable {}

  @Test
  @DisplayName("a format that converts to another zone keeps a time in that zone, and one in UTC")
  void formatInOtherZone() {
    var codec = new PayloadCodec(kit.system());
    for (var time : List.of("2030-01-01T10:00+01:00[Europe/Berlin]", "2030-01-01T09:00Z")) {
      var closed = new Closed(ZonedDateTime.parse(time));

      assertThat(codec.decode(codec.encodeAsync(closed).join())).isEqualTo(closed);
    }
  }

  @Test
  @DisplayName("the journal accepts an equivalent copy, and any copy of the application's binding")
  void acceptedEvent() {
    var codec = new PayloadCodec(kit.system());
    var hashes = Set.of(new Hash(new byte[] {1}), new Hash(new byte[] {2}));

    assertThat(codec.encodeAsync(new Signed(hashes, EnumSet.of(TimeUnit.DAYS)))).isCompleted();
    assertThat(codec.encodeAsync(new OwnOrder(new Discounted()))).isCompleted();
  }

  private void assertRefused(Object event, String change) {
    assertThatThrownBy(() -> new PayloadCodec(kit.system()).encodeAsync(event).join())
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining(change);
  }
}
