package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.store.EventRequest.Fenced;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.pekko.actor.ActorRef;

/**
 * Remembers, for each persistent actor that has asked this library's snapshot store for a snapshot,
 * which repair of its entity was the latest when the actor recovered. A repair is an administrative
 * change of the entity's history, such as replacing an event. It is identified by its offset, which
 * is its position in the order of all writes to the event store.
 *
 * <p>The plugins add this offset to the actor's {@link Fenced} requests, such as saving a snapshot
 * or deleting events. The store normally rejects these requests if the entity has been repaired
 * again since, so that an actor with an outdated state cannot undo the repair.
 *
 * <p>The actors are referenced weakly, because a plugin is not notified when an actor stops. This
 * class is thread-safe.
 */
public final class SeenRepairs {
  private record Seen(String id, long repairedAt) {}

  private final Map<ActorRef, Seen> byActor = new WeakHashMap<>();

  /**
   * Records the offset of the last repair that an actor has seen. Call this method whenever the
   * actor has loaded its snapshot, even if no snapshot was found.
   */
  public synchronized void update(ActorRef actor, String id, long repairedAt) {
    byActor.put(actor, new Seen(id, repairedAt));
  }

  /**
   * Returns the offset of the last repair that the actor saw when it recovered the given id. If no
   * offset was recorded, as for a tool or for an actor that uses another snapshot store, the result
   * is {@link Fenced#UNFENCED}, which disables the check.
   */
  public synchronized long of(ActorRef actor, String id) {
    var seen = byActor.get(actor);
    return seen != null && seen.id().equals(id) ? seen.repairedAt() : Fenced.UNFENCED;
  }
}
