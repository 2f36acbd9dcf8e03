package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Cancel;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import java.time.Duration;
import java.util.HashSet;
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
 * Measures how long the shows of the ticket office accept no writes after a node was killed. An
 * attempt sells a seat and then cancels it. In each round, the probe starts an attempt for every
 * show for which no attempt has succeeded yet, and none is in flight. With more attempts, the probe
 * would overload a slow machine, and keep up the outage that it measures.
 */
final class OutageProbe extends AbstractBehavior<OutageProbe.Message> {
  static final Set<String> SHOWS =
      IntStream.rangeClosed(1, 20).mapToObj(i -> "probe-" + i).collect(Collectors.toSet());

  private static final String CUSTOMER = "prober";
  private static final int SEATS = 100;
  private static final int SEATS_PER_ROW = 10;
  private static final Duration MIN_COMMAND_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration SHORT_ROUND_INTERVAL = Duration.ofMillis(50);
  private static final Duration LONG_ROUND_INTERVAL = Duration.ofMillis(200);
  private static final Duration LONG_ROUND_INTERVAL_AFTER = Duration.ofSeconds(5);
  private static final Duration MAX_PROBE_DURATION = Duration.ofMinutes(3);

  private final TimerScheduler<Message> timers;
  private final Shows shows;
  private final long killedAtNanos;
  private final Consumer<Outage> onChange;
  private final Set<String> inFlight = new HashSet<>();
  private Outage outage;
  private int round;

  sealed interface Message {}

  private record StartRound() implements Message {}

  private record AttemptEnded(String show, Duration sinceKill, boolean succeeded)
      implements Message {}

  /** Stops the measurement. */
  record Stop() implements Message {}

  private OutageProbe(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      Shows shows,
      long killedAtNanos,
      Outage outage,
      Consumer<Outage> onChange) {
    super(context);
    this.timers = timers;
    this.shows = shows;
    this.killedAtNanos = killedAtNanos;
    this.outage = outage;
    this.onChange = onChange;
  }

  /**
   * @param killedAtNanos the time of the kill, by {@link System#nanoTime}
   * @param initial the initial state, with the shows to probe
   * @param onChange receives the outage after each attempt, and when the probe is stopped
   */
  static Behavior<Message> create(
      Shows shows, long killedAtNanos, Outage initial, Consumer<Outage> onChange) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(new StartRound());
                  return new OutageProbe(context, timers, shows, killedAtNanos, initial, onChange);
                }));
  }

  /**
   * Sells a seat and cancels it. At least one of the two commands changes the show, unless another
   * client uses the same seat.
   *
   * @param seatIndex the seat, from 0 (A1) to 99 (J10); a larger index wraps around
   * @param timeout the timeout of each of the two commands
   */
  static CompletionStage<Reply> sellAndCancel(
      Shows shows, String show, int seatIndex, Duration timeout) {
    var seat =
        "" + (char) ('A' + seatIndex % SEATS / SEATS_PER_ROW) + (seatIndex % SEATS_PER_ROW + 1);
    return shows
        .<Reply>ask(show, replyTo -> new Buy(seat, CUSTOMER, replyTo), timeout)
        .thenCompose(
            sold -> shows.ask(show, replyTo -> new Cancel(seat, CUSTOMER, replyTo), timeout));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(StartRound.class, start -> onStartRound())
        .onMessage(AttemptEnded.class, this::onAttemptEnded)
        .onMessage(Stop.class, stop -> onStop())
        .build();
  }

  private Behavior<Message> onStartRound() {
    var elapsed = sinceKill();
    if (elapsed.compareTo(MAX_PROBE_DURATION) > 0) {
      return onStop();
    }
    outage.waiting().forEach(this::startAttempt);
    round++;
    var interval =
        elapsed.compareTo(LONG_ROUND_INTERVAL_AFTER) < 0
            ? SHORT_ROUND_INTERVAL
            : LONG_ROUND_INTERVAL;
    timers.startSingleTimer(new StartRound(), interval);
    return this;
  }

  /** The timeout grows with the outage, so that a slow show does not count as down forever. */
  private void startAttempt(String show) {
    if (!inFlight.add(show)) {
      return;
    }
    var timeout = MIN_COMMAND_TIMEOUT.plus(sinceKill().dividedBy(5));
    var self = getContext().getSelf();
    sellAndCancel(shows, show, round, timeout)
        .whenComplete(
            (reply, failure) -> self.tell(new AttemptEnded(show, sinceKill(), failure == null)));
  }

  private Behavior<Message> onAttemptEnded(AttemptEnded attempt) {
    inFlight.remove(attempt.show());
    outage =
        attempt.succeeded()
            ? outage.writeAccepted(attempt.show(), attempt.sinceKill())
            : outage.writeFailed(attempt.show());
    onChange.accept(outage);
    return outage.state() == Outage.State.ONGOING ? this : Behaviors.stopped();
  }

  private Behavior<Message> onStop() {
    onChange.accept(outage.probeStopped(sinceKill()));
    return Behaviors.stopped();
  }

  private Duration sinceKill() {
    return Duration.ofNanos(System.nanoTime() - killedAtNanos);
  }
}
