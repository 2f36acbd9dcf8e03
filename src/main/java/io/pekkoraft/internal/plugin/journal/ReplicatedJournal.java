package io.pekkoraft.internal.plugin.journal;

import com.typesafe.config.Config;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.pekko.RejectionAwareJournal;
import io.pekkoraft.internal.common.util.CallOrder;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.SequenceGaps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** The journal plugin {@code pekko-raft.persistence.journal}. */
final class ReplicatedJournal extends RejectionAwareJournal {
  private final PluginStore store;
  private final SequenceGaps gaps;

  /** A restarted actor asks for its highest sequence number while its last write is under way. */
  private final CallOrder order;

  /** An atomic write, and its position in the call. */
  private record Write(int position, List<EventRecord> events) {}

  ReplicatedJournal(Config section, String path) {
    this.store = PluginStore.of(context().system(), section, path);
    this.gaps = store.gaps();
    this.order = new CallOrder(store.executor());
  }

  private String idOf(AtomicWrite write) {
    return store.namespace().qualify(write.persistenceId());
  }

  @Override
  protected void onRejected(AtomicWrite rejected) {
    gaps.update(idOf(rejected), storedBefore(rejected), rejected.highestSequenceNr());
  }

  private long storedBefore(AtomicWrite write) {
    return gaps.storedAt(idOf(write), write.lowestSequenceNr() - 1);
  }

