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
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Finds the last batch of each event group at one instant, for a backup or an export.
 *
 * <p>Reading the groups one after the other would not do. If an order is written to group 0 just
 * after that group was read, and the payment to group 1 just before that group is read, the backup
 * has a payment without an order.
 *
 * <p>So the cut collects twice (Afek et al., "Atomic Snapshots of Shared Memory", 1993). First it
 * pauses each writer and notes its last batch, say 900 and 450. When all writers have paused, it
 * reads each group's last batch linearizably. If these are still 900 and 450, both groups were in
 * these states between the two passes. Otherwise the attempt fails. The pause only makes success
 * likely, so no clock, leader change or lost message can make a wrong cut pass.
 */
public final class ConsistentCut {
  /** For how long attempts are repeated, for example during an election. */
  static final Duration PATIENCE = Duration.ofSeconds(20);

  /** Lets the writers work off the requests that a failed attempt has held up. */
  private static final Duration BACKOFF = Duration.ofSeconds(1);

  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(10);

  private ConsistentCut() {}

  /** Repeats an attempt for {@link #PATIENCE}, and asks {@code isCancelled} after each failure. */
  static <T> CompletableFuture<T> patiently(
      Supplier<CompletableFuture<T>> attempt, SystemClock clock, BooleanSupplier isCancelled) {
    return patiently(attempt, PATIENCE, BACKOFF, clock, isCancelled);
  }

  /** Repeats an attempt until it succeeds, or {@code patience} has passed. */
  static <T> CompletableFuture<T> patiently(
      Supplier<CompletableFuture<T>> attempt,
      Duration patience,
      Duration backoff,
      SystemClock clock,
      BooleanSupplier isCancelled) {
    var deadline = clock.nanoTime() + patience.toNanos();
    return repeat(
        attempt,
        backoff,
        clock,
        () -> isCancelled.getAsBoolean() || clock.nanoTime() - deadline > 0);
  }

  private static <T> CompletableFuture<T> repeat(
      Supplier<CompletableFuture<T>> attempt,
      Duration backoff,
      SystemClock clock,
      BooleanSupplier givesUp) {
    return CompletableFuture.completedFuture(attempt)
        .thenCompose(Supplier::get)
        .exceptionallyCompose(
            failure ->
                clock
                    .orTimeout(new CompletableFuture<T>(), backoff)
                    .exceptionallyCompose(
                        backoffEnded ->
                            givesUp.getAsBoolean()
                                ? CompletableFuture.failedFuture(failure)
                                : repeat(attempt, backoff, clock, givesUp)));
  }

  /** The leader of each group. No writer should pause unless all groups have one. */
  static CompletableFuture<List<PeerId>> leaders(EventGroups data, SystemClock clock) {
    BackupScope.requirePlaced(data.placement());
    return forAll(
        data.layout().count(),
        group -> clock.orTimeout(locate(data, group), LOCATE_TIMEOUT),
        "has no leader");
  }

  /** Returns the last batch of each group at one instant. The writers resume in any case. */
  static CompletableFuture<List<BatchPosition>> attempt(
      EventGroups data, List<PeerId> leaders, SystemClock clock) {
    var pauses =
        IntStream.range(0, leaders.size())
            .mapToObj(
                group -> {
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
        // A pause that begins only after the attempt has failed is ended then.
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
   * Fails with an {@link IllegalStateException} unless the batches belong to one instant.
   *
   * @param hold pauses the writer of a group, and returns its last batch
   * @param read returns the present fence of a group
   */
  static CompletableFuture<List<Fence>> collectTwice(
      int groups,
      IntFunction<CompletionStage<Long>> hold,
      IntFunction<CompletionStage<Fence>> read) {
    return forAll(groups, hold, "did not pause")
        .thenCompose(
            handles ->
                forAll(groups, read, "did not answer")
                    .thenApply(latest -> requireUnchanged(handles, latest)));
  }

  private static List<Fence> requireUnchanged(List<Long> handles, List<Fence> latest) {
    for (var group = 0; group < handles.size(); group++) {
      if (latest.get(group).lastBatch() != handles.get(group)) {
        throw new IllegalStateException(
            "Group " + Placement.groupName(group) + " has changed while it should pause.");
      }
    }
    return latest;
  }

  private static CompletableFuture<Fence> readFence(EventGroups data, int group) {
    return data.placement().group(group).read(new ReplicaCommand.ReadFence()).toCompletableFuture();
  }

  /**
   * The read waits for a leader. The first peer that claims to lead is taken, because a silent one
   * would delay the cut. If it is deposed, the second pass shows that.
   */
  private static CompletableFuture<PeerId> locate(EventGroups data, int group) {
    return readFence(data, group)
        .thenCompose(
            fence -> {
              var leader = new CompletableFuture<PeerId>();
              var admin = data.placement().group(group).admin();
              Consumer<RaftStatus> found = status -> leader.complete(status.id());
              CompletionStages.all(
                      admin.peers().stream()
                          .map(admin::status)
                          .map(
                              reply ->
                                  reply.thenAccept(
                                      it -> it.filter(RaftStatus::isLeader).ifPresent(found)))
                          .toList())
                  .thenRun(
                      () ->
                          leader.completeExceptionally(new IllegalStateException("no peer leads")));
              return leader;
            });
  }

  /**
   * Asks all groups at once, and returns their answers in their order. If one fails, the result
   * fails with an {@link IllegalStateException} that names the group and the {@code problem}.
   */
  public static <T> CompletableFuture<List<T>> forAll(
      int groups, IntFunction<? extends CompletionStage<T>> request, String problem) {
    return CompletionStages.all(
        IntStream.range(0, groups)
            .mapToObj(
                group ->
                    request
                        .apply(group)
                        .exceptionally(
                            failure -> {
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
