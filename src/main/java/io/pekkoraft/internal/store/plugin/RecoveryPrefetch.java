package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.LoadedEntity;
import io.pekkoraft.internal.store.SnapshotRecord;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Hands the events that were read together with a snapshot to the journal, so that Pekko's three
 * calls for a recovery cost one request. Thread-safe.
 *
 * <p>A page serves only a recovery that had begun before the page was requested, and only if no
 * write of this journal to its id has ended since. Dropping a page is always safe: the journal then
 * asks the store.
 */
public final class RecoveryPrefetch {
  /** An estimate for an empty page, and for the reference to its actor. */
  private static final int OVERHEAD_BYTES = 1024;

  private final long maxBytes;

  /** Concurrent, so that a write takes no lock. */
  private final Map<String, Prefetch> byId = new ConcurrentHashMap<>();

  /** The same values, the oldest first. An actor that stops while it recovers leaves its own. */
  private final Map<ActorRef, Prefetch> byActor = new LinkedHashMap<>();

  private long usedBytes;

  private static final class Prefetch {
    final String id;
    final ActorRef actor;

    /** Null while the request is under way. */
    @Nullable EventPage page;

    long fromSequenceNr;
    long bytes;

    /** Whether the actor has claimed the page. Only then may a replay take it. */
    boolean isHighestTaken;

    Prefetch(String id, ActorRef actor) {
      this.id = id;
      this.actor = actor;
    }
  }

  RecoveryPrefetch(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Call it before the request is sent. Returns the consumer of the result. */
  public synchronized Consumer<LoadedEntity> begin(String id, ActorRef actor) {
    discard(id);
    discardOf(actor);
    var prefetch = new Prefetch(id, actor);
    byId.put(id, prefetch);
    byActor.put(actor, prefetch);
    grow(prefetch, OVERHEAD_BYTES);
    return loaded -> fill(prefetch, loaded);
  }

  /** A result whose entry was discarded meanwhile may lack a write, and is dropped. */
  private synchronized void fill(Prefetch prefetch, LoadedEntity loaded) {
    if (byId.get(prefetch.id) == prefetch) {
      prefetch.page = loaded.page();
      prefetch.fromSequenceNr = loaded.snapshot().map(SnapshotRecord::sequenceNr).orElse(0L) + 1;
      var bytes = retainedBy(loaded.page());
      if (prefetch.bytes + bytes > maxBytes) {
        remove(prefetch);
      } else {
        grow(prefetch, bytes);
      }
    }
  }

  /** The events from another node share the array of its reply, which also has the snapshot. */
  private static long retainedBy(EventPage page) {
    var bytes = 0L;
    var largestArray = 0;
    for (var event : page.events()) {
      bytes += bytesOf(event);
      largestArray = Math.max(largestArray, event.payload().bytes().array().length);
    }
    return Math.max(bytes, largestArray);
  }

  private static long bytesOf(EventRecord event) {
    return FeedPage.ENTRY_OVERHEAD_BYTES
        + event.payload().bytes().size()
        + event.metadata().map(metadata -> metadata.bytes().size()).orElse(0);
  }

  private void grow(Prefetch prefetch, long bytes) {
    prefetch.bytes += bytes;
    usedBytes += bytes;
    while (usedBytes > maxBytes) {
      remove(byActor.values().iterator().next());
    }
  }

  /**
   * The highest sequence number, if it was read for this actor. Any other page of the id is
   * dropped, because the replay that follows does not name its actor.
   */
  public synchronized Optional<Long> takeHighest(String id, ActorRef actor) {
    var prefetch = byId.get(id);
    if (prefetch == null
        || prefetch.page == null
        || prefetch.isHighestTaken
        || !prefetch.actor.equals(actor)) {
      remove(prefetch);
      return Optional.empty();
    }
    prefetch.isHighestTaken = true;
    if (prefetch.page.events().isEmpty()) {
      remove(prefetch);
    }
    return Optional.of(prefetch.page.highestSequenceNr());
  }

  /** The first page of a replay from the snapshot to the highest sequence number. */
  public synchronized Optional<EventPage> takePage(Replay range) {
    var prefetch = byId.get(range.persistenceId());
    if (prefetch == null || !prefetch.isHighestTaken) {
      return Optional.empty();
    }
    remove(prefetch);
    return Optional.of(prefetch.page)
        .filter(
            page ->
                range.fromSequenceNr() == prefetch.fromSequenceNr
                    && range.toSequenceNr() == page.highestSequenceNr()
                    && range.max() >= page.events().size());
  }

  /** Call it when a write or deletion has ended, before the journal's next call for the id. */
  public void discard(String id) {
    if (byId.containsKey(id)) {
      remove(byId.get(id));
    }
  }

  /** Call it when an actor may have begun another recovery. A restart keeps the reference. */
  public synchronized void discardOf(ActorRef actor) {
    remove(byActor.get(actor));
  }

  private synchronized void remove(@Nullable Prefetch prefetch) {
    if (prefetch != null && byId.remove(prefetch.id, prefetch)) {
      byActor.remove(prefetch.actor);
      usedBytes -= prefetch.bytes;
    }
  }
}
