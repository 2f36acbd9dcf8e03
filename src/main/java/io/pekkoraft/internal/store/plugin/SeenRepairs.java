package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.store.EventRequest.Fenced;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.pekko.actor.ActorRef;

/**
 * Remembers the last repair that each actor's recovery has seen, for its {@link Fenced} requests. A
 * plugin does not learn that an actor has stopped, so the references are weak. Thread-safe.
 */
public final class SeenRepairs {
  private record Seen(String id, long repairedAt) {}

  private final Map<ActorRef, Seen> byActor = new WeakHashMap<>();

  /** Call it when an actor has asked for its snapshot, whether or not there is one. */
  public synchronized void update(ActorRef actor, String id, long repairedAt) {
    byActor.put(actor, new Seen(id, repairedAt));
  }

  /** A sender that has not recovered the id, such as a tool, is not fenced. */
  public synchronized long of(ActorRef actor, String id) {
    var seen = byActor.get(actor);
    return seen != null && seen.id().equals(id) ? seen.repairedAt() : Fenced.UNFENCED;
  }
}
