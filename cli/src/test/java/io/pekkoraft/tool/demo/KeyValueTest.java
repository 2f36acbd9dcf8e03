package io.pekkoraft.tool.demo;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.testkit.StateMachineTestKit;
import io.pekkoraft.tool.demo.KeyValue.Change;
import io.pekkoraft.tool.demo.KeyValue.CompareAndSet;
import io.pekkoraft.tool.demo.KeyValue.Delete;
import io.pekkoraft.tool.demo.KeyValue.Get;
import io.pekkoraft.tool.demo.KeyValue.ListKeys;
import io.pekkoraft.tool.demo.KeyValue.Put;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the state machine of the key-value demo with {@code StateMachineTestKit}, without running a
 * Raft group.
 */
@FullTier
class KeyValueTest {
  private static final Optional<Duration> TEN_SECONDS = Optional.of(ofSeconds(10));

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final StateMachineTestKit<KeyValue.State> store =
      StateMachineTestKit.create(KIT.system(), new KeyValue());

  private Optional<String> value() {
    return store.query(new Get("k")).text();
  }

  @Test
  @DisplayName("a key expires after its time to live and not before, also across a restart")
  void expires() {
    store.run(new Put("k", "v", TEN_SECONDS));
    store.advance(Duration.ofMillis(9_999));
    store.restart();
    assertThat(value()).contains("v");

    assertThat(store.advance(ofSeconds(1)).get(0).published())
        .containsExactly(new Change(Change.Kind.EXPIRE, "k", Optional.empty()));
    assertThat(value()).isEmpty();
  }

  @Test
  @DisplayName("a write without a time to live, and a deletion, cancel the expiry")
  void cancels() {
    store.run(new Put("k", "v", TEN_SECONDS));
    store.run(new Put("k", "w"));
    store.run(new Put("other", "v", TEN_SECONDS));
    store.run(new Delete("other", Optional.empty()));

    assertThat(store.advance(ofSeconds(60))).isEmpty();
    assertThat(value()).contains("w");
  }

  @Test
  @DisplayName("a compare-and-set renews the time to live only if it succeeds")
  void renews() {
    store.run(new Put("k", "me", TEN_SECONDS));
    store.advance(ofSeconds(8));
    store.run(new CompareAndSet("k", "me", "me", TEN_SECONDS));
    store.advance(ofSeconds(8));
    assertThat(store.run(new CompareAndSet("k", "you", "you", TEN_SECONDS)).published()).isEmpty();
    assertThat(value()).contains("me");

    store.advance(ofSeconds(3));
    assertThat(value()).isEmpty();
  }

  @Test
  @DisplayName("the pages of a prefix have each of its keys once")
  void pages() {
    for (var i = 0; i <= KeyValue.KEYS_PER_PAGE; i++) {
      store.run(new Put("a" + (10_000 + i), ""));
    }
    store.run(new Put("b", ""));

    var first = store.query(new ListKeys("a", ""));
    var second = store.query(new ListKeys("a", first.next().orElseThrow()));

    assertThat(first.keys()).hasSize(1000).startsWith("a10000").endsWith("a10999");
    assertThat(second.keys()).containsExactly("a11000");
    assertThat(second.next()).isEmpty();
  }

  @Test
  @DisplayName("the dashboard's label has the key and the time to live, but not the value")
  void labels() {
    assertThat(KeyValue.label(new Put("k", "secret", TEN_SECONDS))).contains("put k for 10s");
    assertThat(KeyValue.label(new Delete("k", Optional.of("secret")))).contains("delete k");
  }
}
