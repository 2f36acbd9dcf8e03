package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.view.LocalInstances;
import io.pekkoraft.internal.store.SourceBacklog;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.reader.FeedReader;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.BehaviorBuilder;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the stored offset of an idle run past the entries that never become envelopes: those that
 * an adapter or a filter in the source drops, and those of other slices. Otherwise they would count
 * as unprocessed until the next envelope, for the lag, for waiting readers and for deletions.
 *
 * <p>An entry that has left the query and has not arrived may be dropped, but it may also be inside
 * a {@code mapAsync} of the application. So the offset moves only after a {@link SourceTrial}.
 *
 * <p>An actor does that, with the phases {@code idle}, {@code patient}, {@code trying} and {@code
 * saving}. The methods of this class only reach it, and are thread-safe.
 */
final class DroppedEntries {
  private static final Logger LOG = LoggerFactory.getLogger(DroppedEntries.class);

  /** An entry that takes longer from the query to the run causes a trial. */
  private static final Duration PATIENCE = Duration.ofMillis(50);

  /** How often an idle run asks the store, which also knows the entries that no query has read. */
  private static final int POLLS_PER_SEARCH = 10;

  /** The actor stops with its run, and later messages have no use. */
  private sealed interface Message extends DeadLetterSuppression {}

  private enum Simple implements Message {
    PATIENCE_ELAPSED,
    SAVED,
    KEPT,
    STORE_SILENT,
    STOP
  }

  private record EntryRead(long offset) implements Message {}

  private record Observed(ProjectionState state) implements Message {}

  private record Searched(SourceBacklog backlog) implements Message {}

  /** The source has no envelope up to this offset. */
  private record AllDropped(long end) implements Message {}

  private final ProjectionRun<?, ?> run;
  private final PluginStore store;
  private final ActorRef<Message> actor;

  /** From the actor to the run's commits. */
  private final AtomicReference<CompletableFuture<?>> saved =
      new AtomicReference<>(CompletableFuture.completedFuture(Done.done()));

  DroppedEntries(ProjectionRun<?, ?> run) {
    this.run = run;
    this.store = PluginStore.get(run.system);
    // It reads offsets with the application's serializer, and opens the application's source.
    this.actor =
        run.system.systemActorOf(
            Behaviors.<Message>setup(
                context ->
                    Behaviors.withTimers(timers -> new Phases(context.getSelf(), timers).idle())),
            LocalInstances.get(run.system).newActorName("raft-dropped-entries"),
            RaftDispatchers.PROJECTIONS);
  }

  /** Each commit of the run waits for it, because it builds on the stored offset. */
  CompletionStage<?> saved() {
    return saved.get();
  }

  /** A query of the source has read an entry. */
  void hasRead(long offset) {
    actor.tell(new EntryRead(offset));
  }

  /**
   * Receives the stored state after each poll. Without a new write, this causes only stale reads,
   * which need no quorum.
   */
  void observe(ProjectionState state) {
    actor.tell(new Observed(state));
  }

  void stop() {
    actor.tell(Simple.STOP);
  }

  private final class Phases {
    private final ActorRef<Message> self;
    private final TimerScheduler<Message> timers;

    /** The highest offset that a query has read. */
    private long lastRead;

    /** The last offset that this actor has stored. */
    private long passedTo;

    /** The end of the source at the last search that has caused a trial. */
    private long searchedTo;

    private Optional<Object> startAtPoll = Optional.empty();
    private int idlePolls;

    Phases(ActorRef<Message> self, TimerScheduler<Message> timers) {
      this.self = self;
      this.timers = timers;
    }

    /** Waits for an entry that a query has read, or that only the store knows. */
    Behavior<Message> idle() {
      return inAnyPhase(
          Behaviors.receive(Message.class)
              .onMessage(
                  EntryRead.class,
                  read -> {
                    lastRead = Math.max(lastRead, read.offset());
                    return patient(lastRead);
                  })
              .onMessage(Searched.class, searched -> afterSearch(searched.backlog())));
    }

    private Behavior<Message> afterSearch(SourceBacklog backlog) {
      if (backlog.isEmpty() || backlog.end() <= searchedTo || !run.intake.isIdle()) {
        return Behaviors.same();
      }
      searchedTo = backlog.end();
      return trying(lastRead);
    }

    /** Gives an entry time to arrive. While envelopes are pending, it looks again later. */
    private Behavior<Message> patient(long expected) {
      timers.startSingleTimer(Simple.PATIENCE_ELAPSED, PATIENCE);
      return inAnyPhase(
          Behaviors.receive(Message.class)
              .onMessageEquals(
                  Simple.PATIENCE_ELAPSED,
                  () -> {
                    if (hasArrived(expected)) {
                      return afterCheck(expected);
                    }
                    return run.intake.isIdle() ? trying(expected) : patient(lastRead);
                  }));
    }

