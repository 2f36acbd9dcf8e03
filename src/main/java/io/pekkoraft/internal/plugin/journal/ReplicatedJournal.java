package io.pekkoraft.internal.plugin.journal;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.pekko.RejectionAwareJournal;
import io.pekkoraft.internal.common.util.CallOrder;
import io.pekkoraft.internal.common.util.Causes;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** The journal plugin {@code pekko-raft.persistence.journal}. */
final class ReplicatedJournal extends RejectionAwareJournal {
  private final PluginStore store = PluginStore.get(context().system());
  private final SequenceGaps gaps = store.gaps();

  /** A restarted actor asks for its highest sequence number while its last write is under way. */
  private final CallOrder order = new CallOrder(store.executor());

  /** An atomic write, and its position in the call. */
  private record Write(int position, List<EventRecord> events) {}

  @Override
  protected void onRejected(AtomicWrite rejected) {
    gaps.update(rejected.persistenceId(), storedBefore(rejected), rejected.highestSequenceNr());
  }

  private long storedBefore(AtomicWrite write) {
    return gaps.storedAt(write.persistenceId(), write.lowestSequenceNr() - 1);
  }

  /** The writes of one call belong to one persistence id. */
  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> messages) {
    var start = System.nanoTime();
    var rejections = new ArrayList<Optional<Exception>>();
    var writes = new ArrayList<Write>();
    var all = new ArrayList<AtomicWrite>();
    messages.forEach(all::add);
    for (var message : all) {
      try {
        writes.add(
            new Write(
                rejections.size(),
                CollectionConverters.asJava(message.payload()).stream()
                    .map(this::toRecord)
                    .toList()));
        rejections.add(Optional.empty());
      } catch (CommandRefused notSerializable) {
        rejections.add(Optional.of(notSerializable));
      }
    }
    if (rejections.isEmpty()) {
      return Future.successful(rejections);
    }
    var id = all.get(0).persistenceId();
    var counted = all.get(all.size() - 1).highestSequenceNr();
    var counters = store.countersOf(id);
    if (writes.isEmpty()) {
      all.forEach(this::onRejected);
      counters.completed(start, true);
      return Future.successful(rejections);
    }
    return PluginStore.toScala(
        order
            .run(
                id,
                () ->
                    append(id, storedBefore(all.get(0)), writes, rejections)
                        .thenAccept(stored -> gaps.update(id, stored, counted)))
            .whenComplete(
                (done, failure) ->
                    counters.completed(
                        start,
                        failure != null || rejections.stream().anyMatch(Optional::isPresent)))
            .thenApply(done -> rejections));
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
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    return PluginStore.toScala(
        order.run(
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

  /** Pekko passes the number of the snapshot from which the actor recovers. */
  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    return PluginStore.toScala(
        order.run(
            persistenceId,
            () ->
                highest(persistenceId)
                    .thenApply(
                        highest -> {
                          gaps.update(persistenceId, highest, fromSequenceNr);
                          return highest;
                        })));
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
            store::ask, store.executor(), event -> replay.accept(toRepr(persistenceId, event)));
    return PluginStore.toScala(
        pages.run(new Replay(persistenceId, fromSequenceNr, toSequenceNr, max)));
  }

  private EventRecord toRecord(PersistentRepr repr) {
    var event = repr.payload();
    Set<String> tags = Set.of();
    if (event instanceof Tagged tagged) {
      event = tagged.payload();
      tags = Set.copyOf(CollectionConverters.asJava(tagged.tags()));
    }
    return new EventRecord(
        repr.sequenceNr(),
        repr.timestamp(),
        repr.writerUuid(),
        store.codec().encode(event),
        repr.manifest(),
        OptionConverters.toJava(repr.metadata()).map(store.codec()::encode),
        tags);
  }

  private PersistentRepr toRepr(String persistenceId, EventRecord event) {
    var repr =
        PersistentRepr.apply(
                store.codec().decode(event.payload()),
                event.sequenceNr(),
                persistenceId,
                event.adapterManifest(),
                /* deleted= */ false,
                /* sender= */ null,
                event.writer())
            .withTimestamp(event.timestamp());
    return event.metadata().map(store.codec()::decode).map(repr::withMetadata).orElse(repr);
  }
}
