package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.admin.backup.BackupRequest.Kind;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.placement.Placement;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;

/**
 * Views of all event groups that show one instant, held by the nodes of their leaders.
 *
 * <p>The cut collects twice (Afek et al., "Atomic Snapshots of Shared Memory", 1993): first a view
 * of each group, then, when all views exist, each group's last batch with a linearizable read. A
 * view has only committed batches. So if each read finds the last batch of its view, all groups
 * were in these states between the two passes. The pause of the writers only makes that likely; no
 * clock, leader change or lost message can make a wrong cut pass.
 *
 * <p>The methods block. Not thread-safe.
 */
public final class ConsistentCut implements AutoCloseable {
  private static final Duration LOCATE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  private final String id = UUID.randomUUID().toString();
  private final BackupNode node;
  private final List<Holder> holders;
  private final Map<Integer, Fence> fences = new ConcurrentSkipListMap<>();
  private long renewedNanos;

  /**
   * @param address empty without a cluster
   */
  private record Holder(PeerId peer, Optional<Address> address) {
    @Override
    public String toString() {
      return address.map(known -> "node " + known.hostPort()).orElse("this node");
    }
  }

  private ConsistentCut(BackupNode node, List<Holder> holders) {
    this.node = node;
    this.holders = holders;
  }

  /**
   * Makes one attempt. No writer pauses unless all groups have a leader.
   *
   * @throws IllegalStateException with the reason if the attempt fails
   */
  static ConsistentCut take(BackupNode node, EventGroups data) {
    var count = data.groups().size();
    var holders =
        forAll(count, group -> locate(data, group), deadline(LOCATE_TIMEOUT), "has no leader");
    var cut = new ConsistentCut(node, holders);
    try {
      collectTwice(
          count,
          cut::hold,
          group -> readFence(data, group).thenApply(fence -> cut.note(group, fence)));
      cut.renew();
      return cut;
    } catch (RuntimeException e) {
      cut.close();
      throw e;
    }
  }

  /**
   * @param hold takes the view of a group, and returns its last batch
   * @param read returns the last batch of a group
   * @throws IllegalStateException unless the views show one instant
   */
  static void collectTwice(
      int count, IntFunction<CompletionStage<Long>> hold, IntFunction<CompletionStage<Long>> read) {
    var deadline = deadline(HeldViews.MAX_PAUSE);
    var views = forAll(count, hold, deadline, "did not pause");
    var latest = forAll(count, read, deadline, "did not answer");
    for (var group = 0; group < count; group++) {
      if (!latest.get(group).equals(views.get(group))) {
        throw new IllegalStateException(
            "Group " + Placement.groupName(group) + " has changed while it should pause.");
      }
    }
  }

  private long note(int group, Fence fence) {
    fences.put(group, fence);
    return fence.lastBatch();
  }

  List<Fence> fences() {
    return List.copyOf(fences.values());
  }

  private static CompletionStage<Fence> readFence(EventGroups data, int group) {
    return data.groups().get(group).read(new ReplicaCommand.ReadFence());
  }

  /** The read waits for a leader, and wakes a quiescent group. */
  private static CompletionStage<Holder> locate(EventGroups data, int group) {
    return readFence(data, group)
        .thenCompose(
            fence -> {
              var leader = new CompletableFuture<Holder>();
              var admin = data.groups().get(group).admin();
              Consumer<RaftStatus> found =
                  status ->
                      leader.complete(
                          new Holder(status.id(), data.placement().nodeOf(status.id())));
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

  private CompletionStage<Long> hold(int group) {
    var holder = holders.get(group);
    return node.call(
            holder.address(), BackupRequest.hold(id, group, holder.peer()), REQUEST_TIMEOUT)
        .thenApply(reply -> ByteBuffer.wrap(reply).getLong());
  }

  private static long deadline(Duration timeout) {
    return System.nanoTime() + timeout.toNanos();
  }

  /**
   * Asks all groups at once, and waits for their answers.
   *
   * @param deadline a value of {@link System#nanoTime}
   * @throws IllegalStateException with the first group that fails, and {@code problem}
   */
  public static <T> List<T> forAll(
      int count, IntFunction<CompletionStage<T>> request, long deadline, String problem) {
    var replies = IntStream.range(0, count).mapToObj(request).toList();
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
            "Group " + group + " " + problem + " (" + BackupNode.reasonOf(e) + ").", e);
      }
    }
    return results;
  }

  /**
   * The next page of a group; empty after the last.
   *
   * @throws IllegalStateException with the reason if the view is lost
   */
  byte[] nextPage(int group) {
    keepAlive();
    var holder = holders.get(group);
    try {
      return node.call(holder.address(), BackupRequest.read(id, group), REQUEST_TIMEOUT).join();
    } catch (CompletionException e) {
      throw new IllegalStateException(
          "Group "
              + Placement.groupName(group)
              + " can't be read from "
              + holder
              + " ("
              + BackupNode.reasonOf(e)
              + ").",
          e);
    }
  }

  /** Keeps the views of the groups whose turn comes later. */
  private void keepAlive() {
    if (System.nanoTime() - renewedNanos > HeldViews.LEASE.toNanos() / 6) {
      renew();
    }
  }

  private void renew() {
    renewedNanos = System.nanoTime();
    tellAll(Kind.RESUME);
  }

  private void tellAll(Kind kind) {
    holders.stream()
        .map(Holder::address)
        .distinct()
        .forEach(address -> node.call(address, BackupRequest.of(kind, id), REQUEST_TIMEOUT));
  }

  @Override
  public void close() {
    tellAll(Kind.RELEASE);
  }
}
