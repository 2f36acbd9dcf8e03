package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.Released;
import io.pekkoraft.internal.store.replica.Quarantine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.Address;

/**
 * Handles an operator's request to allow the deletion of a node's <em>outvoted</em> files, which
 * are the files of a replica whose data differed from the majority of its group.
 *
 * <p>When such a difference is found, the node moves the replica's files into its {@link
 * Quarantine} and copies the replica from another node. In case the majority was wrong, the node
 * keeps the old files until they are <em>released</em> for deletion. An operator can release them.
 * An erasure, which removes the bytes of deleted data from all files of the node, also releases
 * them. This class forwards the operator's request to the affected node. Thread-safe.
 */
public final class OutvotedFiles {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Placement placement;
  private final Optional<Quarantine> own;
  private final Executor blocking;
  private final TypedService<Empty, Released> service;

  /**
   * Creates the instance for this node, and registers the service that handles release requests
   * from other nodes.
   *
   * @param own this node's quarantine, or empty if this node does not store replicas
   */
  public OutvotedFiles(Placement placement, Optional<Quarantine> own, Executor blocking) {
    this.placement = placement;
    this.own = own;
    this.blocking = blocking;
    this.service =
        new TypedService<>(
            placement.node(),
            "raft-outvoted/2",
            Empty.class,
            Released.class,
            empty -> releaseOwn());
  }

  private CompletableFuture<Released> releaseOwn() {
    return CompletableFuture.supplyAsync(
        () -> new Released(own.map(it -> it.release("An operator")).orElse(List.of())), blocking);
  }

  /**
   * Releases the outvoted files of the named node for deletion, and returns their directories. In a
   * cluster, the stage fails with an {@link IllegalArgumentException} if no node with a data
   * directory has that name, or if the node is known not to be running.
   */
  public CompletionStage<Released> release(String name) {
    if (placement.operations().isEmpty()) {
      // Without a cluster there is only one replica, which cannot differ from a majority, so there
      // is nothing to release.
      return CompletableFuture.completedStage(new Released(List.of()));
    }

    return placement
        .operations()
        .get()
        .status()
        .thenApply(status -> addressOf(name, status))
        .thenCompose(address -> releaseOn(name, address));
  }

  private CompletionStage<Released> releaseOn(String name, Address address) {
    if (address.equals(placement.node().orElseThrow().address())) {
      // Release this node's own files directly, so that the timeout of the service call does not
      // apply.
      return releaseOwn();
    }
    return service
        .call(Optional.of(address), new Empty(), TIMEOUT)
        .exceptionally(failure -> {
          throw new IllegalStateException(
              "Node "
                  + name
                  + " has not confirmed that it has released its outvoted files. Repeat the"
                  + " command. Cause: "
                  + ExceptionCauses.reasonOf(failure));
        });
  }

  private Address addressOf(String name, PlacementStatus status) {
    return status.dataDirs().stream()
        .filter(it -> it.node().equals(name))
        .filter(it ->
            it.state() != PlacementStatus.State.DOWN && it.state() != PlacementStatus.State.LOST)
        .flatMap(it -> placement.nodeOf(PeerId.of(it.peer())).stream())
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "There is no node " + name + ", or it does not run. Nothing was changed."));
  }
}
