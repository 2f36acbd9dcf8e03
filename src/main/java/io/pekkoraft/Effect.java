package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a command: its result, and what it changes. An effect can replace the state, start
 * and cancel timers, and publish values. Either all of that takes place, or none of it. Immutable.
 *
 * <pre>{@code
 * Effect().persist(seats.reserve(seat))
 *     .thenStartTimer("seat-" + seat, Duration.ofMinutes(10), new Release(seat))
 *     .thenPublish(new Reserved(seat))
 *     .thenReply(true);
 * }</pre>
 *
 * <p>An effect only describes these changes, so a test can call a handler and inspect them.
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

  /** The new state; empty if the command does not change the state. */
  public Optional<State> newState() {
    return Optional.ofNullable(changes.state);
  }

  /** The result that the caller receives; not null. */
  public Result result() {
    return result;
  }

  /** The starts and cancellations of timers, in the order in which they take place. */
  @ApiMayChange
  public List<TimerChange> timers() {
    return Link.toList(changes.timers);
  }

  /** The values that the command publishes, in their order. */
  public List<Object> published() {
    return Link.toList(changes.published);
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

  /** Creates effects; see {@link StateMachine#Effect()}. */
  public static final class Factory<State> {
    Factory() {}

    /** Replies with {@code result}, which must not be null, and changes nothing. */
    public <Result> Effect<Result, State> reply(Result result) {
      return none().thenReply(result);
    }

    /** Begins an effect that replaces the state. {@link Builder#thenReply} completes it. */
    public Builder<State> persist(State state) {
      return new Builder<>(requireNonNull(state, "state must not be null"), null, null);
    }

    /** Begins an effect that keeps the state. {@link Builder#thenReply} completes it. */
    public Builder<State> none() {
      return new Builder<>(null, null, null);
    }
  }

  /** An effect that has no result yet. Immutable: each method returns a new builder. */
  public static final class Builder<State> {
    private final @Nullable State state;
    private final @Nullable Link<TimerChange> timers;
    private final @Nullable Link<Object> published;

    private Builder(
        @Nullable State state,
        @Nullable Link<TimerChange> timers,
        @Nullable Link<Object> published) {
      this.state = state;
      this.timers = timers;
      this.published = published;
    }

    /**
     * Starts a timer that applies {@code command} once, when {@code delay} has elapsed. It replaces
     * a pending timer of the same name. The timer is replicated, so it survives elections and
     * restarts. It may be late, and is never early. No caller receives the command's result.
     *
     * @throws IllegalArgumentException see {@link TimerChange.Start}
     */
    public Builder<State> thenStartTimer(String name, Duration delay, Command<?> command) {
      var start = new TimerChange.Start(name, delay, command);
      return new Builder<>(state, new Link<>(timers, start), published);
    }

    /**
     * Starts a timer that applies {@code command} once, when the leader's wall clock has reached
     * {@code time}. The {@linkplain CommandContext#timestamp() timestamp} of that command is never
     * before {@code time}. If the instant is in the past, or passes while the group is down, the
     * timer fires as soon as possible. It replaces a pending timer of the same name.
     *
     * <p>Use this method for calendar dates, such as the end of an auction. A leader whose clock is
     * ahead fires the timer early, so use {@link #thenStartTimer} for leases and timeouts.
     *
     * @throws IllegalArgumentException see {@link TimerChange.StartAt}
     */
    public Builder<State> thenStartTimerAt(String name, Instant time, Command<?> command) {
      var start = new TimerChange.StartAt(name, time, command);
      return new Builder<>(state, new Link<>(timers, start), published);
    }

    /** Cancels the timer of this name, if it is pending. Its command is then never applied. */
    public Builder<State> thenCancelTimer(String name) {
      return new Builder<>(state, new Link<>(timers, new TimerChange.Cancel(name)), published);
    }

    /**
     * Publishes a value to the subscribers of the group: see {@code RaftGroup.subscribe}. If the
     * value can't be serialized, or if all values of the command exceed 512 KiB, the command still
     * takes effect. Its values are then lost: the subscribers fail, and the log and the status name
     * the cause. Each value counts as its serialized size plus 64 bytes.
     *
     * @param value an immutable value that Pekko Serialization supports; not null
     */
    public Builder<State> thenPublish(Object value) {
      requireNonNull(value, "value must not be null");
      return new Builder<>(state, timers, new Link<>(published, value));
    }

    /** Completes the effect: replies with {@code result}, which must not be null. */
    public <Result> Effect<Result, State> thenReply(Result result) {
      return new Effect<>(this, result);
    }
  }

  /** A list that grows at its end without a copy. The empty list is null. */
  private record Link<T>(@Nullable Link<T> earlier, T last) {
    static <T> List<T> toList(@Nullable Link<T> end) {
      if (end == null) {
        return List.of();
      }
      var list = new ArrayList<T>();
      for (var link = end; link != null; link = link.earlier) {
        list.add(link.last);
      }
      Collections.reverse(list);
      return Collections.unmodifiableList(list);
    }
  }
}
