package io.pekkoraft.internal.store.plugin.journal;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Executes one write call of {@link ReplicatedJournal}: it serializes the atomic writes of one
 * persistence id, and appends their events to the event store.
 *
 * <p>Pekko distinguishes a rejected write from a failed write, and a rejection promises that
 * nothing was stored. This class therefore rejects a write only if it cannot be serialized or is
 * too large. Any other error fails the whole call.
 *
 * <p>The steps of a call may run on different threads. But each step starts only when the previous
 * step has completed, so the fields need no lock. Every code path must reach {@link #end}, because
 * later calls for the same persistence id wait for this call.
 */
final class JournalWrite {
  private final PluginStore store;
  private final String id;
  private final String writer;
  private final List<AtomicWrite> writes;
  private final long repairedAt;
  private final EntityTraffic.Counters counters;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<List<Optional<Exception>>> result = new CompletableFuture<>();
  private final List<Optional<Exception>> rejections = new ArrayList<>();
  private final List<Serialized> serialized = new ArrayList<>();

  /**
   * The sequence number of the last stored event of the persistence id. Each append expects this
   * number in the store, so that the write fails if a second actor has written to the id or if
   * events have been lost.
   */
  private long stored;

  private boolean hasRejected;

  /** The serialized events of one atomic write, and the index of that write in the journal call. */
  private record Serialized(int position, List<EventRecord> events) {}

  /** An event whose payload and metadata may still be in the process of being serialized. */
  private record Encoding(
      PersistentRepr repr,
      CompletableFuture<Payload> payload,
      @Nullable CompletableFuture<Payload> metadata) {
    EventRecord join() {
      return new EventRecord(
          repr.sequenceNr(),
          repr.timestamp(),
          repr.writerUuid(),
          payload.join(),
          repr.manifest(),
          metadata == null ? Optional.empty() : Optional.of(metadata.join()),
          repr.payload() instanceof Tagged tagged
              ? Set.copyOf(CollectionConverters.asJava(tagged.tags()))
              : Set.of());
    }
  }

  JournalWrite(PluginStore store, String id, List<AtomicWrite> writes, long repairedAt) {
    this.store = store;
    this.id = id;
    this.writer = writes.get(0).payload().head().writerUuid();
    this.writes = writes;
    this.repairedAt = repairedAt;
    this.counters = store.countersOf(id);
  }

  /**
   * Starts the call. The result has one element for each atomic write, which is the reason for its
   * rejection, or empty if the write was stored.
   */
  CompletionStage<List<Optional<Exception>>> start() {
    store.serializers().execute(this::serialize);
    return result;
  }

  private void serialize() {
    try {
      stored = store.gaps().storedAt(id, writer, writes.get(0).lowestSequenceNr() - 1);
      var running = new ArrayList<CompletableFuture<?>>();
      var encodings = new ArrayList<List<Encoding>>();
      for (var write : writes) {
        var events = new ArrayList<Encoding>(write.size());
        for (var repr : CollectionConverters.asJava(write.payload())) {
          var event = repr.payload() instanceof Tagged tagged ? tagged.payload() : repr.payload();
          events.add(
              new Encoding(
                  repr,
                  encode(event, running),
                  repr.metadata().isEmpty() ? null : encode(repr.metadata().get(), running)));
        }
        encodings.add(events);
      }
      if (running.isEmpty()) {
        onSerialized(encodings);
      } else {
        CompletableFuture.allOf(running.toArray(CompletableFuture[]::new))
            .whenComplete((all, failure) -> onSerialized(encodings));
      }
      // Complete the call in any case, because all later calls for the id wait for it.
    } catch (RuntimeException | Error e) {
      end(e);
    }
  }

  private CompletableFuture<Payload> encode(Object value, List<CompletableFuture<?>> running) {
    var payload = store.encode(value);
    if (!payload.isDone()) {
      running.add(payload);
    }
    return payload;
  }

  /**
   * Starts to append the writes after all serializers have completed. If an atomic write cannot be
   * serialized, only that write is rejected. The other writes are stored, which leaves a gap in the
   * sequence numbers. However, a serializer that times out fails the whole call.
   */
  private void onSerialized(List<List<Encoding>> encodings) {
    for (var write : encodings) {
      var position = rejections.size();
      rejections.add(Optional.empty());
      try {
        var events = new ArrayList<EventRecord>(write.size());
        for (var event : write) {
          events.add(event.join());
        }
        serialized.add(new Serialized(position, events));
      } catch (RuntimeException | Error e) {
        if (!(ExceptionCauses.unwrapped(e) instanceof CommandRefused refused)) {
          end(e);
          return;
        }
        reject(position, refused);
      }
    }
    append(0, serialized.size());
  }

  /**
   * Appends the serialized writes from index {@code from} (inclusive) to {@code to} (exclusive) in
   * one request, and then continues with the remaining writes.
   */
  private void append(int from, int to) {
    if (from == to) {
      end(null);
      return;
    }
    try {
      var events = new ArrayList<EventRecord>();
      for (var i = from; i < to; i++) {
        events.addAll(serialized.get(i).events());
      }
      var last = events.get(events.size() - 1).sequenceNr();

      var fence = store.client().canFenceAppends() ? repairedAt : Append.UNFENCED;
      var request = new Append(id, stored, events, List.of(), fence);
      BiConsumer<Object, @Nullable Throwable> next =
          (done, failure) -> onAppended(from, to, last, ExceptionCauses.unwrapped(failure));
      if (request.workload() == Workload.WRITE) {
        store.ask(request).whenComplete(next);
        // Otherwise the write is large (Workload.LARGE_WRITE), so complete it on the plugin's
        // executor. Each event has its own reply. Sending many replies could block the completing
        // thread, which may also run Raft peers.
      } else {
        store.ask(request).whenCompleteAsync(next, store.executor());
      }
    } catch (RuntimeException | Error e) {
      end(e);
    }
  }

  /**
   * Handles the outcome of appending a range of writes. If the range has been rejected as too
   * large, the request had no effect, so the range is halved and sent again. A single atomic write
   * is never divided, and is rejected if it is too large.
   */
  private void onAppended(int from, int to, long last, @Nullable Throwable failure) {
    var next = Math.min(to + (to - from), serialized.size());
    if (failure == null) {
      stored = last;
      append(to, next);
    } else if (!(failure instanceof CommandRefused refused)
        || refused.reason() != CommandRefused.Reason.TOO_LARGE) {
      end(failure);
    } else if (to - from > 1) {
      append(from, (from + to) / 2);
    } else {
      reject(serialized.get(from).position(), refused);
      append(to, serialized.size());
    }
  }

  private void reject(int position, CommandRefused reason) {
    rejections.set(position, Optional.of(reason));
    hasRejected = true;
  }

  /**
   * Finishes the call. Completing the result allows the next call for the persistence id to start,
   * so two things must happen first. The events that {@code RecoveryPrefetch} cached before this
   * write are discarded, so that a recovery does not use outdated events. And unless the call has
   * failed, any gap that a rejected write has left in the sequence numbers is recorded in {@code
   * SequenceGaps}.
   */
  private void end(@Nullable Throwable failure) {
    store.prefetch().discard(id);
    counters.completed(startNanos, failure != null || hasRejected);
    if (failure == null) {
      store.gaps().update(id, writer, stored, writes.get(writes.size() - 1).highestSequenceNr());
      result.complete(rejections);
    } else {
      result.completeExceptionally(failure);
    }
  }
}
