package io.pekkoraft.internal.core.common.clock;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * A Lamport clock that holds the highest event store offset that this node knows of. The event
 * store is the replicated journal, and an offset is the position of a write in the order of all its
 * writes. Besides the offsets of writes, the clock also observes watermarks. A watermark is an
 * offset at or below which one Raft group of the event store has promised to commit no further
 * write.
 *
 * <p>Nodes attach the value to certain requests and responses (see {@code ClockedCalls}), and
 * {@code HybridClock} uses it as a lower bound for new offsets. A new offset that the receiver
 * assigns afterwards is therefore higher than the attached value, even if the wall clocks of the
 * two nodes differ. Thread-safe.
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
