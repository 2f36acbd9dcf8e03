package io.pekkoraft.store.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * The entry point for the event store, which keeps the data of the replicated journal. It has the
 * operations that an application may automate, from any node. The command line and the admin routes
 * have these and all others. Thread-safe.
 *
 * <pre>{@code
 * var store = RaftStore.get(system);
 * store.ready().thenRun(() -> startHttpServer());
 * store.projections().pause("old-report");
 * store.backups().create(Path.of("/backups/monday"));
 * store.storedEntities().erase("customer-17", Duration.ofHours(1));
 * }</pre>
 *
 * <p>With {@code include "pekko-raft-persistence"}, the store starts with the actor system.
 * Otherwise the first method that needs it starts it, and blocks while the data directory opens;
 * only {@link #backups} never does. A method that starts the store throws an {@link
 * IllegalArgumentException} if a setting is invalid, and an {@link IllegalStateException} if the
 * data directory is damaged or has another format, or if the cluster runs without the journal.
 */
@ApiMayChange
public final class RaftStore implements Extension {
  private static final ExtensionId<RaftStore> ID = new ExtensionKey<>(RaftStore::new);

  private final ActorSystem<?> system;

  private RaftStore(ActorSystem<?> system) {
    this.system = system;
  }

  /** Returns this extension for an actor system. Starts nothing. */
  public static RaftStore get(ActorSystem<?> system) {
    return ID.apply(requireNonNull(system, "system must not be null"));
  }

  /**
   * Completes when reads and writes work: the leader of each group has answered this node. If
   * groups lack a quorum, it completes when no further group has answered for 10 s, so that the
   * application can serve the others. Persistent actors may start earlier.
   *
   * @return fails with an {@link IllegalStateException} if this node must not use the store.
   *     Callbacks may block
   */
  public CompletionStage<Done> ready() {
    var node = Node.get(system);
    node.store(); // Throws without the journal.
    return node.ready();
  }

  /** Shows and controls the projections and views that the store keeps. */
  public ProjectionAdmin projections() {
    return new ProjectionAdmin(system);
  }

  /** Makes backups, and shows the state of the continuous archive. */
  public Backups backups() {
    return Backups.of(system);
  }

  /**
   * Removes all deleted payloads from the files of all nodes now, instead of within {@code
   * pekko-raft.event-store.erase-within}. Earlier backups and the archive keep them.
   *
   * <p>It first waits for each projection that has yet to process deleted events, for at most half
   * of that time, and the nodes log which ones those are. {@link StoredEntities#erase} waits only
   * for the events of one entity.
   *
   * <p>If a view has skipped or missed a deleted event, the call waits without a limit for a
   * rebuild of that view, and the nodes log why. So give the result a timeout.
   *
   * @return completes when all nodes have erased what was deleted before this call, which may take
   *     as long as rewriting their data. Fails with an {@link IllegalStateException} that names the
   *     nodes that are down or can't erase; the others have erased then. Cancelling it ends the
   *     wait, but not the erasure
   */
  public CompletableFuture<Done> erase() {
    return Node.get(system)
        .maintenance()
        .erasure()
        .erase(
            ErasureRequest.ofAll(),
            ChronoUnit.FOREVER.getDuration(),
            RaftDispatchers.clients(system));
  }

  /**
   * Lists, deletes and erases stored entities by their persistence ids. The result covers the
   * default namespace; {@link StoredEntities#inNamespace} selects another.
   */
  public StoredEntities storedEntities() {
    return new StoredEntities(system, Namespace.DEFAULT);
  }

  /**
   * The event groups, in the order of their slices, for monitoring and administration. Do not send
   * commands to them, and do not change their members.
   */
  public List<RaftGroup> groups() {
    return Node.get(system).store().groups();
  }

  /**
   * The name of an event group, as it appears in logs, metrics and {@code ctl}: {@code events-0}
   * for the first.
   *
   * @param number from 0 to {@code pekko-raft.event-store.groups} - 1
   */
  public static String groupName(int number) {
    return Placement.groupName(number);
  }
}
