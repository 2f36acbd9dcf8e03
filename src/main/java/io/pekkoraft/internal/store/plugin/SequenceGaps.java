package io.pekkoraft.internal.store.plugin;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells the gaps in sequence numbers that Pekko allows from events that the store has lost. An
 * actor counts ahead of its journal only after a rejected write, or after it has recovered from a
 * snapshot that is ahead. The journal of its actor system sees both. Thread-safe.
 *
 * <p>A journal does not learn that an actor has stopped, so only the latest ids are kept. A
 * forgotten gap fails one write, and the actor recovers.
 */
public final class SequenceGaps {
  private static final int MAX_IDS = 1 << 16;

  /** The numbers after {@code stored}, through {@code counted}, have no events. */
  private record Gap(long stored, long counted) {}

  private record Writer(String id, String uuid) {}

  private final Map<String, Gap> gaps = latest();

  /** A second actor that fills a gap closes it only for the id. */
  private final Map<Writer, Gap> gapsOfWriters = latest();

  private final Set<String> idsOfJournal = Collections.newSetFromMap(latest());

  private static <K, V> Map<K, V> latest() {
    return new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true) {
      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > MAX_IDS;
      }
    };
  }

  /** Records that an actor has counted to {@code counted}, and its events end at {@code stored}. */
  public synchronized void update(String id, long stored, long counted) {
    idsOfJournal.add(id);
    if (counted > stored) {
      gaps.put(id, new Gap(stored, counted));
    } else {
      // Another actor that only reads this id does not close the writer's gap.
      gaps.computeIfPresent(id, (same, gap) -> gap.stored() == stored ? gap : null);
    }
  }

  /** Like the other {@code update}, after a write of the actor with the uuid {@code writer}. */
  public synchronized void update(String id, String writer, long stored, long counted) {
    update(id, stored, counted);
    if (counted > stored) {
      gapsOfWriters.put(new Writer(id, writer), new Gap(stored, counted));
    } else {
      gapsOfWriters.remove(new Writer(id, writer));
    }
  }

  /** The number of the last event of an actor that has counted to {@code counted}. */
  public synchronized long storedAt(String id, String writer, long counted) {
    return storedAt(gapsOfWriters.getOrDefault(new Writer(id, writer), gaps.get(id)), counted);
  }

  private static long storedAt(@Nullable Gap gap, long counted) {
    return gap != null && counted <= gap.counted() ? Math.min(counted, gap.stored()) : counted;
  }

  /** Like {@link #storedAt}, but 0 if the actor may use another journal. */
  public synchronized long requiredAt(String id, long counted) {
    return idsOfJournal.contains(id) ? storedAt(gaps.get(id), counted) : 0;
  }
}
