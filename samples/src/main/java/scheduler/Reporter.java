package scheduler;

import io.pekkoraft.RaftException;
import io.pekkoraft.Term;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
 *
 * <p>If a report can't be sent, this actor fails, and Pekko Raft restarts it. If it keeps failing,
 * the status shows that, and another node takes over.
 */
final class Reporter {
  private static final Logger LOG = LoggerFactory.getLogger(Reporter.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /**
   * Another system, such as a mail server. If the leader fails before it has confirmed a report,
   * its successor sends that report again. So a real receiver uses the end of the period as an
   * idempotency key.
   */
  interface Receiver {
    CompletionStage<Void> send(Jobs.Report report);
  }

  private sealed interface Message {}

  private record Poll() implements Message {}

  private record PollEnded(Optional<Throwable> failure) implements Message {}

  private Reporter() {}

  static Behavior<?> create(Term term, RaftGroup jobs, Receiver receiver) {
    return Behaviors.<Message>setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(new Poll());
                  return Behaviors.receiveMessage(
                      message -> {
                        if (message instanceof PollEnded ended) {
                          ended.failure().ifPresent(Reporter::onFailure);
                          timers.startSingleTimer(new Poll(), POLL_INTERVAL);
                        } else {
                          context.pipeToSelf(
                              poll(term, jobs, receiver),
                              (done, failure) -> new PollEnded(Optional.ofNullable(failure)));
                        }
                        return Behaviors.same();
                      });
                }));
  }

  /** The receiver of this sample only writes to the log. */
  static CompletionStage<Void> log(Jobs.Report report) {
    LOG.info("Sending {}.", report);
    return CompletableFuture.completedStage(null);
  }

  private static CompletionStage<Void> poll(Term term, RaftGroup jobs, Receiver receiver) {
    return jobs.read(new Jobs.GetOverview())
        .thenCompose(
            overview -> {
              LOG.info(
                  "Leading in term {}: {} jobs have finished.", term, overview.finishedCount());
              return overview
                  .nextReport()
                  .map(report -> receiver.send(report).thenCompose(sent -> confirm(report, jobs)))
                  .orElse(CompletableFuture.completedStage(null));
            });
  }

  private static CompletionStage<Void> confirm(Jobs.Report report, RaftGroup jobs) {
    return jobs.propose(new Jobs.ConfirmReport(report.periodEnd()))
        .thenAccept(
            isFirst -> {
              if (isFirst) {
                LOG.info("The report for {} is complete.", report.periodEnd());
              }
            });
  }

  /** A failure of the group, for example during an election, is no reason to avoid this node. */
  private static void onFailure(Throwable failure) {
    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (!(cause instanceof RaftException)) {
      throw new IllegalStateException("A report could not be sent: " + cause, cause);
    }
    LOG.warn("The reporter will try again: {}", cause.getMessage());
  }
}
