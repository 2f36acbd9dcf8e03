package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.function.LongSupplier;

/** Applies the rules to a sorted map, without Raft. Not thread-safe. */
public final class InMemoryEventGroup extends InMemoryHandle {
  private final ProjectionDecider projections;
  private final int maxStepBytes;
  private final LongSupplier wallClock;

  /**
   * @param wallClock returns milliseconds since 1970
   */
  public InMemoryEventGroup(
      ProjectionDecider projections, int maxBatchBytes, LongSupplier wallClock) {
    this.projections = projections;
    this.maxStepBytes = maxBatchBytes - WriterHandover.LAST_OFFSET_BYTES;
    this.wallClock = wallClock;
  }

  /** Returns the result, or throws the refusal. */
  public <R> R execute(EventRequest<R> request) {
    var change =
        new MutationBuilder(
            WriterHandover.lastOffset(this), request.slice(), wallClock.getAsLong(), maxStepBytes);
    @SuppressWarnings("unchecked") // The rules give each request a result of its type.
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
