package io.pekkoraft.internal.sharding;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Commands that can't be sent yet, in the order in which they arrived at this node. Not
 * thread-safe.
 */
final class CommandBuffer {
  private final int capacity;
  private final Map<Integer, TreeMap<Long, CommandDelivery>> groups = new TreeMap<>();

  /** The same commands as in {@code groups}, by entity id and arrival number. */
  private final Map<String, TreeMap<Long, CommandDelivery>> entities = new HashMap<>();

  private int size;

  CommandBuffer(int capacity) {
    this.capacity = capacity;
  }

  /** The groups that have waiting commands. */
  List<Integer> groups() {
    return List.copyOf(groups.keySet());
  }

  boolean hasWaiting(int group) {
    return groups.containsKey(group);
  }

  /**
   * @return false when the buffer is full
   */
  boolean add(int group, CommandDelivery delivery) {
    if (size >= capacity) {
      return false;
    }
    add(groups, group, delivery);
    add(entities, delivery.entityId(), delivery);
    size++;
    return true;
  }

  private static <K> void add(
      Map<K, TreeMap<Long, CommandDelivery>> queues, K key, CommandDelivery delivery) {
    queues.computeIfAbsent(key, first -> new TreeMap<>()).put(delivery.arrivalNumber(), delivery);
  }

  /** The decision about a waiting command. */
  enum Next {
    /** The command leaves the buffer. */
    REMOVE,
    /**
     * The command waits for earlier commands to its entity; commands to other entities may be sent.
     */
    WAIT_FOR_EARLIER,
    /** All commands of the group wait until a leader is known. */
    WAIT_FOR_LEADER,
    /** All commands of the group wait until the send queue to the leader's node has room. */
    WAIT_FOR_ROOM;

    private boolean appliesToAll() {
      return this == WAIT_FOR_LEADER || this == WAIT_FOR_ROOM;
    }
  }

  /**
   * Calls {@code decide} for each waiting command of a group, in order of arrival. Stops at the
   * first decision that makes all commands of the group wait.
   *
   * @return the last decision; {@code WAIT_FOR_EARLIER} if no command waits
   */
  Next forEach(int group, Function<CommandDelivery, Next> decide) {
    return forEach(group, groups.get(group), Next::appliesToAll, decide);
  }

  /**
   * Calls {@code decide} for each waiting command to one entity of the group, in order of arrival.
   * Stops at the first command that has to wait.
   *
   * @return the last decision; {@code WAIT_FOR_EARLIER} if no command waits
   */
  Next forEach(int group, String entityId, Function<CommandDelivery, Next> decide) {
    return forEach(group, entities.get(entityId), next -> next != Next.REMOVE, decide);
  }

  private Next forEach(
      int group,
      @Nullable TreeMap<Long, CommandDelivery> queue,
      Predicate<Next> isLast,
      Function<CommandDelivery, Next> decide) {
    var next = Next.WAIT_FOR_EARLIER;
    if (queue == null) {
      return next;
    }
    var removed = new ArrayList<CommandDelivery>();
    for (var delivery : queue.values()) {
      next = decide.apply(delivery);
      if (next == Next.REMOVE) {
        removed.add(delivery);
      }
      if (isLast.test(next)) {
        break;
      }
    }
    removed.forEach(delivery -> remove(group, delivery));
    return next;
  }

  private void remove(int group, CommandDelivery delivery) {
    remove(groups, group, delivery);
    remove(entities, delivery.entityId(), delivery);
    size--;
  }

  private static <K> void remove(
      Map<K, TreeMap<Long, CommandDelivery>> queues, K key, CommandDelivery delivery) {
    var queue = queues.get(key);
    queue.remove(delivery.arrivalNumber());
    if (queue.isEmpty()) {
      queues.remove(key);
    }
  }

  /** Removes and returns the commands whose deadline has passed. */
  List<CommandDelivery> takeExpired(int group) {
    var expired =
        groups.getOrDefault(group, new TreeMap<>()).values().stream()
            .filter(CommandDelivery::isExpired)
            .toList();
    expired.forEach(delivery -> remove(group, delivery));
    return expired;
  }
}
