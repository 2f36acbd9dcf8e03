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

/**
 * Provides access to one peer on this node, and to that peer's log and database, for the erasure,
 * which removes the bytes of deleted data from the node's files. The peer is a member of an event
 * group, which is one of the Raft groups of the event store. {@link ReplicaPass} uses this record
 * to query the peer and to make it discard its log. A query to the peer fails if the peer is not
 * running or cannot serve it.
 */
record LocalPeer(ErasingNode node, String group, PeerId id) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * Returns the peers of event groups that are running on this node, or that have data in its event
   * store or records in its write-ahead log.
   */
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

  /**
   * Returns the range of records that this peer has in the node's write-ahead log (WAL). Returns
   * empty if the peer has no records there, for example because it stores its log through another
   * journal plugin.
   */
  Optional<StoredEvents> records() {
    var persistenceId = PeerPersistence.persistenceId(group, id);
    return Optional.ofNullable(WalExtension.stored(node.system()).get(persistenceId));
  }

  /**
   * Performs a follower read on the peer, which completes when the peer has applied all entries
   * that its group had committed at the time of the call. The result contains the log index of the
   * read, and a {@link Fence}, which identifies the last batch of writes that the peer has
   * accepted.
   */
  CompletionStage<IndexedResult<Fence>> catchUp() {
    return peers()
        .<IndexedResult<Fence>>ask(
            id,
            replyTo ->
                new ClientMessage.ReadWithIndex<>(
                    new ReplicaCommand.ReadFence(), ReadConsistency.follower(), replyTo),
            TIMEOUT)
        .exceptionally(failure -> {
          throw unavailable();
        });
  }

  /**
   * Returns the ids of the entities and projections for which the group has unfinished background
   * work, such as removing the keys of deleted data from the database. The peer first catches up
   * with its group.
   */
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

  /**
   * Checks whether a peer of the group may still need log entries up to {@code index}. If the log
   * were discarded, such a peer might have to copy the whole replica from another node.
   *
   * @param countsAbsent whether a peer that does not respond is assumed to need the entries
   */
  CompletionStage<Boolean> isNeededByOthers(LogIndex index, boolean countsAbsent) {
    var needs =
        peers().all().stream()
            .map(peer -> peers().status(peer, TIMEOUT))
            .map(reply ->
                reply.thenApply(status ->
                    status.map(it -> index.isAfter(it.commitIndex())).orElse(countsAbsent)));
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
