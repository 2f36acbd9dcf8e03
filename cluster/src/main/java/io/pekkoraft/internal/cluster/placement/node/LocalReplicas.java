package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.pekko.MailboxLookup;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.MovableStateMachine;
import io.pekkoraft.internal.core.group.PeerStorage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts, stops and deletes the replicas in this node's data directory. A replica is this node's
 * member of a Raft group, together with its data. At most one replica of each group runs at a time.
 * The callers decide which replicas should run. Thread-safe.
 */
public final class LocalReplicas {
  private final ActorSystem<?> system;
  private final Map<String, Running> running = new TreeMap<>();

  /**
   * The number of replicas started so far. It makes each actor name unique, because the name of a
   * stopped actor cannot be reused immediately.
   */
  private int starts;

  private record Running(int dataDir, ActorRef<Stop> host, CompletableFuture<Done> stopped) {}

  private record Stop() {}

  public LocalReplicas(ActorSystem<?> system) {
    this.system = system;
  }

  synchronized Set<String> runningGroups() {
    running.values().removeIf(replica -> replica.stopped().isDone());
    return new TreeSet<>(running.keySet());
  }

  /** Starts the replica of a group, unless a replica of that group is already running. */
  public synchronized void start(int dataDir, String group, Supplier<Behavior<Void>> peer) {
    if (!running.containsKey(group) || running.get(group).stopped().isDone()) {
      var stopped = new CompletableFuture<Done>();
      var host =
          system.systemActorOf(
              host(peer.get(), stopped),
              MailboxLookup.nameInGroup("raft-replica-" + ++starts, group),
              RaftDispatchers.PEERS);
      var replica = new Running(dataDir, host, stopped);
      running.put(group, replica);
      stopped.thenRun(() -> forget(group, replica));
    }
  }

  private synchronized void forget(String group, Running stopped) {
    running.remove(group, stopped);
  }

  private static Behavior<Stop> host(Behavior<Void> peer, CompletableFuture<Done> stopped) {
    return Behaviors.setup(context -> {
      context.spawn(peer, "peer", RaftDispatchers.PEERS);
      return Behaviors.receive(
          (unused, stop) -> Behaviors.stopped(() -> stopped.complete(Done.done())));
    });
  }

  /**
   * Stops the replica of a group if it was started under the given data directory number. In a
   * cluster, that number identifies the directory in the placement table (the record of where each
   * group has its replicas), and changes if the directory is removed from the table and added
   * again. The result completes when the replica has stopped, or immediately if no such replica is
   * running.
   */
  public synchronized CompletionStage<Done> stop(int dataDir, String group) {
    var replica = running.get(group);
    if (replica == null || replica.dataDir() != dataDir || replica.stopped().isDone()) {
      return CompletableFuture.completedStage(Done.done());
    }
    replica.host().tell(new Stop());
    return replica.stopped();
  }

  /**
   * Deletes all data of a stopped replica.
   *
   * @param eventMachine creates the state machine of an event group (a Raft group that stores a
   *     share of the journal's entities). It is needed because that state machine keeps files of
   *     its own, which must be deleted too
   */
  CompletionStage<Done> erase(
      String group,
      PeerId peer,
      PeerSettings settings,
      Supplier<MovableStateMachine<?>> eventMachine) {
    return PlacementTable.numberOf(group).isPresent()
        ? PeerStorage.erase(system, group, peer, settings, eventMachine.get())
        : PeerStorage.erase(system, group, peer, settings);
  }

  /**
   * Stops all replicas except those that were started under the given data directory number. If
   * {@code dataDir} is empty, all replicas are stopped.
   */
  synchronized void stopAllExcept(Optional<Integer> dataDir) {
    running.forEach((group, replica) -> {
      if (!dataDir.equals(Optional.of(replica.dataDir()))) {
        stop(replica.dataDir(), group);
      }
    });
  }
}
