package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.CallOrder;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Coordinates the subscriptions of one actor system. A subscription delivers the values that a
 * group's state machine publishes while it applies commands. The registry limits the number of
 * subscriptions, and orders new subscriptions relative to the commands that this actor system
 * proposes. This class is thread-safe.
 *
 * <p>A subscription that starts "from now on" first has to ask the group for its current log index.
 * A command that the application proposes right after subscribing could overtake that request, and
 * the subscriber would miss the values that the command publishes. Such a command is therefore
 * normally delayed until the group has answered and the subscription is open.
 */
public final class SubscriptionRegistry implements Extension {
  private static final ExtensionKey<SubscriptionRegistry> ID =
      new ExtensionKey<>(SubscriptionRegistry::new);

  private final AtomicInteger running = new AtomicInteger();
  private final AtomicLong lastNumber = new AtomicLong();
  private final Map<String, Integer> delayed = new ConcurrentHashMap<>();

  /**
   * A queue for each group, which contains the subscriptions that are being opened and the commands
   * that wait for them.
   */
  private final CallOrder order;

  private SubscriptionRegistry(ActorSystem<?> system) {
    this.order = new CallOrder(RaftDispatchers.clients(system));
  }

  public static SubscriptionRegistry get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Counts a new subscription and returns true, or returns false if there are already {@code max}
   * subscriptions.
   */
  boolean tryAdd(int max) {
    return running.getAndUpdate(count -> count < max ? count + 1 : count) < max;
  }

  void remove() {
    running.decrementAndGet();
  }

  long nextNumber() {
    return lastNumber.incrementAndGet();
  }

  /**
   * Makes {@link #whenOpen} delay later commands for {@code group} until {@code opened} has
   * completed.
   */
  void holdCommandsUntil(String group, CompletionStage<?> opened) {
    order.run(group, () -> opened);
  }

  boolean holdsCommands(String group) {
    return !order.isIdle(group);
  }

  /** Like {@link #whenOpen}, but fails with {@code Overloaded} if too many commands are delayed. */
  public <R> CompletionStage<R> proposeWhenOpen(
      String group, int maxDelayed, Supplier<CompletionStage<R>> send) {
    if (order.isIdle(group)) {
      return send.get();
    }
    if (delayed.merge(group, 1, Integer::sum) > maxDelayed) {
      endDelay(group);
      return CompletableFuture.failedFuture(
          RequestLimit.refusal(maxDelayed, "commands for group " + group));
    }
    return whenOpen(
        group,
        () -> {
          endDelay(group);
          return send.get();
        });
  }

  private void endDelay(String group) {
    delayed.computeIfPresent(group, (_, count) -> count == 1 ? null : count - 1);
  }

  /**
   * Sends a command as soon as the earlier subscriptions to {@code group} that start "from now on"
   * have opened or failed. Delayed commands are sent in their original order.
   */
  public <R> CompletionStage<R> whenOpen(String group, Supplier<CompletionStage<R>> send) {
    if (order.isIdle(group)) {
      return send.get();
    }
    // Wrap the result in a completed future, so that the next command waits only until this command
    // has been sent, and not for its result.
    return order
        .run(group, () -> CompletableFuture.completedFuture(send.get()))
        .thenCompose(Function.identity());
  }
}
