package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A command that is being delivered to an entity.
 *
 * @param clock the clock of this node, in nanoseconds
 * @param deadline when the sender stops waiting, in nanoseconds of that clock
 * @param state the progress of the command; shared by all copies of the delivery
 */
public record CommandDelivery(
    String persistenceId,
    Object command,
    DeliveryListener listener,
    LongSupplier clock,
    long deadline,
    AtomicReference<DeliveryState> state) {

  /** The progress of a command. It shows whether a command that timed out may have taken effect. */
  enum DeliveryState {
    /** The command has had no effect, and waits for a leader of its group. */
    WAITS_FOR_LEADER,
    /** The command has had no effect, and waits for earlier commands. */
    WAITS_FOR_EARLIER,
    /**
     * The command was sent to another node or passed to the entity's command handler, and may take
     * effect.
     */
    STARTED,
    /** The command timed out while no leader was known, and must not be started any more. */
    CANCELLED_WAITING_FOR_LEADER,
    /**
     * The command timed out while it waited for earlier commands, and must not be started any more.
     */
    CANCELLED_WAITING_FOR_EARLIER;

    private boolean isCancelled() {
      return this == CANCELLED_WAITING_FOR_LEADER || this == CANCELLED_WAITING_FOR_EARLIER;
    }

    private DeliveryState cancelled() {
      return switch (this) {
        case WAITS_FOR_LEADER -> CANCELLED_WAITING_FOR_LEADER;
        case WAITS_FOR_EARLIER -> CANCELLED_WAITING_FOR_EARLIER;
        default -> this;
      };
    }
  }

  /** A command from another node, which has not been deserialized yet. */
  record Serialized(Supplier<Object> deserializer) {}

  /**
   * The command. For a command from another node, each call runs the application's serializer.
   *
   * @throws RaftException.CommandRefused if the command can't be deserialized on this node
   */
  @Override
  public Object command() {
    return command instanceof Serialized serialized ? serialized.deserializer().get() : command;
  }

  public static CommandDelivery of(
      String persistenceId, Object command, DeliveryListener listener, Duration timeout) {
    return of(System::nanoTime, persistenceId, command, listener, timeout);
  }

  public static CommandDelivery of(
      LongSupplier clock,
      String persistenceId,
      Object command,
      DeliveryListener listener,
      Duration timeout) {
    return new CommandDelivery(
        persistenceId,
        command,
        listener,
        clock,
        clock.getAsLong() + timeout.toNanos(),
        new AtomicReference<>(DeliveryState.WAITS_FOR_LEADER));
  }

  CommandDelivery withListener(DeliveryListener other) {
    return new CommandDelivery(persistenceId, command, other, clock, deadline, state);
  }

  /** The time until the deadline; negative after it. */
  public Duration remaining() {
    return Duration.ofNanos(deadline - clock.getAsLong());
  }

  boolean isCancelled() {
    return state.get().isCancelled();
  }

  boolean isExpired() {
    return deadline - clock.getAsLong() < 0;
  }

  /**
   * Marks the command as started. Must be called before the command is sent to another node or
   * passed to the command handler.
   *
   * @return false when the command was cancelled and must be dropped
   */
  boolean start() {
    return state.updateAndGet(current -> current.isCancelled() ? current : DeliveryState.STARTED)
        == DeliveryState.STARTED;
  }

  /** Records that the command has had no effect so far, and why it waits. */
  void waitsFor(DeliveryState reason) {
    state.updateAndGet(current -> current.isCancelled() ? current : reason);
  }

  /**
   * Cancels the command unless it was started.
   *
   * @return the error for the sender, which says why the command was not started; empty if the
   *     command was started, in which case its outcome is unknown
   */
  public Optional<RaftException> cancel() {
    return switch (state.updateAndGet(DeliveryState::cancelled)) {
      case CANCELLED_WAITING_FOR_LEADER ->
          Optional.of(
              new NotLeader(
                  "No leader was found in time for the group of entity "
                      + persistenceId
                      + ". The command was not started. Send it again later. If the group is"
                      + " available, call RaftSharding.init on all nodes, because the node of its"
                      + " leader runs no entities.",
                  Optional.empty()));
      case CANCELLED_WAITING_FOR_EARLIER ->
          Optional.of(
              new Overloaded(
                  "The command to entity "
                      + persistenceId
                      + " was not started in time, because earlier commands took too long. Send it"
                      + " again later."));
      default -> Optional.empty();
    };
  }

  void fail(Throwable reason) {
    listener.failed(reason);
  }

  void handled() {
    listener.handled();
  }
}
