package io.pekkoraft.internal.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.eventstore.transfer.ViewService;
import io.pekkoraft.internal.eventstore.transfer.ViewService.RemoteView;
import io.pekkoraft.internal.placement.Placement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Read-only views of all event groups that show one instant, for a backup or an export. The node of
 * each group's leader holds its view.
 *
 * <p>Views that are taken one after the other would not do. If an order is written to group 0 just
 * after its view, and the payment to group 1 just before its view, the backup has a payment without
 * an order.
 *
 * <p>So the cut collects twice (Afek et al., "Atomic Snapshots of Shared Memory", 1993). First it
 * pauses each writer and takes a view, say at batches 900 and 450. When all views exist, it reads
 * each group's last batch linearizably. If these are still 900 and 450, both groups were in these
 * states between the two passes. Otherwise the attempt fails. The pause only makes success likely,
 * so no clock, leader change or lost message can make a wrong cut pass.
 *
 * <p>The methods block. Not thread-safe.
 */
public final class ConsistentCut implements AutoCloseable {
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(10);

  private final GroupLayout layout;

  /** The view of each group, by its number. */
  private final Map<Integer, CompletableFuture<RemoteView>> views = new ConcurrentHashMap<>();

  /** What the second pass has read of each group, by its number. */
  private final Map<Integer, Fence> fences = new ConcurrentSkipListMap<>();

  /** When the views were last renewed. Their nodes close them unless that happens regularly. */
  private long renewedNanos;

  private ConsistentCut(GroupLayout layout) {
    this.layout = layout;
  }

  /**
   * Makes one attempt. No writer pauses unless all groups have a leader.
   *
   * @throws IllegalStateException with the reason if the attempt fails
   */
  static ConsistentCut take(EventGroups data) {
    var layout = data.layout();
    var leaders =
        forAll(layout, group -> locate(data, group), deadline(LOCATE_TIMEOUT), "has no leader");
    var cut = new ConsistentCut(layout);
    try {
      collectTwice(
          layout,
          group -> cut.hold(data, group, leaders.get(group)),
          group -> readFence(data, group).thenApply(fence -> cut.note(group, fence)));
      cut.renew();
      return cut;
    } catch (RuntimeException e) {
      cut.close();
      throw e;
    }
  }

  /**
   * @param hold takes the view of the group with a number, and returns its last batch
   * @param read returns the last batch of a group
   * @throws IllegalStateException unless the views show one instant
   */
  static void collectTwice(
      GroupLayout layout,
      IntFunction<CompletionStage<Long>> hold,
      IntFunction<CompletionStage<Long>> read) {
    var deadline = deadline(ViewService.MAX_PAUSE);
    var views = forAll(layout, hold, deadline, "did not pause");
    var latest = forAll(layout, read, deadline, "did not answer");
    for (var index = 0; index < layout.count(); index++) {
      if (!latest.get(index).equals(views.get(index))) {
        throw new IllegalStateException(
            "Group " + Placement.groupName(index) + " has changed while it should pause.");
      }
    }
  }

  public GroupLayout layout() {
    return layout;
  }

  private long note(int group, Fence fence) {
    fences.put(group, fence);
    return fence.lastBatch();
  }

  List<Fence> fences() {
    return List.copyOf(fences.values());
  }

  private static CompletionStage<Fence> readFence(EventGroups data, int group) {
    return data.placement().group(group).read(new ReplicaCommand.ReadFence());
  }

  /**
   * The read waits for a leader, and wakes a quiescent group. The first peer that claims to lead is
   * taken, because a silent one would delay the cut. If it is deposed, the second pass shows that.
   */
  private static CompletionStage<PeerId> locate(EventGroups data, int group) {
    return readFence(data, group)
        .thenCompose(
            fence -> {
              var leader = new CompletableFuture<PeerId>();
              var admin = data.placement().group(group).admin();
              Consumer<RaftStatus> found = status -> leader.complete(status.id());
              CompletableFuture.allOf(
                      admin.peers().stream()
                          .map(admin::status)
                          .map(
                              reply ->
                                  reply
                                      .thenAccept(
                                          it -> it.filter(RaftStatus::isLeader).ifPresent(found))
                                      .toCompletableFuture())
                          .toArray(CompletableFuture<?>[]::new))
                  .thenRun(
                      () ->
                          leader.completeExceptionally(new IllegalStateException("no peer leads")));
              return leader;
            });
  }

  private CompletionStage<Long> hold(EventGroups data, int group, PeerId leader) {
    var view = data.views().open(group, leader, data.placement().nodeOf(leader));
    views.put(group, view);
    return view.thenApply(RemoteView::lastBatch);
  }

  private static long deadline(Duration timeout) {
    return System.nanoTime() + timeout.toNanos();
  }

  /**
   * Asks all groups at once by their numbers, and returns their answers in that order.
   *
   * @param deadline a value of {@link System#nanoTime}
   * @throws IllegalStateException with the first group that fails, and {@code problem}
   */
  public static <T> List<T> forAll(
      GroupLayout layout, IntFunction<CompletionStage<T>> request, long deadline, String problem) {
    var replies = layout.numbers().stream().map(request::apply).toList();
    var results = new ArrayList<T>();
    for (var reply : replies) {
      try {
        results.add(
            reply
                .toCompletableFuture()
                .orTimeout(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)
                .join());
      } catch (CompletionException e) {
        var group = Placement.groupName(results.size());
        throw new IllegalStateException(
            "Group " + group + " " + problem + " (" + Causes.reasonOf(e) + ").", e);
      }
    }
    return results;
  }

  /** The view of a group. Get it anew for each page. */
  public RemoteView view(int index) {
    // Keeps the views of the groups whose turn comes later.
    if (System.nanoTime() - renewedNanos > ViewService.LEASE.toNanos() / 6) {
      renew();
    }
    return views.get(index).join();
  }

  private void renew() {
    renewedNanos = System.nanoTime();
    views.values().forEach(view -> view.join().renew());
  }

  /** A view that opens only after the attempt has failed is closed then. */
  @Override
  public void close() {
    views.values().forEach(view -> view.thenAccept(RemoteView::close));
  }
}
