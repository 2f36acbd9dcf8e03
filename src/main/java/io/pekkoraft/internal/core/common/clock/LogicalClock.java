package io.pekkoraft.internal.core.common.clock;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The highest offset of the event store that a node has assigned, promised or heard of: a Lamport
 * clock. Thread-safe.
 */
public final class LogicalClock implements Extension {
  private static final ExtensionKey<LogicalClock> ID =
      new ExtensionKey<>(system -> new LogicalClock());

  private final AtomicLong latest = new AtomicLong();

  public static LogicalClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public long latest() {
    return latest.get();
  }

  public void observe(long offset) {
    if (offset > latest.get()) {
      latest.accumulateAndGet(offset, Math::max);
    }
  }
}
