package io.pekkoraft.internal.core.common.util;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/** Reads settings from a Typesafe {@code Config} into records, and formats their values. */
public final class SettingsReader {
  private static final Map<Class<?>, BiFunction<Config, String, Object>> GETTERS =
      Map.of(
          boolean.class, Config::getBoolean,
          int.class, Config::getInt,
          long.class, Config::getLong,
          double.class, Config::getDouble,
          String.class, Config::getString,
          Duration.class, Config::getDuration,
          Optional.class, SettingsReader::durationOrOff);

  private SettingsReader() {}

  /**
   * Reads a record. The key of a record component is derived from its name: {@code portOffset} is
   * read from {@code port-offset}, and {@code maxFrameBytes} from {@code max-frame-size}. A
   * component that is a record is read from a subsection. An {@code Optional} component is a
   * duration that can be {@code off}.
   *
   * @param raftConfig the section {@code pekko-raft}
   * @param section the path of the record's section, relative to {@code raftConfig}
   * @throws IllegalArgumentException if the record's constructor rejects a value
   */
  public static <R extends Record> R read(Class<R> type, Config raftConfig, String section) {
    return RecordReflection.create(
        type,
        component -> {
          var name = component.getName().replaceFirst("Bytes$", "Size");
          var key = section + "." + name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
          if (component.getName().endsWith("Bytes")) {
            return component.getType() == int.class
                ? (Object) intBytes(raftConfig, key)
                : raftConfig.getBytes(key);
          }
          return component.getType().isRecord()
              ? read(component.getType().asSubclass(Record.class), raftConfig, key)
              : GETTERS.get(component.getType()).apply(raftConfig, key);
        });
  }

  /** Reads a size in bytes, and throws an exception unless it is below 2 GiB. */
  public static int intBytes(Config raftConfig, String key) {
    var bytes = raftConfig.getBytes(key);
    if (bytes > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "pekko-raft." + key + " = " + bytes + " bytes: it must be below 2 GiB.");
    }
    return bytes.intValue();
  }

  /** Reads a duration, or returns empty if the value is {@code off}. */
  public static Optional<Duration> durationOrOff(Config config, String key) {
    return config.getString(key).equals("off")
        ? Optional.empty()
        : Optional.of(config.getDuration(key));
  }

  /**
   * Formats a duration as in a configuration file: {@code 150ms} instead of {@code PT0.15S}. Any
   * other value is formatted with {@code String.valueOf}.
   */
  public static String text(Object value) {
    if (!(value instanceof Duration duration)) {
      return String.valueOf(value);
    }
    return duration.toNanosPart() % 1_000_000 == 0
        ? duration.toMillis() + "ms"
        : duration.toNanos() + "ns";
  }

  /**
   * Reads an integer from 1 to {@code max}. For a value outside this range, throws an exception
   * that names the setting.
   */
  public static int count(Config config, String key, int max) {
    var value = config.getInt(key);
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(
          key + " = " + value + ": it must be from 1 to " + max + ".");
    }
    return value;
  }
}
