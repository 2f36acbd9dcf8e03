package scheduler;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.Done;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/**
 * The replicated state of the scheduler: a queue of jobs, and the reports that have to be sent.
 *
 * <p>Jobs run one at a time, in the order of their submission. A job that has not started by its
 * deadline expires. At the end of each period, the jobs that have ended move into a report.
 */
public final class Jobs extends StateMachine<Jobs.State> {
  static final Duration PERIOD = Duration.ofSeconds(10);

  sealed interface Job {}

  record Waiting(Instant submittedAt) implements Job {}

  /**
   * @param token the fencing token of the worker that runs the job
   */
  record Running(long token) implements Job {}

  record Finished(Instant at) implements Job {}

  record Expired(Instant at) implements Job {}

  /** The ids of the jobs that have ended in one period. */
  record Report(Instant periodEnd, List<Long> finished, List<Long> expired) {}

  /**
   * @param jobs the jobs by their ids, until they are in a report
   * @param finishedCount the number of all jobs that have ever finished
   * @param highestToken the token of the latest worker. Workers with a lower one have lost the lock
   */
  record State(
      TreePMap<Long, Job> jobs,
      long lastId,
      long finishedCount,
      long highestToken,
      PVector<Report> unsent)
      implements CborSerializable {
    State with(long id, Job job) {
      return new State(
          jobs.plus(id, job),
          Math.max(lastId, id),
          finishedCount + (job instanceof Finished ? 1 : 0),
          job instanceof Running running ? running.token() : highestToken,
          unsent);
    }

    State withReports(TreePMap<Long, Job> remaining, PVector<Report> reports) {
      return new State(remaining, lastId, finishedCount, highestToken, reports);
    }
  }

  /** Adds a job to the queue, and returns its id. */
  record Submit(Duration startWithin) implements Command<Long>, CborSerializable {}

  /** Starts the oldest job that has not ended, and returns its id. */
  record StartNext(long token) implements Command<Optional<Long>>, CborSerializable {}

  /** Returns false if a later worker has taken the job over. */
  record Finish(long id, long token) implements Command<Boolean>, CborSerializable {}

  /** Returns false if the report was confirmed before. */
  record ConfirmReport(Instant periodEnd) implements Command<Boolean>, CborSerializable {}

  /** The command of a job's deadline timer. */
  record Expire(long id) implements Command<Done>, CborSerializable {}

  /** The command of the schedule's timer. */
  record EndPeriod(Instant end) implements Command<Done>, CborSerializable {}

  record GetOverview() implements Query<Overview>, CborSerializable {}

  record Overview(long finishedCount, Optional<Report> nextReport) {}

  @Override
  public State emptyState() {
    return new State(TreePMap.<Long, Job>empty(), 0, 0, 0, TreePVector.empty());
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Submit.class, this::submit)
        .onCommand(StartNext.class, this::startNext)
        .onCommand(Finish.class, this::finish)
        .onCommand(Expire.class, this::expire)
        .onCommand(EndPeriod.class, this::endPeriod)
        .onCommand(ConfirmReport.class, this::confirmReport)
        .build();
  }

  /** The deadline is a delay, so a wall clock that jumps expires no job. */
  private Effect<Long, State> submit(CommandContext context, State state, Submit submit) {
    var id = state.lastId() + 1;
    var effect =
        Effect()
            .persist(state.with(id, new Waiting(context.timestamp())))
            .thenStartTimer("deadline-" + id, submit.startWithin(), new Expire(id));
    // The first job starts the schedule, which then continues by itself.
    return (id == 1 ? schedulePeriodEnd(effect, context) : effect).thenReply(id);
  }

  /** A job that is still running belongs to a worker that has lost the lock, so it runs again. */
  private Effect<Optional<Long>, State> startNext(State state, StartNext start) {
    if (start.token() < state.highestToken()) {
      return Effect().reply(Optional.empty());
    }
    var next =
        state.jobs().entrySet().stream()
            .filter(job -> job.getValue() instanceof Waiting || job.getValue() instanceof Running)
            .map(Map.Entry::getKey)
            .findFirst();
    if (next.isEmpty()) {
      return Effect().reply(Optional.empty());
    }
    return Effect()
        .persist(state.with(next.get(), new Running(start.token())))
        .thenCancelTimer("deadline-" + next.get())
        .thenReply(next);
  }

  private Effect<Boolean, State> finish(CommandContext context, State state, Finish finish) {
    if (!new Running(finish.token()).equals(state.jobs().get(finish.id()))) {
      return Effect().reply(false);
    }
    return Effect()
        .persist(state.with(finish.id(), new Finished(context.timestamp())))
        .thenReply(true);
  }

  private Effect<Done, State> expire(CommandContext context, State state, Expire expire) {
    return Effect()
        .persist(state.with(expire.id(), new Expired(context.timestamp())))
        .thenReply(Done.done());
  }

  /** The timer is replicated, so each period ends once, whichever peer leads at that time. */
  private Effect<Done, State> endPeriod(CommandContext context, State state, EndPeriod period) {
    var report =
        new Report(period.end(), idsOf(Finished.class, state), idsOf(Expired.class, state));
    var remaining = state.jobs().minusAll(report.finished()).minusAll(report.expired());
    var effect = Effect().persist(state.withReports(remaining, state.unsent().plus(report)));
    return schedulePeriodEnd(effect, context).thenReply(Done.done());
  }

  private static List<Long> idsOf(Class<? extends Job> type, State state) {
    return state.jobs().keySet().stream()
        .filter(id -> type.isInstance(state.jobs().get(id)))
        .toList();
  }

  /**
   * Sets the timer to the end of the current period. Periods in which the group was down are
   * skipped.
   */
  private static Effect.Builder<State> schedulePeriodEnd(
      Effect.Builder<State> effect, CommandContext context) {
    var period = Math.floorDiv(context.timestamp().toEpochMilli(), PERIOD.toMillis());
    var end = Instant.EPOCH.plus(PERIOD.multipliedBy(period + 1));
    return effect.thenStartTimerAt("period", end, new EndPeriod(end));
  }

  private Effect<Boolean, State> confirmReport(State state, ConfirmReport confirm) {
    if (state.unsent().isEmpty()
        || !state.unsent().get(0).periodEnd().equals(confirm.periodEnd())) {
      return Effect().reply(false);
    }
    return Effect()
        .persist(state.withReports(state.jobs(), state.unsent().minus(0)))
        .thenReply(true);
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder()
        .onQuery(
            GetOverview.class,
            (state, get) ->
                new Overview(state.finishedCount(), state.unsent().stream().findFirst()))
        .build();
  }
}
