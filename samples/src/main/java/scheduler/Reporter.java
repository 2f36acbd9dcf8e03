package scheduler;

import io.pekkoraft.Term;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The job that runs on the leader: it sends the report of each period.
 *
 * <p>A periodic timer of this actor would begin anew with each election, and so skip or repeat
 * periods. Instead, {@link Jobs} decides when a period ends, and keeps its report until this actor
 * has confirmed it. A new leader continues with the first report that is not confirmed.
 */
final class Reporter {
  private static final Logger LOG = LoggerFactory.getLogger(Reporter.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private enum Message {
    POLL,
    POLL_ENDED
  }

  private Reporter() {}

  static Behavior<?> create(Term term, RaftGroup jobs) {
    return Behaviors.<Message>setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(Message.POLL);
                  return Behaviors.receiveMessage(
                      message -> {
                        if (message == Message.POLL) {
                          context.pipeToSelf(poll(term, jobs), Reporter::pollEnded);
                        } else {
                          timers.startSingleTimer(Message.POLL, POLL_INTERVAL);
                        }
                        return Behaviors.same();
                      });
                }));
  }

  private static CompletionStage<Void> poll(Term term, RaftGroup jobs) {
    return jobs.read(new Jobs.GetOverview())
        .thenCompose(
            overview -> {
              LOG.info(
                  "Leading in term {}: {} jobs have finished.", term, overview.finishedCount());
              return overview
                  .nextReport()
                  .map(report -> send(report, jobs))
                  .orElse(CompletableFuture.completedStage(null));
            });
  }

  /**
   * The log stands in for another system, such as a mail server. If the leader fails between the
   * two steps, its successor sends the same report again. So a real receiver uses the end of the
   * period as an idempotency key.
   */
  private static CompletionStage<Void> send(Jobs.Report report, RaftGroup jobs) {
    LOG.info("Sending {}.", report);
    return jobs.propose(new Jobs.ConfirmReport(report.periodEnd()))
        .thenAccept(
            isFirst -> {
              if (isFirst) {
                LOG.info("The report for {} is complete.", report.periodEnd());
              }
            });
  }

  private static Message pollEnded(Void result, Throwable failure) {
    if (failure != null) {
      LOG.warn("The reporter will try again: {}", failure.getMessage());
    }
    return Message.POLL_ENDED;
  }
}
