package io.pekkoraft.internal.entity;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.common.util.ApplicationCode;
import io.pekkoraft.internal.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.entity.EntityInstance.Decision;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.Confirm;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.sharding.Entity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.UnhandledMessage;
import org.jspecify.annotations.Nullable;

/**
 * Takes the commands of one entity through these steps, one command at a time:
 *
 * <pre>
 *   load, unless loaded ─▶ decide ─▶ append, delete or confirm ─▶ callbacks ─▶ snapshot, if due
 * </pre>
 *
 * <p>Each request to the store names the sequence number on which the command was decided. So a
 * state that another writer has outdated is neither extended nor shown to a caller.
 *
 * <p>The steps run on the executor of the environment. The caller must not use the processor from
 * {@link #process} until {@link Attempt#finished}.
 */
public final class EntityProcessor {
  /** The heap that an entity needs besides its state: id, handlers and queue. */
  private static final int BASE_BYTES = 1024;

  /** Objects are larger than their serialized form. */
  private static final int HEAP_BYTES_PER_SERIALIZED_BYTE = 3;

  private final Entity<?> type;
  private final String id;
  private final EntityEnvironment environment;
  private @Nullable EntityInstance<?, ?, ?> instance;
  private @Nullable Attempt attempt;
  private long heapBytes;

  /**
   * The commands up to this {@link Attempt#number} had arrived before a request that proved the
   * state to be current. If they only read, they need no request of their own.
   */
  private long confirmedThrough;

  /** An attempt to process a command. Its methods are called on the executor. */
  public interface Attempt {
    /** The position of the command among those that have arrived for the entity, from 1. */
    long number();

    /** The number of the last command that had arrived when this attempt began. */
    long lastArrived();

    /**
     * Called just before the command handler.
     *
     * @return the command; empty if its sender has cancelled it
     * @throws CommandRefused if the command can't be deserialized
     */
    Optional<Object> start();

    /**
     * Called once, as the last step.
     *
     * @param failure null if there is none. After {@link NotLeader} and {@link SequenceConflict},
     *     the command has had no effect, and another attempt may succeed
     */
    void finished(@Nullable Throwable failure);
  }

  public EntityProcessor(Entity<?> type, String persistenceId, EntityEnvironment environment) {
    this.type = type;
    this.id = persistenceId;
    this.environment = environment;
  }

  public boolean isLoaded() {
    return instance != null;
  }

  /** The state of an entity that {@link #isLoaded}. */
  public @Nullable Object state() {
    return instance.state();
  }

  /** An estimate of the entity's size in memory; 0 if it is not loaded. */
  public long heapBytes() {
    return heapBytes;
  }

  public void process(Attempt next) {
    attempt = next;
    environment.executor().execute(isLoaded() ? this::start : this::load);
  }

  private void load() {
    new EntityLoader(type, id, environment, this::onLoaded, this::discard).start();
  }

  private void onLoaded(EntityInstance<?, ?, ?> loaded) {
    instance = loaded;
    confirmedThrough = 0;
    submitInOrder(
        loaded.lacksSnapshot() ? snapshotRequests(Retention.DISABLED) : List.of(), this::start);
  }

  private void start() {
    Optional<Object> command;
    try {
      command = attempt.start();
    } catch (CommandRefused unreadable) {
      finish(unreadable);
      return;
    }
    command.ifPresentOrElse(this::decide, () -> finish(null));
  }

  private void decide(Object command) {
    var sequenceNr = instance.highestSequenceNr();
    Decision decision;
    try {
      decision = ApplicationCode.call(() -> instance.decide(command));
    } catch (ApplicationFailure e) {
      // An outdated state may have caused the failure.
      confirm(sequenceNr, () -> fail(withoutEffect(command, e), e));
      return;
    }
    Runnable next = () -> complete(command, decision);
    if (decision.effect().deletes()) {
      write(new DeleteEntity(id, sequenceNr), next);
    } else if (decision.effect().writes()) {
      write(new Append(id, sequenceNr, decision.events()), next);
    } else {
      confirm(sequenceNr, next);
    }
  }

