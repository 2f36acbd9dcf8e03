package io.pekkoraft.internal.ops.status;

import static java.util.stream.Collectors.joining;

import com.typesafe.config.Config;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * A node's values of the settings that must be equal on all nodes. The nodes may differ during a
 * rolling change, so a difference is reported and not rejected.
 */
record SharedSettings(Map<String, String> values) {
  /** For each key, the function that returns the same text for all spellings of a value. */
  private static final Map<String, BiFunction<Config, String, String>> READERS =
      Map.of(
          "pekko-raft.archive.base-interval", SharedSettings::duration,
          "pekko-raft.archive.retention", SharedSettings::duration,
          "pekko-raft.downing.lease", SharedSettings::duration,
          "pekko-raft.downing.stop-margin", SharedSettings::duration,
          "pekko-raft.downing.trust-refused-connections",
              (config, key) -> config.getBoolean(key) ? "on" : "off",
          "pekko-raft.event-store.erase-within", SharedSettings::duration,
          "pekko-raft.node.tcp.max-frame-size", (config, key) -> config.getBytes(key) + " bytes",
          "pekko-raft.placement.lost-after", SharedSettings::duration,
          "pekko-raft.placement.role", (config, key) -> '"' + config.getString(key) + '"',
          "pekko-raft.reads.max-clock-drift", (config, key) -> "" + config.getDouble(key));

  private static final List<String> KEYS = READERS.keySet().stream().sorted().toList();

  static SharedSettings of(Config config) {
    Map<String, String> values = new TreeMap<>();
    // The journal's settings exist only if the application has that module.
    READERS.forEach((key, reader) -> {
      if (config.hasPath(key)) {
        values.put(key, reader.apply(config, key));
      }
    });
    return new SharedSettings(values);
  }

  private static String duration(Config config, String key) {
    return SettingsReader.text(config.getDuration(key));
  }

  static Stream<Problem> problems(SortedMap<String, SharedSettings> byNode) {
    return KEYS.stream().flatMap(key -> problemOf(key, byNode));
  }

  private static Stream<Problem> problemOf(String key, SortedMap<String, SharedSettings> byNode) {
    SortedMap<String, String> values = new TreeMap<>();
    byNode.forEach((node, own) -> values.put(node, own.values.getOrDefault(key, "")));
    values.values().removeIf(String::isEmpty);
    if (values.values().stream().distinct().count() < 2) {
      return Stream.empty();
    }
    String list =
        values.entrySet().stream()
            .map(it -> it.getValue() + " on " + it.getKey())
            .collect(joining(", "));
    return Stream.of(
        Problem.of(Problem.Kind.SETTINGS_DIFFER, key + " is " + list + ".")
            .withNodes(List.copyOf(values.keySet()))
            .withAdvice("Set the same value on all nodes, and restart them one at a time."));
  }
}
