package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.entity.region.CommandDelivery.DeliveryState;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The channel for commands to the entities of one group. The commands to an entity keep their
 * order. A command is repeated only after {@link NotLeader}, so it never runs twice. While this
 * node leads, commands go straight to the group's processor.
 */
final class CommandChannel extends LeaderChannel<CommandDelivery> {
  /** For a node: the default {@code buffer-size} of Pekko Cluster Sharding. */
  private static final int MAX_WAITING = 100_000;

  /** For a node. It leaves room for other requests, and for other senders at the receiver. */
  private static final int MAX_IN_FLIGHT = 8192;

  private final LocalLeader local;
  private final CommandRouter router;
  private final Shared shared;
  private final Consumer<Runnable> region;

  /** The state that the channels of a region have in common. */
  static final class Shared {
    boolean isStarted;

    /** The error for each further command; null while the region works. */
    @Nullable Function<CommandDelivery, Throwable> refusal;

    private int waiting;
    private int inFlight;
  }

  /**
   * @param region runs a task in the region's actor; thread-safe
   */
  CommandChannel(
      int group,
      LocalLeader local,
      CommandRouter router,
      Shared shared,
      LongSupplier nanoTime,
      BiConsumer<Duration, Runnable> timer,
      Consumer<Runnable> region) {
    super(group, router, nanoTime, timer);
    this.local = local;
    this.router = router;
    this.shared = shared;
    this.region = region;
  }

  LocalLeader local() {
    return local;
  }

  @Override
  protected boolean hasLeader() {
    return local.isLedHere() || super.hasLeader();
  }

  @Override
  protected boolean hasCapacity(PeerId peer) {
    return shared.inFlight < MAX_IN_FLIGHT && router.hasCapacity(peer);
  }

  @Override
  protected SendResult send(CommandDelivery delivery) {
    var id = delivery.persistenceId();
    if (!shared.isStarted || local.isChangingLeader()) {
      return SendResult.WAIT_FOR_LEADER;
    }
    if (local.isBusy(id)) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    if (!local.isLedHere()) {
      return super.send(delivery);
    }
    if (hasInFlight(id)) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    local.deliver(delivery);
    return SendResult.DONE;
  }

  @Override
  protected boolean transmit(Attempt<CommandDelivery> attempt) {
    var delivery = attempt.request();
    if (!delivery.start()) {
      return false;
    }
    var reply = router.send(attempt.peer(), attempt.stream(), delivery);
    if (reply.isEmpty()) {
      delivery.waitsFor(DeliveryState.WAITS_FOR_LEADER);
      return false;
    }
    shared.inFlight++;
    reply
        .get()
        .whenComplete((status, lost) -> region.accept(() -> onOutcome(attempt, status, lost)));
    return true;
  }

  private void onOutcome(
      Attempt<CommandDelivery> attempt, StatusReply<byte[]> status, @Nullable Throwable lost) {
    shared.inFlight--;
    var delivery = attempt.request();
    if (lost != null) {
      delivery.fail(
          new OutcomeUnknown(
              String.format(
                  Locale.ROOT,
                  "The node of peer %s has not answered a command to entity %s, which may still"
                      + " take effect: %s",
                  attempt.peer(),
                  delivery.persistenceId(),
                  Causes.unwrapped(lost).getMessage())));
      finished(attempt, new TimeoutException(), false);
    } else if (status.isSuccess()) {
      delivery.listener().handledRemotely(status.getValue());
      finished(attempt, null, false);
    } else if (status.getError() instanceof NotLeader) {
      finished(attempt, status.getError(), true);
    } else {
      delivery.fail(status.getError());
      finished(attempt, status.getError(), false);
    }
  }

  @Override
  protected boolean failIfExpired(CommandDelivery delivery) {
    if (shared.refusal != null) {
      delivery.fail(shared.refusal.apply(delivery));
      return true;
    }
    if (delivery.isExpired()) {
      delivery.cancel().ifPresent(delivery::fail);
      return true;
    }
    return delivery.isCancelled();
  }

  @Override
  protected boolean refuseToQueue(CommandDelivery delivery, boolean waitsForLeader) {
    delivery.waitsFor(
        waitsForLeader ? DeliveryState.WAITS_FOR_LEADER : DeliveryState.WAITS_FOR_EARLIER);
    if (shared.waiting < MAX_WAITING) {
      shared.waiting++;
      return false;
    }
    delivery.fail(
        new Overloaded(
            String.format(
                Locale.ROOT,
                "The command to entity %s was not started: it would have to wait for %s, but %d"
                    + " commands already wait on this node. Send it again later.",
                delivery.persistenceId(),
                waitsForLeader ? "a leader" : "earlier commands",
                MAX_WAITING)));
    return true;
  }

  @Override
  protected void dequeued() {
    shared.waiting--;
  }
}
