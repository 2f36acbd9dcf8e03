package io.pekkoraft;

/**
 * A command that only a timer may send, such as the expiry of a reservation. If a client proposes
 * it, the leader rejects it with {@link RaftException.CommandRefused.Reason#TIMER_COMMAND}.
 *
 * <pre>{@code
 * record Expire(String seat) implements TimerCommand<Done>, CborSerializable {}
 * }</pre>
 *
 * <p>A timer can also send any other {@link Command}, but its handler cannot tell the timer from a
 * client. Adding this interface to an existing class does not change its serialized form.
 *
 * @param <Result> the type of the result, which nobody receives
 */
public interface TimerCommand<Result> extends Command<Result> {}
