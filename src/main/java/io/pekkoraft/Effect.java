package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a command, as returned by a {@link CommandHandler}: the result for the caller, and
 * the changes that the command makes. An effect can replace the state, start and cancel {@linkplain
 * Builder#thenStartTimer timers}, and {@linkplain Builder#thenPublish publish} values to
 * subscribers. The changes are applied atomically. This class is immutable.
 *
 * <pre>{@code
 * Effect().persist(seats.reserve(seat))
 *     .thenStartTimer("seat-" + seat, Duration.ofMinutes(10), new Release(seat))
 *     .thenPublish(new Reserved(seat))
 *     .thenReply(true);
 * }</pre>
 *
 * <p>An effect only describes the changes and does not perform them, so a test can call a handler
 * and inspect the returned effect.
 *
 * @param <Result> the type of the command's result
 * @param <State> the type of the replicated state
 */
public final class Effect<Result, State> {
  private final Builder<State> changes;
  private final Result result;

  private Effect(Builder<State> changes, Result result) {
    this.changes = changes;
    this.result =
        requireNonNull(
            result, "result must not be null; reply with Done.done() if the command has no result");
  }

  /** Returns the new state, or empty if the effect does not replace the state. */
  public Optional<State> newState() {
    return Optional.ofNullable(changes.state);
  }

  /** Returns the result that the sender of the command receives. The result is never null. */
  public Result result() {
    return result;
  }

  /**
   * Returns the timers that the command starts or cancels, in the order in which these changes are
   * applied.
   */
  @ApiMayChange
  public List<TimerChange> timers() {
    return Link.toList(changes.timers, Function.identity());
  }

  /**
   * Returns the values that the command publishes, in the order in which they were added to the
   * effect.
   */
  public List<Object> published() {
    return Link.toList(changes.published, Published::value);
  }

  /**
   * Returns the key of each of the {@link #published} values. A value that was published without a
   * key has the empty key.
   */
  public List<String> publishedKeys() {
    return Link.toList(changes.published, Published::key);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "Effect[newState=%s, result=%s, timers=%s, published=%s]",
        newState(),
        result,
        timers(),
        published());
  }

  /** Creates effects. A command handler obtains the factory from {@link StateMachine#Effect()}. */
  public static final class Factory<State> {
    Factory() {}

    /**
     * Returns an effect that replies with {@code result}, which must not be null, and changes
     * nothing.
     */
    public <Result> Effect<Result, State> reply(Result result) {
      return none().thenReply(result);
    }

    /**
     * Returns a builder for an effect that replaces the current state with {@code state}. Call
     * {@link Builder#thenReply} to complete the effect.
     */
    public Builder<State> persist(State state) {
      return new Builder<>(requireNonNull(state, "state must not be null"), null, null);
    }

    /**
     * Returns a builder for an effect that leaves the state unchanged. Call {@link
     * Builder#thenReply} to complete the effect.
     */
    public Builder<State> none() {
      return new Builder<>(null, null, null);
    }
  }

  /**
   * Collects the changes of an effect until {@link #thenReply} adds the result. A builder is
   * immutable, so each method that adds a change returns a new builder.
   */
  public static final class Builder<State> {
    private final @Nullable State state;
    private final @Nullable Link<TimerChange> timers;
    private final @Nullable Link<Published> published;

    private Builder(
        @Nullable State state,
        @Nullable Link<TimerChange> timers,
        @Nullable Link<Published> published) {
      this.state = state;
      this.timers = timers;
      this.published = published;
    }

    /**
     * Starts a timer that applies {@code command} once, when {@code delay} has elapsed. The timer
     * replaces any pending timer of the same name. Timers are replicated, so they survive elections
     * and restarts. The timer may fire late, but never early. No caller receives the result of the
     * timer's command.
     *
     * @throws IllegalArgumentException if the name or the delay is outside the limits of {@link
     *     TimerChange.Start}
     */
    public Builder<State> thenStartTimer(String name, Duration delay, Command<?> command) {
      var start = new TimerChange.Start(name, delay, command);
      return new Builder<>(state, new Link<>(timers, start), published);
    }

    /**
     * Starts a timer that applies {@code command} once, when the leader's wall clock has reached
     * {@code time}. The {@linkplain CommandContext#timestamp() timestamp} of that command is never
     * before {@code time}. If {@code time} is in the past, or passes while the Raft group is down,
     * the timer fires as soon as possible. The timer replaces any pending timer of the same name.
     *
     * <p>Use this method for calendar dates, such as the end of an auction. A leader whose clock is
     * ahead fires the timer early, so use {@link #thenStartTimer} for leases and timeouts.
     *
     * @throws IllegalArgumentException if the name is outside the limits of {@link
     *     TimerChange.StartAt}
     */
    public Builder<State> thenStartTimerAt(String name, Instant time, Command<?> command) {
      var start = new TimerChange.StartAt(name, time, command);
      return new Builder<>(state, new Link<>(timers, start), published);
    }

    /**
     * Cancels the timer with the given name, if it is pending. The command of a canceled timer is
     * never applied.
     */
    public Builder<State> thenCancelTimer(String name) {
      return new Builder<>(state, new Link<>(timers, new TimerChange.Cancel(name)), published);
    }

    /**
     * Publishes a value to the subscribers of the Raft group (see {@code RaftGroup.subscribe}).
     *
     * <p>If the value cannot be serialized, or if the values of one command together exceed 512
     * KiB, the command still takes effect, but its published values are lost. The subscriptions
     * then fail, and the peer reports the cause in its log output and its status. Each value counts
     * as its serialized size plus 64 bytes. If serialization fails for a reason that depends on the
     * process, such as a missing class, the peer instead stops applying commands.
     *
     * @param value an immutable value that Pekko Serialization supports; must not be null
     */
    public Builder<State> thenPublish(Object value) {
      return thenPublish("", value);
    }

    /**
     * Publishes a value like {@link #thenPublish(Object)}, but under a key by which subscribers can
     * {@linkplain Keys select} it. If the value is lost, only the subscriptions that select its key
     * fail. One command may publish 4 MiB under keys, of which a subscriber can receive 512 KiB.
     *
     * @throws IllegalArgumentException if the key is longer than {@link Keys#MAX_LENGTH}
     */
    public Builder<State> thenPublish(String key, Object value) {
      Keys.requireValidLength(key);
      requireNonNull(value, "value must not be null");
      return new Builder<>(state, timers, new Link<>(published, new Published(key, value)));
    }

    /**
     * Returns the complete effect, which replies with {@code result}. The result must not be null.
     */
    public <Result> Effect<Result, State> thenReply(Result result) {
      return new Effect<>(this, result);
    }
  }

  private record Published(String key, Object value) {}

  /**
   * An immutable linked list, to which a builder can append an element without copying the earlier
   * elements. Null represents the empty list.
   */
  private record Link<T>(@Nullable Link<T> earlier, T last) {
    static <T, R> List<R> toList(@Nullable Link<T> end, Function<T, R> part) {
      if (end == null) {
        return List.of();
      }
      var list = new ArrayList<R>();
      for (var link = end; link != null; link = link.earlier) {
        list.add(part.apply(link.last));
      }
      Collections.reverse(list);
      return Collections.unmodifiableList(list);
    }
  }
}
