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
 * Lets an operator allow the deletion of a node's outvoted files. When the data of a replica
 * differs from that of the majority, its node moves its files into the {@link Quarantine}, and gets
 * a new copy. It keeps those files until an operator or an erasure releases them, in case the
 * majority was wrong. Thread-safe.
 */
public final class OutvotedFiles {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Placement placement;
  private final Optional<Quarantine> own;
  private final Executor blocking;
  private final TypedService<Empty, Released> service;

  /**
   * @param own empty if this node has no files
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

  /** Fails with an {@link IllegalArgumentException} unless a node of that name runs. */
  public CompletionStage<Released> release(String name) {
    if (placement.operations().isEmpty()) {
      return CompletableFuture.completedStage(new Released(List.of())); // One replica has no vote.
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
      return releaseOwn(); // Without a timeout, because large files take long to delete.
    }
    return service
        .call(Optional.of(address), new Empty(), TIMEOUT)
        .exceptionally(
            failure -> {
              throw new IllegalStateException(
                  "Node "
                      + name
                      + " has not confirmed the release. Repeat the command. Cause: "
                      + ExceptionCauses.reasonOf(failure));
            });
  }

  private Address addressOf(String name, PlacementStatus status) {
    return status.dataDirs().stream()
        .filter(it -> it.node().equals(name))
        .filter(
            it ->
                it.state() != PlacementStatus.State.DOWN
                    && it.state() != PlacementStatus.State.LOST)
        .flatMap(it -> placement.nodeOf(PeerId.of(it.peer())).stream())
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "There is no node " + name + ", or it does not run. Nothing was changed."));
  }
}
