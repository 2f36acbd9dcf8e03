package io.pekkoraft.demo;

import io.pekkoraft.demo.TicketOffice.Buy;
import io.pekkoraft.demo.TicketOffice.Cancel;
import io.pekkoraft.demo.TicketOffice.Reply;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Measures how long the shows of the ticket office accept no writes after a node was killed. The
 * probe repeatedly sells and cancels a seat of each show, until the show has accepted both
 * commands.
 */
final class OutageProbe extends AbstractBehavior<OutageProbe.Message> {
  static final Set<String> SHOWS =
      IntStream.rangeClosed(1, 20).mapToObj(i -> "probe-" + i).collect(Collectors.toSet());

  private static final String CUSTOMER = "prober";
  private static final int SEATS = 100;
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(50);
  private static final Duration LONG_INTERVAL = Duration.ofMillis(200);
  private static final Duration LONG_OUTAGE = Duration.ofSeconds(5);
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(3);

  private final TimerScheduler<Message> timers;
  private final Shows shows;
  private final long killed;
  private final Consumer<Outage> onChange;
  private final Map<String, Integer> inFlight = new HashMap<>();
  private Outage outage;
  private int attempts;

  sealed interface Message {}

  private record StartAttempts() implements Message {}

  private record AttemptEnded(String show, Duration when, boolean succeeded) implements Message {}

  /** Stops the measurement. */
  record Stop() implements Message {}

  private OutageProbe(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      Shows shows,
      long killed,
      Outage outage,
      Consumer<Outage> onChange) {
    super(context);
    this.timers = timers;
    this.shows = shows;
    this.killed = killed;
    this.outage = outage;
    this.onChange = onChange;
  }

  /**
   * @param killed the time of the kill, by {@link System#nanoTime}
   * @param initial the initial state, with the shows to test
   * @param onChange receives the current result
   */
  static Behavior<Message> create(
      Shows shows, long killed, Outage initial, Consumer<Outage> onChange) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(new StartAttempts());
                  return new OutageProbe(context, timers, shows, killed, initial, onChange);
                }));
  }

  /**
   * Sells a seat and cancels it. At least one of the two commands changes the show, unless another
   * client uses the same seat.
   *
   * @param number selects the seat; consecutive numbers select different ones
   * @param timeout the time for each of the two commands
   */
  static CompletionStage<Reply> sellAndCancel(
      Shows shows, String show, int number, Duration timeout) {
    var seat = "" + (char) ('A' + number % SEATS / 10) + (number % 10 + 1);
    return shows
        .<Reply>ask(show, replyTo -> new Buy(seat, CUSTOMER, replyTo), timeout)
        .thenCompose(
            sold -> shows.ask(show, replyTo -> new Cancel(seat, CUSTOMER, replyTo), timeout));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(StartAttempts.class, start -> onStartAttempts())
        .onMessage(AttemptEnded.class, this::onAttemptEnded)
        .onMessage(Stop.class, stop -> onStop())
        .build();
  }

  private Behavior<Message> onStartAttempts() {
    var since = sinceKill();
    if (since.compareTo(MAX_OUTAGE) > 0) {
      return onStop();
    }
    outage.waiting().forEach(this::attempt);
    attempts++;
    var interval = since.compareTo(LONG_OUTAGE) < 0 ? SHORT_INTERVAL : LONG_INTERVAL;
    timers.startSingleTimer(new StartAttempts(), interval);
    return this;
  }

  /** Starts an attempt, unless half of the seats are in use by attempts that have not ended. */
  private void attempt(String show) {
    if (inFlight.getOrDefault(show, 0) >= SEATS / 2) {
      return;
    }
    inFlight.merge(show, 1, Integer::sum);
    var self = getContext().getSelf();
    sellAndCancel(shows, show, attempts, COMMAND_TIMEOUT)
        .whenComplete(
            (answer, failure) -> self.tell(new AttemptEnded(show, sinceKill(), failure == null)));
  }

  private Behavior<Message> onAttemptEnded(AttemptEnded attempt) {
    inFlight.merge(attempt.show(), -1, Integer::sum);
    outage =
        attempt.succeeded()
            ? outage.answered(attempt.show(), attempt.when())
            : outage.failed(attempt.show());
    onChange.accept(outage);
    return outage.state() == Outage.State.OUT ? this : Behaviors.stopped();
  }

  private Behavior<Message> onStop() {
    onChange.accept(outage.givenUp(sinceKill()));
    return Behaviors.stopped();
  }

  private Duration sinceKill() {
    return Duration.ofNanos(System.nanoTime() - killed);
  }
}
