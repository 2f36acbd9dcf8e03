package io.pekkoraft.internal.store.plugin;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes the gaps in sequence numbers that Pekko allows from gaps that mean that the event
 * store (this library's storage for Pekko Persistence) has lost events. Each write of the journal
 * states the highest sequence number that it <em>expects</em> in the store, and fails if the store
 * has a different number. The journal uses this class to compute the expected number.
 *
 * <p>An actor's sequence number may run ahead of its stored events in only two cases: after a
 * rejected write, and after a recovery from a snapshot that is ahead of the events. The journal of
 * the actor's own actor system observes both cases and records them here. For example, if event 5
 * is rejected, the write of event 6 must expect 4 as the highest stored number. Without a recorded
 * gap, the write expects 5, and fails if the store has only 4.
 *
 * <p>A journal is not notified when an actor stops, so only the most recently used persistence ids
 * are kept. If a gap has been forgotten, one write fails and the actor has to recover. This class
 * is thread-safe.
 */
public final class SequenceGaps {
  private static final int MAX_IDS = 1 << 16;

  /**
   * A range of sequence numbers that an actor has used, but for which no events are stored. It
   * extends from {@code stored} (exclusive) to {@code counted} (inclusive).
   */
  private record Gap(long stored, long counted) {}

  private record Writer(String id, String uuid) {}

  private final Map<String, Gap> gaps = latest();

  /**
   * The gap of each individual actor, by persistence id and writer UUID. This map takes precedence
   * over {@link #gaps}, which has one gap for each persistence id.
   *
   * <p>The difference matters if two actors of this actor system use the same id. Suppose that
   * event 5 of actor A is rejected, and actor B then stores its own event 5. That removes the gap
   * from {@link #gaps}, but not from this map. A's write of event 6 therefore still expects 4. The
   * write fails, as it should, because A has not seen B's event.
   */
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

  /**
   * Records that an actor has reached the sequence number {@code counted}, while the last stored
   * event of its persistence id has the number {@code stored}.
   */
  public synchronized void update(String id, long stored, long counted) {
    idsOfJournal.add(id);
    if (counted > stored) {
      gaps.put(id, new Gap(stored, counted));
    } else {
      // Keep the gap if the stored number is unchanged, so that the recovery of another actor that
      // only reads this id does not remove the writing actor's gap.
      gaps.computeIfPresent(id, (same, gap) -> gap.stored() == stored ? gap : null);
    }
  }

  /**
   * Records the sequence numbers like {@link #update(String, long, long)} after a write, and also
   * records the gap for the individual actor with the writer UUID {@code writer}.
   */
  public synchronized void update(String id, String writer, long stored, long counted) {
    update(id, stored, counted);
    if (counted > stored) {
      gapsOfWriters.put(new Writer(id, writer), new Gap(stored, counted));
    } else {
      gapsOfWriters.remove(new Writer(id, writer));
    }
  }

  /**
   * Returns the sequence number of the last event that must be stored if the actor with the writer
   * UUID {@code writer} has reached the number {@code counted}. The result equals {@code counted}
   * unless that number is within a known gap.
   */
  public synchronized long storedAt(String id, String writer, long counted) {
    return storedAt(gapsOfWriters.getOrDefault(new Writer(id, writer), gaps.get(id)), counted);
  }

  private static long storedAt(@Nullable Gap gap, long counted) {
    return gap != null && counted <= gap.counted() ? Math.min(counted, gap.stored()) : counted;
  }

  /**
   * Returns the sequence number that the stored events must have reached before a snapshot or a
   * deletion at the number {@code counted} is allowed. Known gaps are taken into account as in
   * {@link #storedAt}. The result is 0 if the journal has no record of the id, because the actor
   * may be using this plugin's snapshot store together with a different journal.
   */
  public synchronized long requiredAt(String id, long counted) {
    return idsOfJournal.contains(id) ? storedAt(gaps.get(id), counted) : 0;
  }
}
