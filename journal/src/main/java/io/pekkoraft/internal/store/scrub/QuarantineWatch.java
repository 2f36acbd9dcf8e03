package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Quarantine;
import io.pekkoraft.internal.store.replica.Quarantine.Entry;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background job that reports the databases in the node's {@link Quarantine} to the {@link
 * ScrubStatus}, and deletes them when they are no longer needed.
 *
 * <p>When a replica's database is found to be damaged, the node normally moves the database into
 * quarantine and copies the replica again from another node. The damaged files are kept at first,
 * because the other replicas may be damaged too. This job polls the group's peers, and deletes the
 * files once the group has a quorum of healthy replicas and the local replica has been re-created.
 * If disk space is short, the healthy quorum alone is sufficient.
 *
 * <p>A database that is <em>outvoted</em> has valid checksums, but its data differs from the
 * majority. Its data may still be the correct version, so this job does not delete it while it is
 * marked as outvoted. An operator can remove that mark. An erasure (the job that removes the bytes
 * of deleted data from all files of the node) removes the mark too, because the quarantined files
 * may contain deleted data.
 */
final class QuarantineWatch implements BackgroundJob {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /**
   * The polling interval while the quarantine is empty and no local replica's database is marked as
   * damaged. It is longer than {@link #INTERVAL}, because each step lists the directories of all
   * replicas.
   */
  private static final Duration QUIET_INTERVAL = Duration.ofSeconds(2);

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How far a group has recovered since one of its databases was moved into quarantine. */
  enum Recovery {
    /**
     * The group is not known to have a quorum of healthy replicas, so the quarantined database may
     * be needed to repair the group.
     */
    AT_RISK,

    /**
     * The group has a quorum of healthy replicas, but this node's replica is not yet known to have
     * been re-created from another node.
     */
    QUORUM,

    /**
     * The group has a quorum of healthy replicas, and this node's replica has been re-created (or
     * no longer belongs on this node). Only a completed copy proves that its source is readable, so
     * the deletion waits for this state unless disk space is short.
     */
    REFILLED
  }

  private record Finding(Entry entry, Recovery recovery) {}

  private final NodeStore store;
  private final ScrubStatus status;
  private final Function<String, CompletionStage<Recovery>> recoveryOfGroup;

  /**
   * The names of the quarantined databases whose replicas have been re-created on this node, or no
   * longer belong on this node.
   */
  private final Set<String> refilled = new TreeSet<>();

  /**
   * True if the last step found that the quarantine is empty and that no local replica's database
   * is marked as damaged.
   */
  private boolean isQuiet;

  private Optional<CompletableFuture<List<Finding>>> asking = Optional.empty();

  /**
   * The delay after a failed step. It doubles with each consecutive failure, up to a limit. A
   * successful step resets it, because the node's status is only up to date if this job runs
   * frequently.
   */
  private Duration pause = INTERVAL;

  QuarantineWatch(
      NodeStore store,
      ScrubStatus status,
      Function<String, CompletionStage<Recovery>> recoveryOfGroup) {
    this.store = store;
    this.status = status;
    this.recoveryOfGroup = recoveryOfGroup;
  }

  static QuarantineWatch of(
      ActorSystem<?> system, NodeStore store, Placement placement, ScrubStatus status) {
    return new QuarantineWatch(
        store,
        status,
        group ->
            placement.placed().toCompletableFuture().isDone()
                ? askPeers(system, group)
                : CompletableFuture.completedStage(Recovery.AT_RISK));
  }

  @Override
  public Next step() {
    try {
      var findings = asking.orElseGet(this::reportAndAsk);
      asking = Optional.of(findings).filter(it -> !it.isDone());
      if (asking.isPresent()) {
        return Next.when(findings);
      }
      findings.join().forEach(this::deleteIfUnneeded);
      pause = INTERVAL;
      return Next.after(isQuiet ? QUIET_INTERVAL : INTERVAL);
    } catch (StoreException | StorageEngine.Failure e) {
      LOG.warn("The files of a damaged replica could not be read or deleted: {}", e.toString());
      pause = Collections.min(List.of(pause.multipliedBy(2), Scrub.SOON));
      return Next.after(pause);
    }
  }

  private CompletableFuture<List<Finding>> reportAndAsk() {
    var entries = store.quarantine().entries();
    refilled.retainAll(entries.stream().map(Entry::name).toList());
    status.setOutvoted(entries.stream().filter(Entry::isOutvoted).map(Entry::name).toList());
    var stopped = store.replicas().stream().flatMap(replica -> replica.problem().stream());
    var refilling =
        entries.stream().filter(it -> !refilled.contains(it.name())).map(Entry::problem);
    var problem = stopped.findFirst().or(refilling::findFirst);
    status.update("engine", problem);
    isQuiet = entries.isEmpty() && problem.isEmpty();
    return CompletionStages.all(
        entries.stream()
            .filter(it -> !it.isOutvoted() || !refilled.contains(it.name()))
            .map(it -> recoveryOfGroup.apply(it.group()).thenApply(found -> new Finding(it, found)))
            .toList());
  }

  private void deleteIfUnneeded(Finding found) {
    if (found.recovery() == Recovery.REFILLED) {
      refilled.add(found.entry().name());
    }
    var isUnneeded =
        found.recovery() == Recovery.REFILLED
            || found.recovery() == Recovery.QUORUM && store.quarantine().isShortOfSpace();
    if (isUnneeded && !found.entry().isOutvoted()) {
      store.quarantine().delete(found.entry().name());
    }
  }

  private static CompletionStage<Recovery> askPeers(ActorSystem<?> system, String group) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    var node = RaftNode.find(system);
    var own =
        peers.all().stream()
            .filter(peer ->
                node.flatMap(it -> it.nodeOf(group, peer)).equals(node.map(RaftNode::address)))
            .toList();
    return CompletionStages.all(
            peers.all().stream().map(peer -> peers.status(peer, TIMEOUT)).toList())
        .thenApply(replies -> recovery(replies.stream().flatMap(Optional::stream).toList(), own));
  }

  /**
   * Determines how far a group has recovered, based on the status that its peers have reported.
   *
   * @param own the group's peers on this node
   */
  private static Recovery recovery(List<RaftStatus> answers, List<PeerId> own) {
    var sound =
        answers.stream()
            .filter(QuarantineWatch::isSound)
            .map(RaftStatus::id)
            .collect(Collectors.toSet());
    var hasQuorum =
        sound.size() > 1
            && GroupPeers.leaderAmong(answers)
                .filter(leader -> leader.configuration().configuration().isQuorum(sound))
                .isPresent();
    if (!hasQuorum) {
      return Recovery.AT_RISK;
    }
    return sound.containsAll(own) ? Recovery.REFILLED : Recovery.QUORUM;
  }

  private static boolean isSound(RaftStatus peer) {
    return peer.isVoter()
        && peer.leader().isPresent()
        && peer.dataLoss().isEmpty()
        && !peer.incarnationMismatch()
        && peer.hasCaughtUp();
  }
}
