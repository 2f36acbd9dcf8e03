package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.sharding.ShardingSettings;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RaftSettingsTest {
  private static final RaftSettings SETTINGS =
      RaftSettings.create(ConfigFactory.load().getConfig("pekko-raft"));

  static Stream<Record> settings() {
    return Stream.of(
        SETTINGS,
        SETTINGS.replication(),
        SETTINGS.proposals(),
        SETTINGS.reads(),
        SETTINGS.sessions(),
        SETTINGS.membership(),
        SETTINGS.snapshots(),
        SETTINGS.snapshots().policy(),
        SETTINGS.snapshots().transferLimits(),
        SETTINGS.store(),
        SETTINGS.client(),
        SETTINGS.restartBackoff(),
        SETTINGS.leadership(),
        SETTINGS.monitoring(),
        SETTINGS.monitoring().stateCheck(),
        SETTINGS.quiescence(),
        ShardingSettings.create(ConfigFactory.load().getConfig("pekko-raft")));
  }

  @ParameterizedTest
  @MethodSource("settings")
  @DisplayName("each setting can be changed in code, and the other settings keep their values")
  void withMethods(Record settings) throws ReflectiveOperationException {
    for (var component : settings.getClass().getRecordComponents()) {
      var before = component.getAccessor().invoke(settings);
      var after = otherValue(before);
      var changed = withValue(settings, component, after);
      assertThat(component.getAccessor().invoke(changed)).isEqualTo(after).isNotEqualTo(before);
      assertThat(withValue(changed, component, before)).isEqualTo(settings);
    }
  }

  /** Calls the {@code with} method that belongs to {@code component}. */
  private static Record withValue(Record settings, RecordComponent component, Object value)
      throws ReflectiveOperationException {
    var name = component.getName();
    var method = "with" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
    return (Record)
        settings.getClass().getMethod(method, component.getType()).invoke(settings, value);
  }

  /** Another valid value of a setting. */
  private static Object otherValue(Object value) throws ReflectiveOperationException {
    if (value instanceof Integer number) {
      return number + 1;
    } else if (value instanceof Long number) {
      return number + 1;
    } else if (value instanceof Double number) {
      return number / 2;
    } else if (value instanceof Boolean flag) {
      return !flag;
    } else if (value instanceof String text) {
      return text + "-2";
    } else if (value instanceof Duration duration) {
      return duration.plusMillis(1);
    } else if (value instanceof Optional<?> optional) {
      return optional.isPresent() ? Optional.empty() : Optional.of(Duration.ofHours(1));
    } else if (value instanceof ElectionTimeout timeout) {
      return timeout.atLeast(timeout.max());
    } else if (value instanceof LeaderPriorities) {
      return new LeaderPriorities(new TreeMap<>(Map.of(PeerId.of("p1"), 1)));
    }
    var first = value.getClass().getRecordComponents()[0];
    return withValue((Record) value, first, otherValue(first.getAccessor().invoke(value)));
  }

  @ParameterizedTest
  @DisplayName("a value out of range is rejected")
  @ValueSource(
      strings = {
        "heartbeat-interval = 100ms",
        "heartbeat-interval = 0s",
        "election-timeout.max = 100ms",
        "max-apply-batch = 0",
        "replication.max-batch-size = 3 GiB",
        "replication.max-in-flight-messages = 0",
        "proposals.max-pending = -1",
        "proposals.max-pending-size = 1",
        "sessions.max-sessions = 100000000",
        "sessions.max-total-reply-size = 2 GiB",
        "client.timeout = 0s",
        "group.restart-backoff.max = 1ms"
      })
  void outOfRange(String setting) {
    var config =
        ConfigFactory.parseString(setting)
            .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"));
    assertThatThrownBy(() -> RaftSettings.create(config))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("pekko-raft." + setting.split("[. ]")[0]);
  }

  @Test
  @DisplayName("the error for a value out of range names the setting and its value")
  void errorNamesSettingAndValue() {
    assertThatThrownBy(() -> SETTINGS.withHeartbeatInterval(Duration.ofSeconds(1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("pekko-raft.heartbeat-interval = 1000ms: ");
  }
}
