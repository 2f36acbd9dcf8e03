package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.schema.EntityHead;
import io.pekkoraft.internal.store.schema.RequestDecision;
import io.pekkoraft.internal.store.schema.RequestRules;
import io.pekkoraft.internal.store.writer.WriterMessage.StoreRead;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Decides the requests of a {@link WriterSession} without blocking the <em>writer</em>, which is
 * the actor on the leader's node that executes the requests to one Raft group of the event store. A
 * session is one period in which this actor is the group's only writer. To decide a request is to
 * evaluate it against the current data, which yields a result, a rejection, or changes to write.
 *
 * <p>Some requests, including most appends, need only the {@link EntityHead} (head record) of their
 * persistence id, which holds its sequence numbers. If that record is cached, such a request is
 * decided immediately. A {@link WriterRead} is also decided immediately, because the decision needs
 * only state that the writer keeps in memory. For the remaining requests, another thread makes the
 * decision on the stored data (see {@link StoreReads}), and the decision returns to the actor as a
 * message.
 */
final class RequestDecider {
  private final HeadCache heads;
  private final StoreReads reads;
  private final PendingWatches watches;
  private final HeldWaits waits;
  private final Sweeper sweeper;
  private final BiConsumer<WriterRequest, RequestDecision<?>> onDecided;

  /**
   * Creates the decider for one writer session.
   *
   * @param onDecided receives each decision in the writer's actor. It is called each time a request
   *     has been decided, unless {@link #drain} removes the request first. A request can be decided
   *     more than once, for example a write that is postponed because a backup has paused writing
   */
  RequestDecider(
      HeadCache heads,
      StoreReads reads,
      PendingWatches watches,
      HeldWaits waits,
      Sweeper sweeper,
      BiConsumer<WriterRequest, RequestDecision<?>> onDecided) {
    this.heads = heads;
    this.reads = reads;
    this.watches = watches;
    this.waits = waits;
    this.sweeper = sweeper;
    this.onDecided = onDecided;
  }

  void decide(WriterRequest job) {
    decideFromMemory(job)
        .ifPresentOrElse(decision -> onDecided.accept(job, decision), () -> reads.add(job));
  }

  private Optional<RequestDecision<?>> decideFromMemory(WriterRequest job) {
    if (job.request instanceof WriterRead<?> read) {
      return Optional.of(change -> answer(read));
    }
    return job.request instanceof IdRequest<?> request
        ? heads
            .get(request.persistenceId())
            .flatMap(it -> RequestRules.decideFromHead(request, it.head(), it.repairedAt()))
        : Optional.empty();
  }

  private Object answer(WriterRead<?> request) {
    return switch (request) {
      case Watch watch -> watch.asResult(watches.progress(watch));
      case ReadHeld read -> read.asResult(sweeper.answer(read));
      case WatchWaits watch -> watch.asResult(waits.hasReaders(watch.name()));
    };
  }

  /**
   * Starts reads for the queued requests that need stored data. A batch of writes reaches the
   * storage engine only some time after Raft has committed it, so each read asks for data that
   * includes {@code lastCommittedBatch}.
   */
  void startReads(long lastCommittedBatch) {
    reads.start(lastCommittedBatch);
  }

  void onStoreRead(StoreRead read) {
    reads.finish(
        read,
        (job, decided) -> {
          decided.head().ifPresent(it -> heads.put(job.persistenceId(), it, decided.repairedAt()));
          onDecided.accept(job, decided.decision());
        });
  }

  /**
   * Caches the head record that a request has written, if there is one. The record must already be
   * committed.
   */
  void cacheHead(WriterRequest job, Optional<EntityHead> head) {
    head.ifPresent(present -> {
      var id = job.persistenceId();
      heads.put(id, present, heads.get(id).map(HeadCache.Entry::repairedAt).orElse(Long.MAX_VALUE));
    });
  }

  /**
   * Clears the cache, removes the requests that have not been decided yet, and passes each of them
   * to {@code action}.
   */
  void drain(Consumer<WriterRequest> action) {
    heads.clear();
    reads.drain(action);
  }
}
