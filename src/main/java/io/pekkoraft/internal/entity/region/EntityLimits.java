package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException.Overloaded;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The limits that the entities of all groups on a node share. Thread-safe. */
public final class EntityLimits {
  /** The default of {@code pekko.cluster.sharding.buffer-size}. */
  private static final int MAX_COMMANDS = 100_000;

  /** Limits the memory for pages of events, and for entities whose size is not known yet. */
  static final int MAX_LOADS = 512;

  private static final int MIN_LOADS_OF_GROUP = 16;

  private final EntitySettings settings;
  private final long heapBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicInteger commands = new AtomicInteger();
  private final Set<Object> ledGroups = ConcurrentHashMap.newKeySet();

  /**
   * @param heapBytes the memory for loaded entities
   */
  public EntityLimits(EntitySettings settings, long heapBytes) {
    this.settings = settings;
    this.heapBytes = heapBytes;
  }

  Duration passivateIdleAfter() {
    return settings.passivateIdleAfter();
  }

  /** Records that the loaded entities have grown, or shrunk if {@code bytes} is negative. */
  void addUsedBytes(long bytes) {
    usedBytes.addAndGet(bytes);
  }

  /** The groups that this node leads have equal shares, and may borrow what the others leave. */
  boolean mustShrink(long groupBytes) {
    return usedBytes.get() > heapBytes && groupBytes > heapBytes / Math.max(1, ledGroups.size());
  }

  /** How many entities each of the groups that this node leads may load at a time. */
  int maxLoadsOfGroup() {
    return Math.max(MIN_LOADS_OF_GROUP, MAX_LOADS / Math.max(1, ledGroups.size()));
  }

  void leadershipGained(Object group) {
    ledGroups.add(group);
  }

  void leadershipLost(Object group) {
    ledGroups.remove(group);
  }

  /**
   * Counts a command until {@link #release}, or returns its refusal.
   *
   * @param waiting the number of commands that already wait for the entity
   */
  Optional<Overloaded> admit(String persistenceId, int waiting) {
    if (waiting >= settings.maxWaiting()) {
      return refusal(waiting, "entity " + persistenceId + " (pekko-raft.sharding.max-waiting)");
    }
    if (commands.get() >= Math.max(MAX_COMMANDS, settings.maxWaiting())) {
      return refusal(commands.get(), "the entities on the node of " + persistenceId);
    }
    commands.incrementAndGet();
    return Optional.empty();
  }

  void release() {
    commands.decrementAndGet();
  }

  private static Optional<Overloaded> refusal(int waiting, String awaited) {
    return Optional.of(
        new Overloaded(
            waiting + " commands already wait for " + awaited + ". Send the command again later."));
  }
}
