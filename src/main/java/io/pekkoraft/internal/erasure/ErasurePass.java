package io.pekkoraft.internal.erasure;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.raft.wal.WalExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Removes all data that was deleted before the pass began from the files of this node. It visits
 * each place that may still have such data:
 *
 * <ol>
 *   <li>It waits until the local replicas have applied the deletions completely.
 *   <li>It has the quarantine emptied, where the files of a damaged RocksDB are kept.
 *   <li>It has each peer discard its Raft log, and then rewrites the files of the WAL.
 *   <li>It has RocksDB compact the replicas that have had deletions.
 *   <li>Only then does it remove the store's note that an erasure is pending. So a pass may fail or
 *       crash anywhere, and is then repeated.
 * </ol>
 *
 * @param keepLogsFor is asked repeatedly, because the answer changes as the deadline nears
 */
record ErasurePass(
    ActorSystem<?> system, EventClient client, Waiter waiter, Supplier<KeepLogsFor> keepLogsFor) {
  /**
   * The lagging followers for which a pass waits before it discards a log. Any other one then needs
   * a copy of its whole replica.
   */
  enum KeepLogsFor {
    ALL_FOLLOWERS,
    RUNNING_FOLLOWERS,
    NONE
  }

  /** Blocks. */
  void run() throws IOException {
    var store = NodeStore.get(system);
    LocalPeer.allOf(system).forEach(this::awaitDeletions);
    emptyQuarantine(store);
    if (store.pendingErasure().isPresent()) {
      var erasure = store.beginErasure();
      discardLogs();
      WalExtension.eraseDeleted(system);
      erasure.rewrite(waiter);
      erasure.end();
    }
    emptyQuarantine(store); // An engine may have been moved aside before it was rewritten.
  }

  private void emptyQuarantine(NodeStore store) {
    var quarantine = store.quarantine();
    waiter.until(
        "its damaged event store to be refilled",
        () -> {
          quarantine.release("An erasure");
          return quarantine.entries().isEmpty();
        });
  }

  /**
   * A large deletion hides its data at once, but removes the keys over many batches. Waits for
   * those.
   */
  private void awaitDeletions(LocalPeer peer) {
    var ids = new HashSet<>(peer.unswept());
    waiter.until(
        "a large deletion in " + peer.group(),
        () -> {
          ids.retainAll(peer.unswept());
          // A writer that has failed to start resumes its deletions only with the next request.
          ids.stream()
              .findAny()
              .ifPresent(id -> client.ask(new Describe(id), Duration.ofSeconds(5)));
          return ids.isEmpty();
        });
  }

  /**
   * Returns when the WAL has deleted each record that the peers have written so far. Under load, a
   * peer must discard its log several times, because one record may hold both old and newer
   * entries.
   */
  private void discardLogs() {
    // After a copy, the log may still have to bring payloads that the data no longer has.
    var applied = new HashMap<LocalPeer, LogIndex>();
    LocalPeer.allOf(system).forEach(peer -> applied.put(peer, peer.catchUp().index()));
    applied.forEach((peer, index) -> waiter.until("its disk", () -> peer.isDurable(index)));
    var before = WalExtension.stored(system);
    waiter.until(
        "checkpoints, and for followers that are behind",
        () -> {
          var now = WalExtension.stored(system);
          applied
              .entrySet()
              .removeIf(
                  peer -> {
                    var id = peer.getKey().persistenceId();
                    // Another journal plugin does not show what it has deleted.
                    return before.containsKey(id) && now.containsKey(id)
                        ? now.get(id).first() > before.get(id).last()
                        : discard(peer.getKey(), peer.getValue());
                  });
          applied.replaceAll(
              (peer, index) -> discard(peer, index) ? peer.catchUp().index() : index);
          return applied.isEmpty();
        });
  }

  /** Returns false if the log is kept for a follower. */
  private boolean discard(LocalPeer peer, LogIndex through) {
    var awaited = keepLogsFor.get();
    if (awaited != KeepLogsFor.NONE
        && peer.isNeededByOthers(through, awaited == KeepLogsFor.ALL_FOLLOWERS)) {
      return false;
    }
    peer.discardLog(through);
    return true;
  }
}
