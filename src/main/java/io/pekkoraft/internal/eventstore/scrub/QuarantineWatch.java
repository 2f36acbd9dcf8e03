package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.eventstore.replica.Quarantine;
import io.pekkoraft.internal.group.GroupPeers;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reports the files in the {@link Quarantine}, and deletes them when no group can need them, unless
 * they are outvoted and not released. Not thread-safe.
 */
final class QuarantineWatch {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ScrubStatus status;
  private final Quarantine quarantine;
  private final Predicate<Boolean> areAllSafe;

  /** The directories whose replicas this node has got again. */
  private List<String> refilled = List.of();

  QuarantineWatch(ActorSystem<?> system, Placement placement, Quarantine quarantine) {
    this.status = ScrubStatus.get(system);
    this.quarantine = quarantine;
    this.areAllSafe =
        isUrgent ->
            placement.placed().toCompletableFuture().isDone()
                && placement.layout().numbers().stream()
                    .allMatch(group -> isSafe(system, Placement.groupName(group), isUrgent));
  }

  /** Blocks. */
  void check() {
    var entries = quarantine.entries();
    var names = entries.stream().map(Quarantine.Entry::name).toList();
    var outvoted =
        entries.stream().filter(Quarantine.Entry::isOutvoted).map(Quarantine.Entry::name).toList();
    status.setOutvoted(outvoted);
    status.update(
        "engine",
        entries.stream()
            .filter(it -> !refilled.contains(it.name()))
            .findAny()
            .map(Quarantine.Entry::problem));
    if (!refilled.containsAll(outvoted) && areAllSafe.test(false)) {
      refilled = names;
    }
    var deletable = without(names, outvoted);
    if (!deletable.isEmpty() && areAllSafe.test(quarantine.isShortOfSpace())) {
      deletable.forEach(quarantine::delete);
    }
  }

  private static List<String> without(List<String> names, List<String> others) {
    return names.stream().filter(name -> !others.contains(name)).toList();
  }

  /**
   * Only a finished copy proves that its source is readable, so the refill is awaited if it fits.
   */
  private static boolean isSafe(ActorSystem<?> system, String group, boolean isUrgent) {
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
