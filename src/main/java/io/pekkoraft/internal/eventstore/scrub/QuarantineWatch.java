package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.internal.eventstore.replica.Quarantine;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;

/** Reports the files in the {@link Quarantine}, and deletes them when no group can need them. */
record QuarantineWatch(ActorSystem<?> system, int groups, Quarantine quarantine) {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Blocks. */
  void check() {
    var names = quarantine.names();
    ScrubStatus.get(system).update("engine", quarantine.problem());
    if (!names.isEmpty()) {
      var isUrgent = quarantine.isShortOfSpace();
      if (IntStream.range(0, groups)
          .mapToObj(Placement::groupName)
          .allMatch(group -> isSafe(group, isUrgent))) {
        names.forEach(quarantine::delete);
      }
    }
  }

  /**
   * Only a finished copy proves that its source is readable, so the refill is awaited if it fits.
   */
  private boolean isSafe(String group, boolean isUrgent) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var requests = peers.all().stream().map(peer -> peers.status(peer, TIMEOUT)).toList();
    var answers =
        requests.stream().flatMap(reply -> reply.toCompletableFuture().join().stream()).toList();
    var sound =
        answers.stream()
            .filter(QuarantineWatch::isSound)
            .map(RaftStatus::id)
            .collect(Collectors.toSet());
    var node = RaftNode.find(system);
    var isRefilled =
        peers.all().stream()
            .filter(
                peer ->
                    node.flatMap(it -> it.nodeOf(group, peer)).equals(node.map(RaftNode::address)))
            .allMatch(sound::contains);
    return (isRefilled || isUrgent)
        && sound.size() > 1
        && GroupPeers.leaderAmong(answers)
            .filter(leader -> leader.configuration().configuration().isQuorum(sound))
            .isPresent();
  }

  private static boolean isSound(RaftStatus peer) {
    return peer.isVoter()
        && peer.leader().isPresent()
        && peer.dataLoss().isEmpty()
        && !peer.incarnationMismatch()
        && peer.hasCaughtUp();
  }
}
