package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Measures how long conditions have been true without interruption. Each condition is identified by
 * a key. The caller periodically reports which conditions are true, and a condition that is missing
 * from a report starts again from zero. This class is not thread-safe.
 */
public final class ConditionDurations<K> {
  private final Map<K, Long> startNanos = new HashMap<>();

  /**
   * Records that exactly the conditions in {@code holding} are true now, and returns how long each
   * of them has been true.
   */
  public Map<K, Duration> update(Collection<K> holding, long nowNanos) {
    startNanos.keySet().retainAll(holding);
    var elapsed = new LinkedHashMap<K, Duration>();
    for (var key : holding) {
      elapsed.put(
          key, Duration.ofNanos(nowNanos - startNanos.computeIfAbsent(key, first -> nowNanos)));
    }
    return elapsed;
  }

  /**
   * Records the current conditions like {@link #update}, and returns the conditions that have been
   * true for at least {@code time}.
   */
  public Set<K> heldFor(Duration time, Collection<K> holding, long nowNanos) {
    var elapsed = update(holding, nowNanos);
    elapsed.values().removeIf(held -> held.compareTo(time) < 0);
    return elapsed.keySet();
  }

  /**
   * Records whether a single condition is true now, and returns true if it has been true for at
   * least {@code time}. All other conditions are forgotten, so a call with a different key restarts
   * the measurement.
   */
  public boolean hasHeld(Duration time, K key, boolean holds, long nowNanos) {
    return heldFor(time, holds ? Set.of(key) : Set.of(), nowNanos).contains(key);
  }
}
