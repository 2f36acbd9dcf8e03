package io.pekkoraft.internal.cluster.placement.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Adds a task to Coordinated Shutdown that lets a joining node become Up before it leaves the Pekko
 * Cluster. The wait is limited by the timeout of the shutdown phase. In Pekko 1.7.0, if a node
 * leaves before its join is complete, a shard coordinator can keep waiting for that member after it
 * is gone.
 */
public final class OrderlyLeave {
  private OrderlyLeave() {}

  public static void register(ActorSystem<?> system) {
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeClusterShutdown(),
            "pekko-raft-complete-join",
            () -> whenJoined(Cluster.get(system)));
  }

  private static CompletionStage<Done> whenJoined(Cluster cluster) {
    var status = cluster.selfMember().status();
    var isJoining = status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp());
    // Do not wait if a member is unreachable, because the cluster leader normally moves no node to
    // Up in that state.
    if (!isJoining || cluster.isTerminated() || !cluster.state().getUnreachable().isEmpty()) {
      return CompletableFuture.completedFuture(Done.done());
    }
    var joined = new CompletableFuture<Done>();
    Runnable complete = () -> joined.complete(Done.done());
    cluster.registerOnMemberUp(complete);
    return joined;
  }
}
