package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.wal.StoredEvents;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** What an erasure asks of one peer on this node. The results fail if the peer does not serve. */
record LocalPeer(ErasingNode node, String group, PeerId id) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The peers of event groups that run here, or have a log or data here. */
  static List<LocalPeer> allOf(ErasingNode node) {
    var prefix = PeerPersistence.ID_PREFIX;
    var withLog =
        WalExtension.stored(node.system()).keySet().stream()
            .filter(id -> id.startsWith(prefix))
            .map(id -> id.substring(prefix.length()));
    var registry = PeerRegistry.get(node.system());
    var running =
        node.store().replicas().stream()
            .filter(replica -> registry.find(replica.group(), replica.peer()).isPresent())
            .map(Replica::name);
    return Stream.of(withLog, running, node.store().replicaNames().stream())
        .flatMap(names -> names)
        .distinct()
        .map(name -> name.split("/"))
        .filter(name -> GroupLayout.numberIn(name[0], Placement.GROUP_PREFIX).isPresent())
        .map(name -> new LocalPeer(node, name[0], PeerId.of(name[1])))
        .toList();
  }

  Replica replica() {
    return node.store().replica(group, id);
  }

  private GroupPeers peers() {
    return new GroupPeers(node.system(), group, PeerId.setOf());
  }

  /** Its records in the WAL. Empty with another journal plugin, which does not show them. */
  Optional<StoredEvents> records() {
    var persistenceId = PeerPersistence.persistenceId(group, id);
    return Optional.ofNullable(WalExtension.stored(node.system()).get(persistenceId));
  }

  /** Completes when the peer has applied all that its group has committed. */
  CompletionStage<IndexedResult<Fence>> catchUp() {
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
            });
  }

  /** The ids whose deleted data is hidden, but still has keys. */
  CompletionStage<List<String>> unswept() {
    return catchUp()
        .thenCompose(fence -> replica().read(fence.result().lastBatch(), WriterHandover::read))
        .thenApply(WriterHandover::unswept);
  }

  CompletionStage<Boolean> isDurable(LogIndex index) {
    return GroupPeers.inspect(node.system(), group, id, 0, TIMEOUT)
        .thenApply(
            details -> details.orElseThrow(this::unavailable).durableIndex().isAtLeast(index));
  }

  /** Whether a peer of the group may need a copy if the log is discarded through the index. */
  CompletionStage<Boolean> isNeededByOthers(LogIndex index, boolean countsAbsent) {
    var needs =
        peers().all().stream()
            .map(peer -> peers().status(peer, TIMEOUT))
            .map(
                reply ->
                    reply.thenApply(
                        status ->
                            status
                                .map(it -> index.isAfter(it.commitIndex()))
                                .orElse(countsAbsent)));
    return CompletionStages.all(needs.toList()).thenApply(all -> all.contains(true));
  }

  void discardLog(LogIndex through) {
    PeerRegistry.get(node.system())
        .find(group, id)
        .orElseThrow(this::unavailable)
        .tell(new SelfMessage.DiscardLog(through));
  }

  private IllegalStateException unavailable() {
    return new IllegalStateException(
        "Its replica of " + group + " has no leader, is behind, or does not run.");
  }
}
