package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.JournalDispatchers;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.PrintableText;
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
 * Advances the stored offset of an idle {@link ProjectionRun} (one execution of a projection
 * instance) past entries that never reach its handler. A run <em>commits</em> an envelope by
 * storing the envelope's offset, and is <em>idle</em> if every envelope has been handled and
 * committed. An <em>entry</em> is a stored event or durable state. The application's source reads
 * entries with queries of the event store, and turns them into envelopes. An entry produces no
 * envelope if an adapter or a filter in the source drops it, or if it belongs to the slices of
 * another instance.
 *
 * <p>Without this class, such entries could count as unprocessed until the next envelope is
 * committed. The projection's status would then show a lag, and readers that wait for the
 * projection's view (its tables in the event store) to catch up would keep waiting. The store would
 * also keep deleted events for longer, because it retains them for a projection that has not
 * processed them yet.
 *
 * <p>An entry that a query has read but that has not arrived at the run may have been dropped, but
 * it may also still be inside a {@code mapAsync} stage of the application. The offset is therefore
 * advanced only after a {@link SourceTrial}, which opens the source a second time to prove that it
 * produces no envelope for these entries.
 *
 * <p>An actor does this work, in the phases {@code idle}, {@code patient}, {@code trying} and
 * {@code saving}. The methods of this class only communicate with that actor, and are thread-safe.
 */
final class DroppedEntries {
  private static final Logger LOG = LoggerFactory.getLogger(DroppedEntries.class);

  /**
   * The time that an entry may take to travel from the query to the run. If the entry has not
   * arrived by then and the run is idle, a {@link SourceTrial} is normally started.
   */
  private static final Duration PATIENCE = Duration.ofMillis(50);

  /**
   * The usual number of calls of {@link #observe}, which occur about once a second, between two
   * searches for unprocessed entries while the run is idle. The search asks the store, and
   * therefore also finds entries that no query of the run has read.
   */
  private static final int POLLS_PER_SEARCH = 10;

  /**
   * A message to the actor. Dead letters are suppressed, because the actor stops with its run and
   * later messages are irrelevant.
   */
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

  /**
   * The result of a trial that has shown that the source produces no further envelope up to the
   * offset {@code end}.
   */
  private record AllDropped(long end) implements Message {}

  private final ProjectionRun<?, ?> run;
  private final PluginStore store;
  private final ActorRef<Message> actor;

  /**
   * The actor's latest write of the offset. The actor sets this reference, and the commits of the
   * run read it through {@link #saved()}.
   */
  private final AtomicReference<CompletableFuture<?>> saved =
      new AtomicReference<>(CompletableFuture.completedFuture(Done.done()));

  DroppedEntries(ProjectionRun<?, ?> run) {
    this.run = run;
    this.store = PluginStore.get(run.system);
    // Run the actor on the dispatcher for application code, because it deserializes offsets with
    // the application's serializer and opens the application's source.
    this.actor =
        run.system.systemActorOf(
            Behaviors.<Message>setup(context ->
                Behaviors.withTimers(timers -> new Phases(context.getSelf(), timers).idle())),
            LocalInstances.get(run.system).newActorName("raft-dropped-entries"),
            JournalDispatchers.PROJECTIONS);
  }

  /**
   * Returns a stage that completes when this class has finished its latest write of the offset.
   * Each commit of envelopes waits for the stage, because a commit builds on the stored offset.
   */
  CompletionStage<?> saved() {
    return saved.get();
  }

  /** Notifies the actor that a query in the source has read the entry at the given offset. */
  void hasRead(long offset) {
    actor.tell(new EntryRead(offset));
  }

  /**
   * Receives the projection's stored state, which the {@link InstanceActor} polls periodically.
   * While the run is idle, some of these calls start a search for unprocessed entries. The search
   * is a stale read, which needs no quorum. If it finds such entries, a trial may start.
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

    /** The highest offset that a live query in the source has read. */
    private long lastRead;

    /** The last offset that this actor has stored, or 0 if it has not stored an offset yet. */
    private long passedTo;

    /**
     * The offset up to which the store had entries at the time of the last search that started a
     * trial. It prevents repeated trials for the same entries, and is reset to 0 if a trial fails
     * because the store is unavailable.
     */
    private long searchedTo;

    private Optional<Object> startAtPoll = Optional.empty();
    private int idlePolls;

    Phases(ActorRef<Message> self, TimerScheduler<Message> timers) {
      this.self = self;
      this.timers = timers;
    }

    /**
     * The phase that waits for an entry that needs a check. Either a query has read that entry, or
     * a search in the store has found it.
     */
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

    /**
     * The phase that gives the entry at the offset {@code expected} time to arrive at the run. If
     * the entry does not arrive, a trial normally starts. While the run is not idle, the phase
     * waits again instead.
     */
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

    /**
     * The phase in which a {@link SourceTrial} is running.
     *
     * @param checkedTo the offset up to which entries count as checked after this trial
     */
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
              .exceptionallyCompose(failure ->
                  FeedReader.isOutage(ExceptionCauses.unwrapped(failure))
                      ? CompletableFuture.completedStage(Simple.STORE_SILENT)
                      : CompletableFuture.failedStage(failure)));
      return inAnyPhase(
          Behaviors.receive(Message.class)
              .onMessage(AllDropped.class, dropped -> saving(start, dropped.end(), checkedTo))
              .onMessageEquals(
                  Simple.STORE_SILENT,
                  () -> {
                    // The trial has failed because the store was unavailable. Reset searchedTo so
                    // that the next search may start a trial for the same entries. Otherwise a
                    // search would start no trial until a new entry is written, which may never
                    // happen.
                    searchedTo = 0;
                    return patient(lastRead);
                  })
              .onMessageEquals(Simple.KEPT, () -> afterCheck(checkedTo)));
    }

    /**
     * The phase that stores {@code end} as the offset. It skips the write if the run is not idle,
     * has changed its position since the trial started, has already reached {@code end}, or is
     * stopping.
     *
     * <p>This write cannot race with the commit of a new envelope. The phase sets {@link #saved}
     * before it checks whether the run is idle, and a new envelope ends the run's idleness before
     * the envelope's commit reads {@link #saved}. So either this phase sees the envelope, or the
     * commit waits for this write.
     */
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

    /**
     * Returns the phase that follows a check of the entries up to {@code checkedTo}. Another check
     * follows directly only if a query has read newer entries.
     */
    private Behavior<Message> afterCheck(long checkedTo) {
      return lastRead > checkedTo ? patient(lastRead) : idle();
    }

    /** Adds the default handlers, for the messages that a phase does not handle itself. */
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
      outcome.whenComplete((message, failure) -> {
        if (failure != null) {
          LOG.debug(
              "{} could not advance its stored offset past the entries that its source filters"
                  + " out.",
              PrintableText.line(run.id.toString()),
              failure);
        }
        self.tell(failure == null ? message : Simple.KEPT);
      });
    }

    /**
     * Returns true if the run's position ({@link #start}) is a {@link Sequence} that has reached
     * the given offset. Also returns true if that position is neither a {@code Sequence} nor a
     * {@link TimestampOffset}, because this class cannot advance other types of offsets.
     */
    private boolean hasArrived(long offset) {
      var start = start();
      return start instanceof Sequence it
          ? it.value() >= offset
          : !(start instanceof TimestampOffset);
    }

    /**
     * Returns the run's current position in the source, after which a trial starts to read. This is
     * the run's latest offset, or the offset that this actor has stored if that is later.
     */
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
