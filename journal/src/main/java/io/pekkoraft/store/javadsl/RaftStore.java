package io.pekkoraft.store.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.node.JournalNode;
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
 * The entry point for operating the event store, which holds the data of the replicated journal.
 * This Pekko extension offers the operations that an application may want to automate, and can be
 * used on any node. The command-line tool and the HTTP admin routes offer further administrative
 * operations. This class is thread-safe.
 *
 * <pre>{@code
 * var store = RaftStore.get(system);
 * store.ready().thenRun(() -> startHttpServer());
 * store.projections().pause("old-report");
 * store.backups().create(Path.of("/backups/monday"));
 * store.storedEntities().erase("customer-17", Duration.ofHours(1));
 * }</pre>
 *
 * If the configuration has {@code include "pekko-raft-persistence"}, directly or through {@code
 * "pekko-raft"}, the event store normally starts with the actor system. If it includes only {@code
 * "pekko-raft-cluster"}, the cluster has no event store, and the methods that need the store throw
 * an {@link IllegalStateException}. If it includes neither, the first method that needs the store
 * starts it, and blocks while the node's data directory (where the node stores its data) is opened.
 * {@link #backups} never starts the store.
 *
 * <p>A method that starts the store throws an {@link IllegalArgumentException} if a setting is
 * invalid. It throws an unchecked exception if the data directory cannot be opened, for example
 * because it is corrupt or has an incompatible format.
 */
@ApiMayChange
public final class RaftStore implements Extension {
  private static final ExtensionId<RaftStore> ID = new ExtensionKey<>(RaftStore::new);

  private final ActorSystem<?> system;

  private RaftStore(ActorSystem<?> system) {
    this.system = system;
  }

  /** Returns this extension for an actor system. This method does not start the event store. */
  public static RaftStore get(ActorSystem<?> system) {
    return ID.apply(requireNonNull(system, "system must not be null"));
  }

  /**
   * Returns a stage that completes when the event store is ready for reads and writes, which means
   * that the leader of each of its Raft groups has answered this node. If some groups have no
   * quorum, the stage completes when no further group has answered for 10 seconds, so that the
   * application can serve the entities of the other groups. Persistent actors may be started before
   * the store is ready.
   *
   * @return a stage whose callbacks are allowed to block. It fails with an {@link
   *     IllegalStateException} if this node must not use the store, for example because its data
   *     directory belongs to another cluster
   */
  public CompletionStage<Done> ready() {
    JournalNode.get(system).store(); // This throws if the cluster has no event store.
    return Node.get(system).ready();
  }

  /**
   * Returns the API that shows and controls the projections and their views (read models) in the
   * event store.
   */
  public ProjectionAdmin projections() {
    return new ProjectionAdmin(system);
  }

  /**
   * Returns the API that creates backups and shows the status of the archive (the continuous
   * backup).
   */
  public Backups backups() {
    return Backups.of(system);
  }

  /**
   * Physically removes the payloads of all deleted data, such as events, snapshots and durable
   * states, from the files of all nodes now. Without this call, the payloads are removed within
   * {@code pekko-raft.event-store.erase-within}. Earlier backups and the archive (the continuous
   * backup) still contain the payloads.
   *
   * <p>The erasure first waits for each {@code RaftProjection} that has not yet processed deleted
   * events, for up to about half of {@code erase-within}. The nodes log which projections they are
   * waiting for. In contrast, {@link StoredEntities#erase} limits this wait to the events of the
   * entity that it erases.
   *
   * <p>The projection of a view (a read model) may have moved past an event without processing it,
   * for example because it skipped the event after a failure. Processing the event might have
   * removed rows from the view. If the event has since been deleted, the view may therefore still
   * contain data that should be erased. The erasure then normally waits without a time limit until
   * that view is {@linkplain ProjectionAdmin#rebuild rebuilt} from the events, and the nodes log
   * the reason. You should therefore apply a timeout to the result.
   *
   * @return a future that completes when all nodes have erased the data that was deleted before
   *     this call, which may take as long as rewriting all their data. If some nodes are down or
   *     have restarted during the call, the future fails with an {@link IllegalStateException} that
   *     names these nodes, and the other nodes have completed the erasure. Canceling the future
   *     stops the wait, but not the erasure
   */
  public CompletableFuture<Done> erase() {
    return JournalNode.get(system)
        .maintenance()
        .erasure()
        .erase(
            ErasureRequest.ofAll(),
            ChronoUnit.FOREVER.getDuration(),
            RaftDispatchers.clients(system));
  }

  /**
   * Returns the API that lists, deletes and erases stored entities by persistence id. It operates
   * on the default namespace. A namespace separates the persistence ids of one tenant from those of
   * other tenants. Use {@link StoredEntities#inNamespace} to select another namespace.
   */
  public StoredEntities storedEntities() {
    return new StoredEntities(system, Namespace.DEFAULT);
  }

  /**
   * Returns the event groups, for monitoring and administration. An event group is a Raft group
   * that stores the entities of a range of slices, and the list is ordered by slice. Do not send
   * commands to these groups, and do not change their members.
   */
  public List<RaftGroup> groups() {
    return JournalNode.get(system).store().groups();
  }

  /**
   * Returns the name of an event group (one of the Raft groups of the event store), as it appears
   * in logs, metrics and the output of the command-line tool. The first group is named {@code
   * events-0}.
   *
   * @param number the number of the group, from 0 to {@code pekko-raft.event-store.groups} - 1
   */
  public static String groupName(int number) {
    return Placement.groupName(number);
  }
}
