package io.pekkoraft.internal.admin.erasure;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.PlacementStatus;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.api.ErasureApi.Released;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.eventstore.replica.Quarantine;
import io.pekkoraft.internal.placement.Placement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;

/** Lets an operator release the outvoted files of any node. Thread-safe. */
public final class OutvotedFiles {
  private static final String SERVICE = "raft-outvoted/1";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Placement placement;
  private final Optional<Quarantine> own;
  private final Executor blocking;

  /**
   * @param own empty if this node has no files
   */
  public OutvotedFiles(Placement placement, Optional<Quarantine> own, Executor blocking) {
    this.placement = placement;
    this.own = own;
    this.blocking = blocking;
    placement
        .node()
        .ifPresent(
            node ->
                node.serve(
                    SERVICE,
                    (content, timeout) ->
                        Optional.of(
                            releaseOwn().thenApply(AdminJson::write).handle(BackupNode::replyOf))));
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
    var node = placement.node().orElseThrow();
    return placement
        .operations()
        .get()
        .status()
        .thenApply(status -> addressOf(name, status))
        .thenCompose(
            address ->
                address.equals(node.address())
                    ? releaseOwn()
                    : node.call(address, SERVICE, new byte[0], TIMEOUT)
                        .thenApply(reply -> AdminJson.read(reply.getValue(), Released.class))
                        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(
                            failure -> {
                              throw new IllegalStateException(
                                  "Node "
                                      + name
                                      + " has not confirmed the release. Repeat the command. Cause:"
                                      + " "
                                      + Causes.unwrapped(failure));
                            }));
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
