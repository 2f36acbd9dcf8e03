package io.pekkoraft.internal.core.common.util;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Measures for how long conditions have held without interruption. Not thread-safe. */
public final class ConditionDurations<K> {
  private final Map<K, Long> startNanos = new HashMap<>();

  /** Records which conditions hold now, and returns for how long each of them has held. */
  public Map<K, Duration> update(Collection<K> holding, long nowNanos) {
    startNanos.keySet().retainAll(holding);
    var elapsed = new LinkedHashMap<K, Duration>();
    for (var key : holding) {
      elapsed.put(
          key, Duration.ofNanos(nowNanos - startNanos.computeIfAbsent(key, first -> nowNanos)));
    }
    return elapsed;
  }

  /** Like {@link #update}, but returns the conditions that have held for at least {@code time}. */
  public Set<K> heldFor(Duration time, Collection<K> holding, long nowNanos) {
    var elapsed = update(holding, nowNanos);
    elapsed.values().removeIf(held -> held.compareTo(time) < 0);
    return elapsed.keySet();
  }

  /** Like {@link #heldFor}, for one condition. Another key restarts the time. */
  public boolean hasHeld(Duration time, K key, boolean holds, long nowNanos) {
    return heldFor(time, holds ? Set.of(key) : Set.of(), nowNanos).contains(key);
  }
}
