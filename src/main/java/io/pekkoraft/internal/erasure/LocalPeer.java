package io.pekkoraft.internal.erasure;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.raft.protocol.SelfMessage;
import io.pekkoraft.internal.raft.wal.WalExtension;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * What an erasure asks of one replica on this node. The methods block, and throw if its peer does
 * not serve.
 */
record LocalPeer(ActorSystem<?> system, String group, PeerId id) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The replicas that have a log or data here, whether or not their peers run. */
  static List<LocalPeer> allOf(ActorSystem<?> system) {
    var prefix = PeerPersistence.ID_PREFIX;
    var withLog =
        WalExtension.stored(system).keySet().stream()
            .filter(id -> id.startsWith(prefix))
            .map(id -> id.substring(prefix.length()));
    return Stream.concat(withLog, NodeStore.get(system).replicaNames().stream())
        .distinct()
        .map(name -> name.split("/"))
        .filter(name -> GroupLayout.numberIn(name[0], Placement.GROUP_PREFIX).isPresent())
        .map(name -> new LocalPeer(system, name[0], PeerId.of(name[1])))
        .toList();
  }

  private GroupPeers peers() {
    return new GroupPeers(system, group, PeerId.setOf());
  }

  String persistenceId() {
    return PeerPersistence.persistenceId(group, id);
  }

  /** Returns when the peer has applied all that its group has committed. */
  IndexedResult<Fence> catchUp() {
    return peers()
        .<IndexedResult<Fence>>ask(
            id,
            replyTo ->
                new ClientMessage.ReadWithIndex<>(
                    new ReplicaCommand.ReadFence(), ReadConsistency.follower(), replyTo),
            TIMEOUT)
        .exceptionally(
            failure -> {
              throw unavailable();
            })
        .toCompletableFuture()
        .join();
  }

  /** The ids whose deleted data is hidden, but still has keys. */
  List<String> unswept() {
    return NodeStore.get(system)
        .replica(group, id)
        .read(catchUp().result().lastBatch(), WriterHandover::read)
        .toCompletableFuture()
        .join()
        .unswept();
  }

  boolean isDurable(LogIndex index) {
    return GroupPeers.inspect(system, group, id, 0, TIMEOUT)
        .toCompletableFuture()
        .join()
        .orElseThrow(this::unavailable)
        .durableIndex()
        .isAtLeast(index);
  }

  /** Whether a peer of the group may need a copy if the log is discarded through the index. */
  boolean isNeededByOthers(LogIndex index, boolean countsAbsent) {
    return peers().all().stream()
        .map(peer -> peers().status(peer, TIMEOUT).toCompletableFuture().join())
        .anyMatch(status -> status.map(it -> index.isAfter(it.commitIndex())).orElse(countsAbsent));
  }

  void discardLog(LogIndex through) {
    PeerRegistry.get(system)
        .find(group, id)
        .orElseThrow(this::unavailable)
        .tell(new SelfMessage.DiscardLog(through));
  }

  private IllegalStateException unavailable() {
    return new IllegalStateException(
        "Its replica of " + group + " has no leader, is behind, or does not run.");
  }
}