    /** A {@link SourceTrial} is under way. */
    private Behavior<Message> trying(long checkedTo) {
      var start = start();
      tellSelf(
          store
              .readers()
              .currentOffset()
              .thenComposeAsync(
                  end ->
                      run.deliversNothingAfter(start)
                          .thenApply(isEmpty -> isEmpty ? new AllDropped(end) : Simple.KEPT),
                  run.executor)
              .exceptionallyCompose(
                  failure ->
                      FeedReader.isOutage(ExceptionCauses.unwrapped(failure))
                          ? CompletableFuture.completedStage(Simple.STORE_SILENT)
                          : CompletableFuture.failedStage(failure)));
      return inAnyPhase(
          Behaviors.receive(Message.class)
              .onMessage(AllDropped.class, dropped -> saving(start, dropped.end(), checkedTo))
              .onMessageEquals(
                  Simple.STORE_SILENT,
                  () -> {
                    searchedTo = 0; // In an idle store, no write would cause another trial.
                    return patient(lastRead);
                  })
              .onMessageEquals(Simple.KEPT, () -> afterCheck(checkedTo)));
    }

    /** An envelope is pending before its commit asks for {@link #saved}, so one sees the other. */
    private Behavior<Message> saving(Object start, long end, long checkedTo) {
      var saving = new CompletableFuture<Done>();
      saved.set(saving);
      if (!run.intake.isIdle() || !start().equals(start) || hasArrived(end) || run.isStopping()) {
        saving.complete(Done.done());
        return afterCheck(checkedTo);
      }
      run.saveOffset(Offset.sequence(end)).whenComplete(LocalAsk.completing(saving));
      tellSelf(saving.thenApply(done -> Simple.SAVED));
      return inAnyPhase(
          Behaviors.receive(Message.class)
              .onMessageEquals(
                  Simple.SAVED,
                  () -> {
                    passedTo = end;
                    return afterCheck(checkedTo);
                  })
              .onMessageEquals(Simple.KEPT, () -> afterCheck(checkedTo)));
    }

    /** After a check, only newer entries count. */
    private Behavior<Message> afterCheck(long checkedTo) {
      return lastRead > checkedTo ? patient(lastRead) : idle();
    }

    /** Adds the handlers for the messages that a phase does not handle itself. */
    private Behavior<Message> inAnyPhase(BehaviorBuilder<Message> phase) {
      return phase
          .onMessage(
              EntryRead.class,
              read -> {
                lastRead = Math.max(lastRead, read.offset());
                return Behaviors.same();
              })
          .onMessage(Observed.class, observed -> searchIfIdle(observed.state()))
          .onMessage(Searched.class, searched -> Behaviors.same())
          .onMessageEquals(Simple.STOP, Behaviors::stopped)
          .build();
    }

    private Behavior<Message> searchIfIdle(ProjectionState state) {
      var start = Optional.of(start());
      idlePolls = run.intake.isIdle() && start.equals(startAtPoll) ? idlePolls + 1 : 0;
      startAtPoll = start;
      if (idlePolls % POLLS_PER_SEARCH == 1 && !hasArrived(Long.MAX_VALUE)) {
        var own = Optional.of(run.id.key());
        var positions =
            SourcePositions.of(state).stream().filter(it -> it.instance().equals(own)).toList();
        if (!positions.isEmpty()) {
          store
              .client()
              .findBacklog(positions, SourceBacklog.NOW, /* mayBeStale= */ true, store.timeout())
              .thenAccept(backlog -> self.tell(new Searched(backlog)));
        }
      }
      return Behaviors.same();
    }

    private void tellSelf(CompletionStage<Message> outcome) {
      outcome.whenComplete(
          (message, failure) -> {
            if (failure != null) {
              LOG.debug("{} keeps its offset before the entries that it drops.", run.id, failure);
            }
            self.tell(failure == null ? message : Simple.KEPT);
          });
    }

    /** Also true if the application has its own type of offsets, which can't be moved from here. */
    private boolean hasArrived(long offset) {
      var start = start();
      return start instanceof Sequence it
          ? it.value() >= offset
          : !(start instanceof TimestampOffset);
    }

    /** The offset after which the source has yet to deliver. */
    private Object start() {
      var latest = run.offsets.latest().orElse(Offset.noOffset());
      var isBefore =
          latest instanceof Sequence it
              ? it.value() < passedTo
              : latest.equals(Offset.noOffset())
                  || latest instanceof TimestampOffset && passedTo > 0;
      return isBefore ? Offset.sequence(passedTo) : latest;
    }
  }
}
