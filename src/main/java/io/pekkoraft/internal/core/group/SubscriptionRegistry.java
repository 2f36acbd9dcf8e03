package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.CallOrder;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * What the subscriptions of one actor system share: their limit, and their order with its commands.
 * Thread-safe.
 *
 * <p>A subscription "from now on" has to ask the group for its current index. A command that the
 * application proposes right after it has started the stream could overtake that question, and its
 * values would be missed. So such a command is held back until the answer has arrived.
 */
public final class SubscriptionRegistry implements Extension {
  private static final ExtensionKey<SubscriptionRegistry> ID =
      new ExtensionKey<>(SubscriptionRegistry::new);

  private final AtomicInteger running = new AtomicInteger();
  private final AtomicLong lastNumber = new AtomicLong();

  /** For each group, the subscriptions that are opening, and the commands that are held back. */
  private final CallOrder order;

  private SubscriptionRegistry(ActorSystem<?> system) {
    this.order = new CallOrder(RaftDispatchers.clients(system));
  }

  public static SubscriptionRegistry get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Counts a new subscription, unless there are {@code max} already. */
  boolean tryAdd(int max) {
    return running.getAndUpdate(count -> count < max ? count + 1 : count) < max;
  }

  void remove() {
    running.decrementAndGet();
  }

  long nextNumber() {
    return lastNumber.incrementAndGet();
  }

  /** Holds the later commands for {@code group} back until {@code opened} has completed. */
  void holdCommandsUntil(String group, CompletionStage<?> opened) {
    order.run(group, () -> opened);
  }

  /** Sends a command when the earlier subscriptions are open. Held commands keep their order. */
  public <R> CompletionStage<R> whenOpen(String group, Supplier<CompletionStage<R>> send) {
    if (order.isIdle(group)) {
      return send.get();
    }
    // The next command waits until this one is sent, and not for its result.
    return order
        .run(group, () -> CompletableFuture.completedFuture(send.get()))
        .thenCompose(Function.identity());
  }
}
