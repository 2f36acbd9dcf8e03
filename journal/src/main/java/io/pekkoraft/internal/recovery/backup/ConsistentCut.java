package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.transfer.WriterPauses;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Determines the last batch of writes of each event group at one common instant, so that a backup
 * or an export is consistent across the groups. Each event group stores a share of the event
 * store's entities, and has a <em>writer</em>, the actor on the leader's node that proposes the
 * group's numbered batches.
 *
 * <p>Reading the groups one after the other would not be enough. If an order is written to group 0
 * just after that group was read, and the payment is written to group 1 just before that group is
 * read, the backup contains a payment without an order.
 *
 * <p>This class therefore uses a double collect (Afek et al., "Atomic Snapshots of Shared Memory",
 * 1993). First, it pauses each writer and notes the writer's last batch, say 900 and 450. When all
 * writers have paused, it reads each group's last batch linearizably. If the batches are still 900
 * and 450, both groups were in these states at the same time, between the two passes. Otherwise,
 * the attempt fails. The pause only makes success likely, and correctness does not depend on it. No
 * wrong clock, leader change or lost message can therefore cause an inconsistent result to be
 * accepted.
 */
public final class ConsistentCut {
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(10);

  private ConsistentCut() {}

  /**
   * Finds the leader of each event group. This is a separate step before {@link #attempt}, because
   * no writer should be paused unless every group has a leader.
   */
  static CompletableFuture<List<PeerId>> leaders(EventGroups data, SystemClock clock) {
    BackupScope.requirePlaced(data.placement());
    return forAll(
        data.layout().count(),
        group -> clock.orTimeout(locate(data, group), LOCATE_TIMEOUT),
        "has no leader");
  }

  /**
   * Makes one attempt to determine the last batch of each group at one common instant. The writers
   * are resumed whether the attempt succeeds or fails.
   */
  static CompletableFuture<List<BatchPosition>> attempt(
      EventGroups data, List<PeerId> leaders, SystemClock clock) {
    var pauses =
        IntStream.range(0, leaders.size())
            .mapToObj(group -> {
              var leader = leaders.get(group);
              return data.pauses().begin(group, leader, data.placement().nodeOf(leader));
            })
            .toList();
    var limit = WriterPauses.MAX_PAUSE;
    return collectTwice(
            leaders.size(),
            group ->
                clock.orTimeout(pauses.get(group).thenApply(WriterPauses.Pause::lastBatch), limit),
            group -> clock.orTimeout(readFence(data, group).copy(), limit))
        .thenCompose(
            fences -> CompletionStages.all(pauses).thenApply(all -> positionsOf(all, fences)))
        // Resume each writer. If a writer confirms its pause only after the attempt has failed, it
        // is resumed as soon as the confirmation arrives.
        .whenComplete(
            (cut, failure) -> pauses.forEach(pause -> pause.thenAccept(it -> it.resume().run())));
  }

  private static List<BatchPosition> positionsOf(
      List<WriterPauses.Pause> pauses, List<Fence> fences) {
    return IntStream.range(0, pauses.size())
        .mapToObj(group -> BatchPosition.of(pauses.get(group).groupId(), fences.get(group)))
        .toList();
  }

  /**
   * Performs the double collect, and returns the {@link Fence} of each group, which is the
   * replicated record of the group's last batch. The result fails with an {@link
   * IllegalStateException} unless the last batches are the same in both passes, and thus belong to
   * one instant.
   *
   * @param hold pauses the writer of a group, and returns the number of its last batch
   * @param read reads the current fence of a group linearizably
   */
  static CompletableFuture<List<Fence>> collectTwice(
      int groups,
      IntFunction<CompletionStage<Long>> hold,
      IntFunction<CompletionStage<Fence>> read) {
    return forAll(groups, hold, "did not pause")
        .thenCompose(handles ->
            forAll(groups, read, "did not answer")
                .thenApply(latest -> requireUnchanged(handles, latest)));
  }

  private static List<Fence> requireUnchanged(List<Long> handles, List<Fence> latest) {
    for (var group = 0; group < handles.size(); group++) {
      if (latest.get(group).lastBatch() != handles.get(group)) {
        throw new IllegalStateException(
            "Group "
                + Placement.groupName(group)
                + " has applied a write while it should have been paused for the backup.");
      }
    }
    return latest;
  }

  private static CompletableFuture<Fence> readFence(EventGroups data, int group) {
    return data.placement().group(group).read(new ReplicaCommand.ReadFence()).toCompletableFuture();
  }

  /**
   * Finds the leader of a group. The initial read serves only to wait until the group has a leader.
   * The first peer that reports itself as the leader is chosen, because waiting for an unresponsive
   * peer would delay the attempt. If the chosen peer has been deposed and is out of date, the
   * second pass of the double collect detects that.
   */
  private static CompletableFuture<PeerId> locate(EventGroups data, int group) {
    return readFence(data, group)
        .thenCompose(fence -> {
          var leader = new CompletableFuture<PeerId>();
          var admin = data.placement().group(group).admin();
          Consumer<RaftStatus> found = status -> leader.complete(status.id());
          CompletionStages.all(
                  admin.peers().stream()
                      .map(admin::status)
                      .map(reply ->
                          reply.thenAccept(it -> it.filter(RaftStatus::isLeader).ifPresent(found)))
                      .toList())
              .thenRun(
                  () -> leader.completeExceptionally(new IllegalStateException("no peer leads")));
          return leader;
        });
  }

  /**
   * Sends a request to all groups in parallel, and returns the responses in the order of the group
   * numbers. If a request fails, the result fails with an {@link IllegalStateException} that names
   * the group and the {@code problem}.
   */
  public static <T> CompletableFuture<List<T>> forAll(
      int groups, IntFunction<? extends CompletionStage<T>> request, String problem) {
    return CompletionStages.all(
        IntStream.range(0, groups)
            .mapToObj(group ->
                request
                    .apply(group)
                    .exceptionally(failure -> {
                      throw failureOf(group, problem, failure);
                    }))
            .toList());
  }

  static IllegalStateException failureOf(int group, String problem, Throwable cause) {
    return new IllegalStateException(
        "Group "
            + Placement.groupName(group)
            + " "
            + problem
            + " ("
            + ExceptionCauses.reasonOf(cause)
            + ").",
        cause);
  }
}
