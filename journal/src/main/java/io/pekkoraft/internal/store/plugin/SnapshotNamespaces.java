package io.pekkoraft.internal.store.plugin;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.apache.pekko.actor.ActorRef;

/**
 * Rejects the recovery of an actor whose journal and snapshot store have different {@link
 * Namespace}s. An entity that selects only its tenant's journal gets the default snapshot store, so
 * it would recover and overwrite the snapshots of another tenant's entity with the same id.
 *
 * <p>Neither plugin is told of the other. However, every recovery first asks the snapshot store and
 * then the journal, so the snapshot store leaves its namespace here. The actors are referenced
 * weakly, because their journal may be a foreign plugin. This class is thread-safe.
 */
public final class SnapshotNamespaces {
  private final Map<ActorRef, Namespace> byActor = new WeakHashMap<>();

  public synchronized void recoveryBegins(ActorRef actor, Namespace ofSnapshots) {
    byActor.put(actor, ofSnapshots);
  }

  /** Returns why the actor must not continue its recovery from a journal, or empty if it may. */
  public synchronized Optional<String> whyRefused(ActorRef actor, String id, Namespace ofEvents) {
    return Optional.ofNullable(byActor.remove(actor))
        .filter(ofSnapshots -> !ofSnapshots.equals(ofEvents))
        .map(ofSnapshots ->
            "Entity "
                + PrintableText.line(id)
                + " has its events in "
                + ofEvents.describe()
                + ", but its snapshots in "
                + ofSnapshots.describe()
                + ", so it could recover another tenant's state. Set both its journalPluginId and"
                + " its snapshotPluginId to plugins of one namespace. For a namespace b, define"
                + " the snapshot store with: b.snapshots ="
                + " ${pekko-raft.persistence.snapshot-store} { namespace = b }. If the entity has"
                + " deleted events and needs its snapshots in the default namespace, write"
                + " namespace = \"\" in that line instead.");
  }
}
