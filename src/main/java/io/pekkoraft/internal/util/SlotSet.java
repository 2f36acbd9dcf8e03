package io.pekkoraft.internal.util;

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
  private static final int NO_SLOT = -1;

  private final AtomicReferenceArray<T> slots = new AtomicReferenceArray<>(SLOTS);

  /** The objects that found no free slot. */
  private final Set<T> others = ConcurrentHashMap.newKeySet();

  /** An object that can be added to one set, once. */
  abstract static class Element {
    int slot = NO_SLOT;
  }

  void add(T added) {
    // Fibonacci hashing, because consecutive hash codes would share a cache line.
    var first = added.hashCode() * 0x9E3779B9 >>> 20;
    for (var probe = 0; probe < MAX_PROBES; probe++) {
      added.slot = (first + probe) % SLOTS;
      if (slots.compareAndSet(added.slot, null, added)) {
        return;
      }
    }
    added.slot = NO_SLOT;
    others.add(added);
  }

  /** Returns false if the object was already removed. */
  boolean remove(T removed) {
    return removed.slot == NO_SLOT
        ? others.remove(removed)
        : slots.compareAndSet(removed.slot, removed, null);
  }

  /**
   * Calls {@code action} for each object that was added before this call and is not removed during
   * it.
   */
  void forEach(Consumer<T> action) {
    for (var slot = 0; slot < SLOTS; slot++) {
      var element = slots.get(slot);
      if (element != null) {
        action.accept(element);
      }
    }
    others.forEach(action);
  }
}
