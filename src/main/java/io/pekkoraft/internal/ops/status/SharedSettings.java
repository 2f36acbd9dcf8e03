package io.pekkoraft.internal.ops.status;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import com.typesafe.config.Config;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A node's values of the settings that decide how long data is kept. The nodes may differ during a
 * rolling change, so a difference is reported and not rejected.
 */
record SharedSettings(Map<String, String> values) {
  private static final List<String> KEYS =
      List.of(
          "pekko-raft.archive.base-interval",
          "pekko-raft.archive.retention",
          "pekko-raft.event-store.erase-within");

  static SharedSettings of(Config config) {
    return new SharedSettings(
        KEYS.stream()
            .collect(toMap(key -> key, key -> SettingsReader.text(config.getDuration(key)))));
  }

  static Stream<Problem> problems(SortedMap<String, SharedSettings> byNode) {
    return KEYS.stream().flatMap(key -> problemOf(key, byNode));
  }

  private static Stream<Problem> problemOf(String key, SortedMap<String, SharedSettings> byNode) {
    SortedMap<String, String> values = new TreeMap<>();
    byNode.forEach((node, own) -> values.put(node, own.values.getOrDefault(key, "")));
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
