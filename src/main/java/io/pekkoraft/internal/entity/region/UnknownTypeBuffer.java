package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Holds commands from other nodes while this node has not started their entity type. A node may
 * lead a group before it has called {@code init} for each type. Not thread-safe.
 */
final class UnknownTypeBuffer {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

  private final Predicate<CommandDelivery> isTypeStarted;
  private final BiConsumer<Duration, Runnable> timer;
  private boolean isCheckScheduled;

  /** The commands by persistence id, in their order of arrival. */
  private final Map<String, Deque<Held>> entities = new LinkedHashMap<>();

  /**
   * @param reserve the command is refused when only this time remains, so that the refusal reaches
   *     the sender before its timeout
   */
  private record Held(LocalLeader group, CommandDelivery delivery, Duration reserve) {}

  UnknownTypeBuffer(
      Predicate<CommandDelivery> isTypeStarted, BiConsumer<Duration, Runnable> timer) {
    this.isTypeStarted = isTypeStarted;
    this.timer = timer;
  }

  /** Passes a command to the group's processor, or holds it. */
  void deliver(LocalLeader group, CommandDelivery delivery) {
    if (isTypeStarted.test(delivery) && !entities.containsKey(delivery.persistenceId())) {
      group.deliver(delivery);
    } else {
      entities
          .computeIfAbsent(delivery.persistenceId(), id -> new ArrayDeque<>())
          .add(new Held(group, delivery, delivery.remaining().dividedBy(4)));
      scheduleCheck();
    }
  }

  private void scheduleCheck() {
    if (!isCheckScheduled && !entities.isEmpty()) {
      isCheckScheduled = true;
      timer.accept(CHECK_INTERVAL, this::release);
    }
  }

  /** Delivers the commands whose type has started, and refuses those that can wait no longer. */
  private void release() {
    isCheckScheduled = false;
    for (var queue : entities.values()) {
      if (isTypeStarted.test(queue.getFirst().delivery())) {
        queue.forEach(held -> held.group().deliver(held.delivery()));
        queue.clear();
      } else {
        queue.removeIf(UnknownTypeBuffer::refuseIfDue);
      }
    }
    entities.values().removeIf(Deque::isEmpty);
    scheduleCheck();
  }

  private static boolean refuseIfDue(Held held) {
    var delivery = held.delivery();
    var isDue = delivery.remaining().compareTo(held.reserve()) <= 0;
    if (isDue) {
      delivery.fail(
          new Overloaded(
              "The command to entity "
                  + delivery.persistenceId()
                  + " was not started: the node that leads its group has not started the entity"
                  + " type. Call RaftSharding.init for the type on all nodes, and send the command"
                  + " again."));
    }
    return isDue;
  }

  /** Returns the commands of a group that this node no longer leads to their senders. */
  void leadershipLost(LocalLeader group) {
    for (var queue : entities.values()) {
      if (queue.getFirst().group() == group) {
        queue.forEach(held -> held.delivery().fail(new NotLeader(Optional.empty())));
        queue.clear();
      }
    }
    entities.values().removeIf(Deque::isEmpty);
  }
}
