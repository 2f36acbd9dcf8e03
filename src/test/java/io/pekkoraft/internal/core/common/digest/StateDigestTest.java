package io.pekkoraft.internal.core.common.digest;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StateDigestTest {
  private static final long MIB = 1 << 20;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final Serialization serialization = SerializationExtension.get(kit.system());

  record Account(long balance, String owner, Set<String> tags, Map<String, List<Item>> items)
      implements CborSerializable {}

  record Item(String name, BigDecimal price) {}

  private OptionalLong digest(Object state) {
    try {
      return StateDigest.of(serialization, state, MIB);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static Set<String> set(String... tags) {
    return new LinkedHashSet<>(List.of(tags));
  }

  private static Map<String, List<Item>> items(String... names) {
    var items = new LinkedHashMap<String, List<Item>>();
    for (var name : names) {
      items.put(name, List.of(new Item(name, new BigDecimal("1.50"))));
    }
    return items;
  }

  @Test
  @DisplayName("the digest does not depend on the order of sets and maps")
  void ignoresOrder() {
    var digest = digest(new Account(5, "a", set("x", "y"), items("k", "l")));
    assertThat(digest).isPresent();
    assertThat(digest(new Account(5, "a", set("y", "x"), items("l", "k")))).isEqualTo(digest);
  }

  @Test
  @DisplayName("the digest depends on every value of the state")
  void dependsOnEveryValue() {
    var digest = digest(new Account(5, "a", set("x", "y"), items("k", "l")));

    var others = new ArrayList<OptionalLong>();
    others.add(digest(new Account(6, "a", set("x", "y"), items("k", "l"))));
    others.add(digest(new Account(5, "b", set("x", "y"), items("k", "l"))));
    others.add(digest(new Account(5, "a", set("x", "z"), items("k", "l"))));
    others.add(digest(new Account(5, "a", set("x"), items("k", "l"))));
    others.add(digest(new Account(5, "a", set("x", "y"), items("k"))));
    assertThat(others).doesNotContain(digest).doesNotHaveDuplicates();
  }

  @Test
  @DisplayName("a state has the same digest after serialization and deserialization")
  void roundTrip() {
    var account = new Account(5, "a", set("x", "y"), items("k", "l"));
    var codec = new PekkoCommandCodec(serialization);
    assertThat(digest(codec.decode(codec.encode(account)))).isEqualTo(digest(account));
  }

  @Test
  @DisplayName("a field that an older snapshot lacks has the same digest as an empty field")
  void newField() {
    assertThat(digest(new Account(0, null, null, null)))
        .isEqualTo(digest(new Account(0, "", set(), items())));
  }

  @Test
  @DisplayName("a Long, a String and a byte array have a digest")
  void simpleTypes() {
    assertThat(digest(1L)).isPresent().isNotEqualTo(digest(2L));
    assertThat(digest("one")).isPresent().isNotEqualTo(digest("two"));
    assertThat(digest(new byte[] {1})).isPresent().isEqualTo(digest(new byte[] {1}));
  }

  @Test
  @DisplayName("a state of another type has no digest unless Jackson serializes it")
  void withoutJacksonSerializer() {
    assertThat(digest(Optional.of("x"))).isEmpty();
  }

  @Test
  @DisplayName("a state that is larger than the maximum size has no digest")
  void tooLarge() throws IOException {
    assertThat(StateDigest.of(serialization, "x".repeat(100), 50)).isEmpty();
    assertThat(StateDigest.ofBytes(out -> out.write(new byte[100]), 50)).isEmpty();
    assertThat(StateDigest.ofBytes(out -> out.write(new byte[100]), 100)).isPresent();
  }

  record Subscription(ActorRef<String> subscriber) implements CborSerializable {}

  @Test
  @DisplayName("a state with an ActorRef has a digest, which stays the same after the actor stops")
  void coversActorRefs() {
    var state = new Subscription(kit.spawn(Behaviors.<String>empty()));
    var digest = digest(state);
    assertThat(digest).isPresent();
    assertThat(digest(new Subscription(kit.spawn(Behaviors.<String>empty())))).isNotEqualTo(digest);

    kit.stop(state.subscriber());
    var snapshot = serialization.serialize(state).get();
    assertThat(digest(serialization.deserialize(snapshot, Subscription.class).get()))
        .isEqualTo(digest);
  }
}
