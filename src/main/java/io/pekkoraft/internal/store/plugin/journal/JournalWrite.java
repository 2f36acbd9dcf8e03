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
 * Serializes and appends the atomic writes of one call to the journal. Only a refusal that every
 * attempt must meet is a rejection, because a rejection promises that nothing was stored.
 *
 * <p>Each step starts the next, on whichever thread has completed it, so the fields need no lock.
 * Every path must reach {@link #end}: the later calls for the id wait for this one.
 */
final class JournalWrite {
  private final PluginStore store;
  private final String id;
  private final String writer;
  private final List<AtomicWrite> writes;
  private final EntityTraffic.Counters counters;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<List<Optional<Exception>>> result = new CompletableFuture<>();
  private final List<Optional<Exception>> rejections = new ArrayList<>();
  private final List<Serialized> serialized = new ArrayList<>();

  /**
   * The sequence number of the id's last stored event. Each append expects it, so that a second
   * writer or lost events fail the write.
   */
  private long stored;

  private boolean hasRejected;

  /** An atomic write, and its position in the call. */
  private record Serialized(int position, List<EventRecord> events) {}

  /** An event whose serializers may still be at work. */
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

  JournalWrite(PluginStore store, String id, List<AtomicWrite> writes) {
    this.store = store;
    this.id = id;
    this.writer = writes.get(0).payload().head().writerUuid();
    this.writes = writes;
    this.counters = store.countersOf(id);
  }

  /** Returns for each write why it was rejected; empty if it is stored. */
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
    } catch (RuntimeException | Error e) { // All later calls for the id wait for this one.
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
   * A write that can't be serialized is rejected alone. The others are stored around its numbers.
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

  /** Appends a range of the serialized writes together, and then the rest. */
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

      var request = new Append(id, stored, events);
      BiConsumer<Object, @Nullable Throwable> next =
          (done, failure) -> onAppended(from, to, last, ExceptionCauses.unwrapped(failure));
      if (request.workload() == Workload.WRITE) {
        store.ask(request).whenComplete(next);
      } else { // Each event has its own reply, and so many would hold up an event loop.
        store.ask(request).whenCompleteAsync(next, store.executor());
      }
    } catch (RuntimeException | Error e) {
      end(e);
    }
  }

  /**
   * A range that is too large is halved. Its refusal had no effect, so the parts can be sent again.
   * An atomic write is never divided.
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
   * The result completes last, because it lets the id's next call begin. That call must find the
   * new gap, and no page from before this write.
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
