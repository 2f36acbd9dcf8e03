package io.pekkoraft.internal.core.raft.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.apache.pekko.serialization.jackson.JacksonMigration;
import org.apache.pekko.serialization.jackson.JacksonSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests that {@link Deserializer} returns the same results and throws the same errors as Pekko
 * Serialization. Each test deserializes at least twice, because the first value with a given
 * manifest is always read by Pekko, and only later values can use the faster cached Jackson reader.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DeserializerTest {
  private static final String SETTINGS =
      """
      pekko.actor.serialization-bindings."%1$s$Bound" = jackson-json
      pekko.serialization.jackson.migrations {
        "%1$s$Price" = "%1$s$ToCents"
        "shop.Cost" = "%1$s$ToCents"
      }
      """
          .formatted(DeserializerTest.class.getName());

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString(SETTINGS));

  private final Serialization serialization = SerializationExtension.get(kit.system());
  private final Serializer json = serialization.findSerializerFor(new Price(1));
  private final Deserializer deserializer = Deserializer.of(serialization);

  interface Bound {}

  record Price(int amount) implements Bound {}

  record Text(String text) implements Bound {}

  record Unbound(int amount) {}

  /** Has the shape of a Scala object. */
  public static final class Singleton$ implements Bound {
    public static final Singleton$ MODULE$ = new Singleton$();
  }

  static final class Request implements Bound {
    public ActorRef<String> replyTo;

    private final transient boolean isCreatedByPekko =
        StackWalker.getInstance()
            .walk(frames ->
                frames.anyMatch(
                    frame -> frame.getClassName().equals(JacksonSerializer.class.getName())));
  }

  public static final class ToCents extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String className) {
      return Price.class.getName();
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode tree) {
      return ((ObjectNode) tree).put("amount", 100 * tree.get("amount").asInt());
    }
  }

  @Test
  @DisplayName("only the first value of a class is read by Pekko, even if it has an ActorRef")
  void readsLaterValuesDirectly() {
    var request = new Request();
    request.replyTo = kit.<String>createTestProbe().ref();

    var first = (Request) roundTrip(request);
    var second = (Request) roundTrip(request);

    assertThat(first.isCreatedByPekko).isTrue();
    assertThat(second.isCreatedByPekko).isFalse();
    assertThat(second.replyTo).isEqualTo(request.replyTo);
  }

  @Test
  @DisplayName("each value of an old version or of a renamed class is migrated")
  void migratesEachOldValue() {
    for (var round = 0; round < 2; round++) {
      assertThat(roundTrip(new Price(3))).isEqualTo(new Price(3));
      assertThat(read("{\"amount\":3}", Price.class.getName())).isEqualTo(new Price(300));
      assertThat(read("{\"amount\":3}", "shop.Cost")).isEqualTo(new Price(300));
    }
  }

  @Test
  @DisplayName("a Scala object stays a singleton")
  void keepsScalaObject() {
    assertThat(roundTrip(Singleton$.MODULE$)).isSameAs(Singleton$.MODULE$);
    assertThat(roundTrip(Singleton$.MODULE$)).isSameAs(Singleton$.MODULE$);
  }

  @Test
  @DisplayName("a compressed value can follow a plain one")
  void readsCompressedValue() {
    var large = new Text("a".repeat(100_000));
    roundTrip(new Text("a"));

    assertThat(json.toBinary(large)).hasSizeLessThan(1000);
    assertThat(roundTrip(large)).isEqualTo(large);
  }

  @Test
  @DisplayName("a class that Pekko does not allow is refused each time")
  void refusesUnboundClass() {
    for (var round = 0; round < 2; round++) {
      assertThatThrownBy(() -> read("{\"amount\":3}", Unbound.class.getName()))
          .hasMessageContaining("allowed");
    }
  }

  @Test
  @DisplayName("a damaged value fails with Pekko's exception")
  void failsAsPekkoDoes() {
    var manifest = Text.class.getName();
    var expected =
        catchThrowable(() ->
            serialization.deserialize("{".getBytes(UTF_8), json.identifier(), manifest).get());
    roundTrip(new Text("a"));

    assertThatThrownBy(() -> read("{", manifest))
        .hasSameClassAs(expected)
        .hasMessage(expected.getMessage());
  }

  private Object roundTrip(Object value) {
    return deserializer.read(
        serialization.serialize(value).get(),
        json.identifier(),
        Serializers.manifestFor(json, value));
  }

  private Object read(String text, String manifest) {
    return deserializer.read(text.getBytes(UTF_8), json.identifier(), manifest);
  }
}