  /** The writes of one call belong to one persistence id. */
  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> messages) {
    var start = System.nanoTime();
    var all = new ArrayList<AtomicWrite>();
    messages.forEach(all::add);
    var rejections = new ArrayList<>(Collections.nCopies(all.size(), Optional.<Exception>empty()));
    if (all.isEmpty()) {
      return Future.successful(rejections);
    }
    var id = idOf(all.get(0));
    var counters = store.countersOf(id);
    return PluginStore.toScala(
        change(id, () -> store.offActor(() -> write(id, all, rejections)))
            .whenComplete(
                (done, failure) ->
                    counters.completed(
                        start,
                        failure != null || rejections.stream().anyMatch(Optional::isPresent)))
            .thenApply(done -> rejections));
  }

  private CompletionStage<Void> write(
      String id, List<AtomicWrite> all, List<Optional<Exception>> rejections) {
    var expected = storedBefore(all.get(0));
    var counted = all.get(all.size() - 1).highestSequenceNr();
    return Stages.mapAll(all, this::serialize)
        .thenCompose(
            serialized -> {
              var writes = new ArrayList<Write>();
              for (var i = 0; i < serialized.size(); i++) {
                rejections.set(i, serialized.get(i).rejection());
                if (rejections.get(i).isEmpty()) {
                  writes.add(new Write(i, serialized.get(i).events()));
                }
              }
              return writes.isEmpty()
                  ? CompletableFuture.completedStage(expected)
                  : append(id, expected, writes, rejections);
            })
        .thenAccept(stored -> gaps.update(id, stored, counted));
  }

  private record Serialized(List<EventRecord> events, Optional<Exception> rejection) {}

  private CompletionStage<Serialized> serialize(AtomicWrite write) {
    return Stages.mapAll(CollectionConverters.asJava(write.payload()), this::toRecord)
        .thenApply(events -> new Serialized(events, Optional.empty()))
        .exceptionallyCompose(
            failure ->
                Causes.unwrapped(failure) instanceof CommandRefused refused
                    ? CompletableFuture.completedStage(
                        new Serialized(List.of(), Optional.of(refused)))
                    : CompletableFuture.failedStage(failure));
  }

  /**
   * Appends the writes together, or in halves if they are too large. Only a refusal that every
   * attempt must meet is a rejection, because a rejection promises that nothing was stored.
   *
   * @return the highest sequence number afterwards
   */
  private CompletionStage<Long> append(
      String id, long expected, List<Write> writes, List<Optional<Exception>> rejections) {
    var events = writes.stream().flatMap(write -> write.events().stream()).toList();
    return store
        .ask(new Append(id, expected, events, /* repeatable= */ true))
        .thenApply(done -> events.get(events.size() - 1).sequenceNr())
        .exceptionallyCompose(
            failure -> {
              if (!(Causes.unwrapped(failure) instanceof CommandRefused refused)
                  || refused.reason() != CommandRefused.Reason.TOO_LARGE) {
                return CompletableFuture.failedStage(failure);
              }
              if (writes.size() == 1) {
                rejections.set(writes.get(0).position(), Optional.of(refused));
                return CompletableFuture.completedStage(expected);
              }
              var half = writes.size() / 2;
              return append(id, expected, writes.subList(0, half), rejections)
                  .thenCompose(
                      stored ->
                          append(id, stored, writes.subList(half, writes.size()), rejections));
            });
  }

  /** The bound is lowered to the highest number, so that a delayed attempt spares later events. */
  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String localId, long toSequenceNr) {
    var persistenceId = store.namespace().qualify(localId);
    return PluginStore.toScala(
        change(
            persistenceId,
            () ->
                highest(persistenceId)
                    .thenCompose(
                        highest -> {
                          if (toSequenceNr < Long.MAX_VALUE) {
                            // The snapshot that replaces these events may be lost too.
                            SequenceConflict.requireReached(
                                persistenceId,
                                highest,
                                gaps.requiredAt(persistenceId, toSequenceNr));
                          }
                          return store.ask(
                              new DeleteEvents(persistenceId, Math.min(toSequenceNr, highest)));
                        })
                    .thenAccept(done -> {})));
  }

  /** The snapshot store does not wait for these calls, so its events may lack their effect. */
  private <R> CompletionStage<R> change(String id, Supplier<CompletionStage<R>> call) {
    return order.run(
        id, () -> call.get().whenComplete((result, failure) -> store.prefetch().discard(id)));
  }

  /** Pekko passes the number of the snapshot from which the actor recovers. */
  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String localId, long fromSequenceNr) {
    var persistenceId = store.namespace().qualify(localId);
    var actor = sender();
    return PluginStore.toScala(
        order.run(
            persistenceId,
            () ->
                highestFor(actor, persistenceId)
                    .thenApply(
                        highest -> {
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
  public Future<Void> doAsyncReplayMessages(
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

  /** Deserializes the events at once, and delivers them in order, up to the first failure. */
  private CompletionStage<Void> deliver(
      String localId, List<EventRecord> events, Consumer<PersistentRepr> replay) {
    CompletionStage<Void> delivered = CompletableFuture.completedFuture(null);
    for (var event : events) {
      delivered =
          delivered.thenAcceptBoth(toRepr(localId, event), (done, repr) -> replay.accept(repr));
    }
    return delivered;
  }

  private CompletionStage<EventRecord> toRecord(PersistentRepr repr) {
    var event = repr.payload() instanceof Tagged tagged ? tagged.payload() : repr.payload();
    Set<String> tags =
        repr.payload() instanceof Tagged tagged
            ? Set.copyOf(CollectionConverters.asJava(tagged.tags()))
            : Set.of();
    return store
        .encode(event)
        .thenCombine(
            Stages.mapIfPresent(OptionConverters.toJava(repr.metadata()), store::encode),
            (payload, metadata) ->
                new EventRecord(
                    repr.sequenceNr(),
                    repr.timestamp(),
                    repr.writerUuid(),
                    payload,
                    repr.manifest(),
                    metadata,
                    tags));
  }

  private CompletionStage<PersistentRepr> toRepr(String localId, EventRecord event) {
    return store
        .decode(event.payload())
        .thenApply(
            value ->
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
            Stages.mapIfPresent(event.metadata(), store::decode),
            (repr, metadata) -> metadata.map(repr::withMetadata).orElse(repr));
  }
}