  private void write(EventRequest<?> request, Runnable next) {
    environment.submit(request, result -> onConfirmed(next), this::discard);
  }

  private void confirm(long sequenceNr, Runnable next) {
    if (attempt.number() <= confirmedThrough) {
      next.run();
    } else {
      environment.read(new Confirm(id, sequenceNr), done -> onConfirmed(next), this::discard);
    }
  }

  private void onConfirmed(Runnable next) {
    confirmedThrough = attempt.lastArrived();
    next.run();
  }

  private void complete(Object command, Decision decision) {
    // The snapshot is serialized first, because callbacks can change a mutable state.
    var requests = decision.snapshot().map(this::snapshotRequests).orElse(List.of());
    if (decision.effect().isUnhandled()) {
      var system = environment.system().classicSystem();
      system
          .eventStream()
          .publish(new UnhandledMessage(command, system.deadLetters(), system.deadLetters()));
    }
    try {
      ApplicationCode.call(Executors.callable(decision.callbacks())::call);
    } catch (ApplicationFailure e) {
      var failure =
          decision.effect().writes()
              ? new ResultLost(
                  "The effect of "
                      + describe(command)
                      + " is committed, but its thenRun or thenReply failed: "
                      + e.getMessage())
              : withoutEffect(command, e);
      submitInOrder(requests, () -> fail(failure, e));
      return;
    }
    if (decision.effect().stops()) {
      instance = null;
    }
    submitInOrder(requests, () -> finish(null));
  }

  // Snapshots. A failure does not fail the command, whose events are committed.

  private List<EventRequest<Done>> snapshotRequests(Retention retention) {
    var requests = new ArrayList<EventRequest<Done>>();
    try {
      var snapshot = ApplicationCode.call(instance::snapshot);
      requests.add(new SaveSnapshot(id, snapshot, snapshot.sequenceNr()));
      requests.addAll(retention.deletionsAfter(id, instance.sequenceNr()));
    } catch (ApplicationFailure e) {
      reportSnapshotFailure(e);
    }
    return requests;
  }

  /** Stops at the first failure, so that nothing is deleted unless the snapshot is saved. */
  private void submitInOrder(List<EventRequest<Done>> requests, Runnable next) {
    if (requests.isEmpty()) {
      next.run();
      return;
    }
    environment.submit(
        requests.get(0),
        done -> submitInOrder(requests.subList(1, requests.size()), next),
        failure -> {
          reportSnapshotFailure(failure);
          next.run();
        });
  }

  private void reportSnapshotFailure(Throwable failure) {
    environment.report(
        type,
        EntityLog.Problem.SNAPSHOT_FAILED,
        "Entity "
            + id
            + " could not save a snapshot or delete older data. No data is lost. "
            + failure.getMessage(),
        null);
  }

  // The end of an attempt.

  private RaftException withoutEffect(Object command, ApplicationFailure e) {
    var prefix = "Nothing was changed: " + describe(command) + " failed: ";
    return e.getCause() instanceof CommandRefused refused
        ? new CommandRefused(refused.reason(), prefix + refused.getMessage(), refused.getCause())
        : new CommandFailed(prefix + e.getMessage(), e.getCause());
  }

  private String describe(Object command) {
    return "the command " + command.getClass().getSimpleName() + " to entity " + id;
  }

  private void fail(RaftException failure, ApplicationFailure e) {
    environment.report(type, EntityLog.Problem.COMMAND_FAILED, failure.getMessage(), e.getCause());
    discard(failure);
  }

  /** Drops the state, which may contain changes that were not committed. */
  private void discard(Throwable failure) {
    instance = null;
    finish(failure);
  }

  private void finish(@Nullable Throwable failure) {
    heapBytes =
        isLoaded()
            ? BASE_BYTES
                + 2L * id.length()
                + HEAP_BYTES_PER_SERIALIZED_BYTE * instance.estimateStateBytes()
            : 0;
    var finished = attempt;
    attempt = null;
    finished.finished(failure);
  }
}
