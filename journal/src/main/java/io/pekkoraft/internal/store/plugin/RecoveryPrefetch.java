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
 * Normally reduces the recovery of an entity to a single request to the event store, if its events
 * fit into one page. Pekko recovers an entity with three calls: it loads the snapshot, reads the
 * highest sequence number, and replays the events. The snapshot store reads the first page of
 * events together with the snapshot and leaves the page here, and the journal then answers the
 * other two calls from that page.
 *
 * <p>A page must not be outdated. It is therefore used only for a recovery that started before the
 * page was requested, and only if this node's journal has not completed a write for the persistence
 * id since that request. Dropping a page is always safe, because the journal then reads from the
 * store. This class is thread-safe.
 */
public final class RecoveryPrefetch {
  /**
   * The estimated size of a {@link Prefetch} with an empty page, including the reference to its
   * actor, in bytes.
   */
  private static final int OVERHEAD_BYTES = 1024;

  private final long maxBytes;

  /**
   * The prefetches by persistence id. The map is concurrent, so that a write can check it without
   * acquiring the lock.
   */
  private final Map<String, Prefetch> byId = new ConcurrentHashMap<>();

  /**
   * The same prefetches as in {@link #byId}, by recovering actor and with the oldest first. The
   * oldest are evicted when the total size exceeds {@link #maxBytes}, which also removes the
   * prefetch that an actor leaves behind if it stops during its recovery.
   */
  private final Map<ActorRef, Prefetch> byActor = new LinkedHashMap<>();

  private long usedBytes;

  private static final class Prefetch {
    final String id;
    final ActorRef actor;

    /** The prefetched page, or null unless the request has succeeded. */
    @Nullable EventPage page;

    long fromSequenceNr;
    long bytes;

    /**
     * True if the recovering actor has read its highest sequence number from this page. Only then
     * may a replay use the page.
     */
    boolean isHighestTaken;

    Prefetch(String id, ActorRef actor) {
      this.id = id;
      this.actor = actor;
    }
  }

  RecoveryPrefetch(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Registers a prefetch for the recovery of {@code actor}, and returns the callback that stores
   * the result of the request. Call this method before the request is sent, so that a concurrent
   * write can discard the prefetch.
   */
  public synchronized Consumer<LoadedEntity> begin(String id, ActorRef actor) {
    discard(id);
    discardOf(actor);
    var prefetch = new Prefetch(id, actor);
    byId.put(id, prefetch);
    byActor.put(actor, prefetch);
    grow(prefetch, OVERHEAD_BYTES);
    return loaded -> fill(prefetch, loaded);
  }

  /**
   * Stores the page of a completed request, unless the page is too large. If the prefetch has been
   * discarded in the meantime, the page may be missing a write, so it is dropped.
   */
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

  /**
   * Estimates how many bytes of heap a page retains. Events that were received from another node
   * share the array of that node's reply, which also contains the snapshot, so the whole array
   * counts.
   */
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
   * Returns the highest sequence number of the persistence id if an unused page that was prefetched
   * for this actor is available, and otherwise empty. A prefetch that cannot be used for this call
   * is dropped. Pekko's next call, the replay, is matched by persistence id only (see {@link
   * #takePage}), and could otherwise use a page that was prefetched for another recovery.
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

  /**
   * Removes and returns the prefetched page as the first page of a replay. The result is empty
   * unless {@link #takeHighest} has used the page, and the replay covers exactly the range from the
   * snapshot to the highest sequence number. It is also empty if the page has more than {@code
   * range.max()} events.
   */
  public synchronized Optional<EventPage> takePage(Replay range) {
    var prefetch = byId.get(range.persistenceId());
    if (prefetch == null || !prefetch.isHighestTaken) {
      return Optional.empty();
    }
    remove(prefetch);
    return Optional.of(prefetch.page)
        .filter(page ->
            range.fromSequenceNr() == prefetch.fromSequenceNr
                && range.toSequenceNr() == page.highestSequenceNr()
                && range.max() >= page.events().size());
  }

  /**
   * Discards the prefetch for a persistence id. The journal must call this method when a write or
   * deletion has completed or failed, before its next call for that id starts.
   */
  public void discard(String id) {
    if (byId.containsKey(id)) {
      remove(byId.get(id));
    }
  }

  /**
   * Discards the prefetch for an actor. Call this method whenever the actor may have started
   * another recovery. A restarted actor keeps its {@code ActorRef}, so it could otherwise use the
   * page of its previous recovery.
   */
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
