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
 * Removes all that was deleted before it began from the files of this node. It may fail or be
 * interrupted anywhere, and is then repeated.
 *
 * @param patience says which followers the logs are still kept for
 */
record ErasurePass(
    ActorSystem<?> system,
    EventClient client,
    RegroupingWait regrouping,
    Waiter waiter,
    Supplier<Patience> patience) {
  /** A follower that the pass does not wait for needs a copy of its whole replica. */
  enum Patience {
    ALL_FOLLOWERS,
    RUNNING_FOLLOWERS,
    NONE
  }

  /** Blocks. */
  void run() throws IOException {
    var store = NodeStore.get(system);
    // First, because the steps below fail while a new group has no leader.
    awaitCopy();
    regrouping.untilUnusedGroupsAreDeleted(
        waiter, () -> LocalPeer.allOf(system).stream().map(LocalPeer::number).toList());
    LocalPeer.allOf(system).forEach(this::awaitDeletions);
    emptyQuarantine(store);
    if (store.pendingErasure().isPresent()) {
      var erasure = store.beginErasure();
      awaitCopy(); // For each deletion whose mark this pass removes.
      discardLogs();
      WalExtension.eraseDeleted(system);
      erasure.rewrite(waiter);
      erasure.end();
    }
    emptyQuarantine(store); // An engine may have been moved aside before it was rewritten.
  }

  private void awaitCopy() {
    regrouping.untilDeletionsAreCopied(waiter, () -> patience.get() == Patience.NONE);
  }

  private void emptyQuarantine(NodeStore store) {
    var quarantine = store.quarantine().orElseThrow();
    waiter.until(
        "its damaged event store to be refilled",
        () -> {
          quarantine.release("An erasure");
          return quarantine.names().isEmpty();
        });
  }

  private void awaitDeletions(LocalPeer peer) {
    var ids = new HashSet<>(peer.unswept());
    waiter.until(
        "a large deletion in " + peer.group(),
        () -> {
          ids.retainAll(peer.unswept());
          // After a failed claim, a writer resumes its sweeps only with the next request.
          ids.stream()
              .findAny()
              .ifPresent(id -> client.ask(new Describe(id), Duration.ofSeconds(5)));
          return ids.isEmpty();
        });
  }

  /**
   * Ends when the WAL has deleted each event that the peers have written so far. Under load, that
   * takes several checkpoints, because old entries share events with newer ones.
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
    var awaited = patience.get();
    if (awaited != Patience.NONE
        && peer.isNeededByOthers(through, awaited == Patience.ALL_FOLLOWERS)) {
      return false;
    }
    peer.discardLog(through);
    return true;
  }
}
