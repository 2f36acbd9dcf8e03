package io.pekkoraft.internal.common.util;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;

/**
 * A concurrent set of objects that are removed soon after they were added. Most of them get a slot
 * in an array, which costs less than an entry of a {@link ConcurrentHashMap}.
 */
final class SlotSet<T extends SlotSet.Element> {
  private static final int SLOTS = 4096;
  private static final int MAX_PROBES = 8;

  /** The number of slots to skip when a slot is occupied, probably by another thread's object. */
  private static final int PROBE_DISTANCE = SLOTS / MAX_PROBES;

  private static final int NO_SLOT = -1;

  private final AtomicReferenceArray<T> slots = new AtomicReferenceArray<>(SLOTS);

  /** The objects that found no free slot. */
  private final Set<T> overflow = ConcurrentHashMap.newKeySet();

  /**
   * The cursor of each thread, with which the thread fills consecutive slots. Another thread
   * usually removes the objects in the same order. Many objects therefore share one transfer of a
   * cache line between the two cores.
   */
  private final ThreadLocal<Cursor> cursors = ThreadLocal.withInitial(Cursor::new);

  /** The last slot that a thread has tried. */
  private static final class Cursor {
    private int slot;
  }

  /** An object that stores its own slot, so it can be added only once, and to only one set. */
  abstract static class Element {
    int slot = NO_SLOT;
  }

  void add(T element) {
    var cursor = cursors.get();
    for (var probe = 0; probe < MAX_PROBES; probe++) {
      cursor.slot = (cursor.slot + (probe == 0 ? 1 : PROBE_DISTANCE)) % SLOTS;
      element.slot = cursor.slot;
      if (slots.compareAndSet(element.slot, null, element)) {
        return;
      }
    }
    element.slot = NO_SLOT;
    overflow.add(element);
  }

  /** Returns false if the object was already removed. */
  boolean remove(T element) {
    return element.slot == NO_SLOT
        ? overflow.remove(element)
        : slots.compareAndSet(element.slot, element, null);
  }

  /**
   * Calls {@code action} for each object that was added before this call and is not removed during
   * the call.
   */
  void forEach(Consumer<T> action) {
    for (var slot = 0; slot < SLOTS; slot++) {
      var element = slots.get(slot);
      if (element != null) {
        action.accept(element);
      }
    }
    overflow.forEach(action);
  }
}
