package counter;

import io.pekkoraft.Term;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The leader's job: it logs the counter once a second. */
final class Reporter {
  private static final Logger LOG = LoggerFactory.getLogger(Reporter.class);

  private sealed interface Message {}

  private record Tick() implements Message {}

  private record Result(String text) implements Message {}

  private Reporter() {}

  static Behavior<?> create(Term term, RaftGroup counter) {
    return Behaviors.<Message>setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  timers.startTimerWithFixedDelay(new Tick(), Duration.ofSeconds(1));
                  return Behaviors.receiveMessage(
                      message -> {
                        if (message instanceof Result result) {
                          LOG.info("Leading in term {}: {}", term, result.text());
                        } else {
                          context.pipeToSelf(
                              counter.read(new FencedCounter.Get()), Reporter::result);
                        }
                        return Behaviors.same();
                      });
                }));
  }

  private static Result result(FencedCounter.State state, Throwable failure) {
    return new Result(
        failure == null
            ? "the counter is " + state.value() + " after " + state.writes() + " writes."
            : failure.getMessage());
  }
}
