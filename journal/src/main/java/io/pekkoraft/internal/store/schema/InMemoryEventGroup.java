package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.function.LongSupplier;

/**
 * An event group that executes requests synchronously on a sorted map in memory, without Raft or
 * RocksDB. A real event group is a Raft group that stores a share of the event store's entities.
 * This class applies the same {@link RequestRules} as a real group, and performs follow-up work,
 * such as removing the keys of deleted data, immediately. It is used for in-memory views (read
 * models that projections fill) and in tests. Not thread-safe.
 */
public final class InMemoryEventGroup extends InMemoryHandle {
  private final ProjectionDecider projections;
  private final int maxStepBytes;
  private final LongSupplier wallClock;

  /**
   * Creates an empty group.
   *
   * @param wallClock returns the current time in milliseconds since 1970
   */
  public InMemoryEventGroup(
      ProjectionDecider projections, int maxBatchBytes, LongSupplier wallClock) {
    this.projections = projections;
    this.maxStepBytes = maxBatchBytes - WriterHandover.LAST_OFFSET_BYTES;
    this.wallClock = wallClock;
  }

  /**
   * Executes a request and its follow-up work, and returns the result. If the rules reject the
   * request, this method throws the exception that states the reason.
   */
  public <R> R execute(EventRequest<R> request) {
    var change =
        new MutationBuilder(
            WriterHandover.lastOffset(this), request.slice(), wallClock.getAsLong(), maxStepBytes);
    // The rules return a result of the type that the request declares.
    @SuppressWarnings("unchecked")
    var result =
        (R)
            RequestRules.decide(request, this, projections, /* isOnlyGroup= */ true)
                .decision()
                .applyTo(change);
    var batch = Mutations.builder();
    change.finish().forEach(batch::addAll);
    if (batch.size() > 0) {
      WriterHandover.putLastOffset(batch, change.lastOffset());
      write(batch.build());
    }
    if (change.followUp().sweeps()) {
      execute(
          request instanceof Sweep sweep
              ? sweep
              : new Sweep(((IdRequest<?>) request).persistenceId()));
    }
    if (change.followUp() == MutationBuilder.FollowUp.WAIT) {
      execute(new Sweep(ProjectionIds.idOf(((EventRequest.ProjectionRead<?>) request).name())));
      return execute(request);
    }
    return change.followUp().repeats() ? execute(request) : result;
  }
}
