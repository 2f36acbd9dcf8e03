package io.pekkoraft.internal.entity.region;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Commands to entities that can't be sent to their group's leader yet, in the order in which they
 * arrived at this node. Not thread-safe.
 */
final class CommandBuffer {
  private final int capacity;

  /** The waiting commands, by group number and arrival number. */
  private final Map<Integer, TreeMap<Long, CommandDelivery>> groups = new TreeMap<>();

  /** The same commands as in {@code groups}, by persistence id and arrival number. */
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
   * Adds a command, unless the buffer is full.
   *
   * @return whether the command was added
   */
  boolean add(int group, CommandDelivery delivery) {
    if (size >= capacity) {
      return false;
    }
    add(groups, group, delivery);
    add(entities, delivery.persistenceId(), delivery);
    size++;
    return true;
  }

  private static <K> void add(
      Map<K, TreeMap<Long, CommandDelivery>> queues, K key, CommandDelivery delivery) {
    queues.computeIfAbsent(key, absent -> new TreeMap<>()).put(delivery.arrivalNumber(), delivery);
  }

  /** The result of an attempt to send a command. */
  enum SendResult {
    /** The command was sent or has timed out, and leaves the buffer. */
    DONE,
    /**
     * The command waits for earlier commands to its entity; commands to other entities may be sent.
     */
    WAIT_FOR_EARLIER,
    /** All commands of the group wait until a leader is known. */
    WAIT_FOR_LEADER,
    /** All commands of the group wait until the send queue to the leader's node has capacity. */
    WAIT_FOR_CAPACITY;

    private boolean blocksGroup() {
      return this == WAIT_FOR_LEADER || this == WAIT_FOR_CAPACITY;
    }
  }

  /**
   * Calls {@code send} for each waiting command of a group, in order of arrival. Stops at the first
   * result that makes all commands of the group wait.
   *
   * @return the last result; {@code WAIT_FOR_EARLIER} if no command waits
   */
  SendResult sendWaiting(int group, Function<CommandDelivery, SendResult> send) {
    return sendWaiting(group, groups.get(group), SendResult::blocksGroup, send);
  }

  /**
   * Calls {@code send} for each waiting command to one entity of the group, in order of arrival.
   * Stops at the first command that has to wait.
   *
   * @return the last result; {@code WAIT_FOR_EARLIER} if no command waits
   */
  SendResult sendWaiting(
      int group, String persistenceId, Function<CommandDelivery, SendResult> send) {
    return sendWaiting(
        group, entities.get(persistenceId), result -> result != SendResult.DONE, send);
  }

  private SendResult sendWaiting(
      int group,
      @Nullable TreeMap<Long, CommandDelivery> queue,
      Predicate<SendResult> stopsAt,
      Function<CommandDelivery, SendResult> send) {
    var result = SendResult.WAIT_FOR_EARLIER;
    if (queue == null) {
      return result;
    }
    var removed = new ArrayList<CommandDelivery>();
    for (var delivery : queue.values()) {
      result = send.apply(delivery);
      if (result == SendResult.DONE) {
        removed.add(delivery);
      }
      if (stopsAt.test(result)) {
        break;
      }
    }
    removed.forEach(delivery -> remove(group, delivery));
    return result;
  }

  private void remove(int group, CommandDelivery delivery) {
    remove(groups, group, delivery);
    remove(entities, delivery.persistenceId(), delivery);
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
