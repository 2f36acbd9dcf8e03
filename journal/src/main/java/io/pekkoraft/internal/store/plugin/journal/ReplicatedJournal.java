package io.pekkoraft.internal.store.plugin.journal;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.DirectJournal;
import io.pekkoraft.internal.core.common.util.CallOrder;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.SequenceGaps;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import scala.concurrent.Future;

/**
 * The journal plugin {@code pekko-raft.persistence.journal}, which stores the events of persistent
 * actors in the replicated event store. {@link JournalWrite} executes its writes, and {@link
 * PagedReplay} executes its replays.
 */
final class ReplicatedJournal extends DirectJournal {
  private final PluginStore store;
  private final SequenceGaps gaps;

  /**
   * Orders calls for the same persistence id. This is necessary because a restarted actor may ask
   * for its highest sequence number while its last write is still in flight.
   */
  private final CallOrder order;

  ReplicatedJournal(Config section, String path) {
    this.store = PluginStore.of(context().system(), section, path);
    this.gaps = store.gaps();
    this.order = new CallOrder(store.executor());
  }

  @Override
  protected Optional<String> whyRefused(String localId, ActorRef actor) {
    return store
        .validNamespace()
        .flatMap(own -> store.snapshotNamespaces().whyRefused(actor, localId, own));
  }

  private String idOf(AtomicWrite write) {
    return store.namespace().qualify(write.persistenceId());
  }

  /**
   * Records the gap in the sequence numbers that a write leaves if it is rejected because an event
   * adapter has thrown an exception. An actor that keeps running does not reuse the sequence
   * numbers of a rejected write, so its next write would otherwise fail as if the store had lost
   * events.
   */
  @Override
  protected CompletionStage<?> onRejected(List<AtomicWrite> writes) {
    for (var rejected : writes) {
      var id = idOf(rejected);
      var writer = rejected.payload().head().writerUuid();
      gaps.update(
          id,
          writer,
          gaps.storedAt(id, writer, rejected.lowestSequenceNr() - 1),
          rejected.highestSequenceNr());
    }
    return CompletableFuture.completedFuture(null);
  }

  @Override
  protected CompletionStage<List<Optional<Exception>>> write(List<AtomicWrite> writes) {
    var id = idOf(writes.get(0));
    var repairedAt = store.repairs().of(sender(), id);
    return order.run(id, new JournalWrite(store, id, writes, repairedAt)::start);
  }

  /**
   * Deletes the events up to {@code toSequenceNr}. The bound is lowered to the current highest
   * sequence number, so that a delayed attempt of the request cannot delete events that are written
   * later.
   */
  @Override
  protected Future<Void> deleteMessagesTo(String localId, long toSequenceNr) {
    var persistenceId = store.namespace().qualify(localId);
    var repairedAt = store.repairs().of(sender(), persistenceId);
    return PluginStore.toScala(
        change(
            persistenceId,
            () ->
                highest(persistenceId)
                    .thenCompose(highest -> {
                      if (toSequenceNr < Long.MAX_VALUE) {
                        // Fail the deletion if the stored events do not reach toSequenceNr
                        // (apart from the recorded gaps), for example because a restore from a
                        // backup has lost the latest events. The snapshot that replaces the
                        // events to be deleted may have been lost too, and the actor then needs
                        // the remaining events to recover. This check applies only if
                        // SequenceGaps has a record of the id.
                        SequenceConflict.requireReached(
                            persistenceId, highest, gaps.requiredAt(persistenceId, toSequenceNr));
                      }
                      return store.ask(
                          new DeleteEvents(
                              persistenceId, Math.min(toSequenceNr, highest), repairedAt));
                    })
                    .thenAccept(done -> {})));
  }

  /**
   * Runs a call that changes the events of a persistence id, and then discards the prefetched page
   * of that id. When the snapshot store loads a snapshot, it prefetches the first page of the
   * events after that snapshot, to save requests during a recovery. The snapshot store does not
   * wait for the journal's calls, so the page may not reflect the change.
   */
  private <R> CompletionStage<R> change(String id, Supplier<CompletionStage<R>> call) {
    return order.run(
        id, () -> call.get().whenComplete((result, failure) -> store.prefetch().discard(id)));
  }

  /**
   * Reads the highest sequence number of a persistence id. Pekko passes the sequence number of the
   * snapshot from which the actor recovers as {@code fromSequenceNr}. If that snapshot is ahead of
   * the stored events, the gap is recorded in {@link SequenceGaps}.
   */
  @Override
  protected Future<Long> readHighestSequenceNr(String localId, long fromSequenceNr) {
    var persistenceId = store.namespace().qualify(localId);
    // Read the sender now, because the call may run later, while the journal is handling another
    // actor's message.
    var actor = sender();
    return PluginStore.toScala(
        order.run(
            persistenceId,
            () ->
                highestFor(actor, persistenceId)
                    .thenApply(highest -> {
                      gaps.update(persistenceId, highest, fromSequenceNr);
                      return highest;
                    })));
  }

  private CompletionStage<Long> highestFor(ActorRef actor, String persistenceId) {
    var prefetched = store.prefetch().takeHighest(persistenceId, actor);
    return prefetched
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> highest(persistenceId));
  }

  private CompletionStage<EventPage> page(Replay range) {
    var prefetched = store.prefetch().takePage(range);
    return prefetched.map(CompletableFuture::completedStage).orElseGet(() -> store.ask(range));
  }

  private CompletionStage<Long> highest(String persistenceId) {
    return store.ask(new Describe(persistenceId)).thenApply(IdSummary::highestSequenceNr);
  }

  @Override
  protected Future<Void> replayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay) {
    var pages =
        new PagedReplay(
            this::page, store.executor(), events -> deliver(persistenceId, events, replay));
    return PluginStore.toScala(
        pages.run(
            new Replay(
                store.namespace().qualify(persistenceId), fromSequenceNr, toSequenceNr, max)));
  }

  /**
   * Starts to deserialize all events of a page immediately, and passes them to {@code replay} in
   * order. Delivery stops at the first event that fails.
   */
  private CompletionStage<Void> deliver(
      String localId, List<EventRecord> events, Consumer<PersistentRepr> replay) {
    CompletionStage<Void> delivered = CompletableFuture.completedFuture(null);
    for (var event : events) {
      delivered =
          delivered.thenAcceptBoth(toRepr(localId, event), (done, repr) -> replay.accept(repr));
    }
    return delivered;
  }

  private CompletionStage<PersistentRepr> toRepr(String localId, EventRecord event) {
    return store
        .decode(event.payload())
        .thenApply(value ->
            PersistentRepr.apply(
                    value,
                    event.sequenceNr(),
                    localId,
                    event.adapterManifest(),
                    /* deleted= */ false,
                    /* sender= */ null,
                    event.writer())
                .withTimestamp(event.timestamp()))
        .thenCombine(
            store.decodeIfPresent(event.metadata()),
            (repr, metadata) -> metadata.map(repr::withMetadata).orElse(repr));
  }
}
