package io.pekkoraft.internal.placement.node;

import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The grouping that this node knows, and the listeners that follow it. Each change is announced
 * only once, so a listener that missed it would go on using groups that no longer exist.
 * Thread-safe.
 *
 * <p>The listeners run under the monitor, which keeps the changes in order. They must not block,
 * and a caller must hold no lock that they take.
 */
public final class CurrentGrouping {
  private final List<Consumer<Grouping>> listeners = new ArrayList<>();
  private volatile Grouping grouping;

  public CurrentGrouping(Grouping first) {
    this.grouping = first;
  }

  public Grouping get() {
    return grouping;
  }

  /** Calls the listener now, and after each change. A listener may add further listeners. */
  public synchronized void listen(Consumer<Grouping> listener) {
    listeners.add(listener);
    listener.accept(grouping);
  }

  /**
   * Tells all listeners of a change. If one throws, so does this method, after it has told the
   * rest.
   */
  public synchronized void set(Grouping latest) {
    if (latest.equals(grouping)) {
      return;
    }
    grouping = latest;
    RuntimeException failure = null;
    for (var listener : List.copyOf(listeners)) {
      try {
        listener.accept(latest);
      } catch (RuntimeException e) {
        if (failure == null) {
          failure = e;
        } else if (e != failure) {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
