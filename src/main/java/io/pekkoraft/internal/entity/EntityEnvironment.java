package io.pekkoraft.internal.entity;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.CallOrder;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.sharding.Entity;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * What the entities of one group share.
 *
 * @param executor runs the application's code, which may block
 * @param nanoTime a monotonic clock, in nanoseconds
 * @param largeLoads orders the loads of large snapshots, by entity type
 */
public record EntityEnvironment(
    ActorSystem<?> system,
    EventGroup events,
    Executor executor,
    LongSupplier nanoTime,
    PayloadCodec codec,
    EntityLog log,
    CallOrder largeLoads) {

  public EntityEnvironment(
      ActorSystem<?> system, EventGroup events, Executor executor, LongSupplier nanoTime) {
    this(
        system,
        events,
        executor,
        nanoTime,
        new PayloadCodec(system),
        EntityLog.get(system),
        new CallOrder(executor));
  }

  /** Pekko's {@code snapshot-is-optional}, as the replicated snapshot store would have it. */
  boolean isSnapshotOptional() {
    var config = system.settings().config();
    var own = "pekko-raft.persistence.snapshot-store.snapshot-is-optional";
    return config.getBoolean(
        config.hasPath(own)
            ? own
            : "pekko.persistence.snapshot-store-plugin-fallback.snapshot-is-optional");
  }

  /** Submits a request, and continues on the {@link #executor} with its result or its failure. */
  <R> void submit(EventRequest<R> request, Consumer<R> onResult, Consumer<Throwable> onFailure) {
    events.submit(
        request,
        (result, failure) ->
            executor.execute(
                () -> {
                  if (failure == null) {
                    onResult.accept(result);
                  } else {
                    onFailure.accept(failure);
                  }
                }));
  }

  /** Like {@link #submit}, for a request that changes nothing and so has no unknown outcome. */
  <R> void read(EventRequest<R> request, Consumer<R> onResult, Consumer<Throwable> onFailure) {
    submit(
        request,
        onResult,
        failure ->
            onFailure.accept(
                failure instanceof OutcomeUnknown
                    ? new NotLeader(
                        "Nothing was changed: the entity could not be read. Send the command again"
                            + " later.",
                        Optional.empty())
                    : failure));
  }

  void report(
      Entity<?> type, EntityLog.Problem problem, String message, @Nullable Throwable cause) {
    log.report(type.typeKey().name(), problem, nanoTime.getAsLong(), message, cause);
  }
}
