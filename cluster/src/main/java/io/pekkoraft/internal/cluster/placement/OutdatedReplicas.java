package io.pekkoraft.internal.cluster.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.driver.GroupClients;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.group.PeerStorage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Finds outdated replicas, which are the replicas that an earlier loss-of-quorum recovery did not
 * choose. {@link RecoveryOperations} uses this service when it plans another recovery.
 *
 * <p>A recovery continues a group that has permanently lost its quorum. The group continues under a
 * new group id from one surviving replica, the founding member. The other nodes keep their outdated
 * replicas until the recovered group has a leader, but do not run them, so these replicas report no
 * Raft status. If the founding member is lost before the group has a leader, the outdated replicas
 * are the last copies of the data, and the next recovery must continue from one of them. This
 * service therefore reads their journals (their stored Raft logs) directly.
 */
record OutdatedReplicas(
    ActorSystem<?> system, RaftNode node, KnownPlacement known, GroupClients groups) {
  private static final String SERVICE = "raft-outdated-replica/1";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * Registers the service that answers lookups from other nodes. A request is the text {@code
   * group/dataDir/groupId}, where {@code dataDir} is the number of a data directory in the {@link
   * PlacementTable}, and {@code groupId} is the group's current id. If the data directory has an
   * outdated replica, the response is {@code term/index/isComplete}: the term and index of the last
   * entry in that replica's log, and false if the replica may have lost part of its log. Otherwise
   * the response is empty.
   */
  void serve() {
    node.serve(SERVICE, (content, timeout) -> answer(content));
  }

  private CompletionStage<StatusReply<byte[]>> answer(byte[] request) {
    var fields = new String(request, UTF_8).split("/");
    var group = fields[0];
    var peer = PlacementTable.peerOn(Integer.parseInt(fields[1]));
    var currentId = Long.parseLong(fields[2]);
    return PeerStorage.edit(system, group, peer, groups.settingsOf(group), unchanged -> List.of())
        .thenApply(journal -> isOutdated(journal.identity(), currentId) ? describe(journal) : "")
        .thenApply(text -> StatusReply.success(text.getBytes(UTF_8)));
  }

  /**
   * Returns true if a journal belongs to a group id other than the current id. A peer that has
   * never joined a group does not count: its journal may contain a {@link PeerIdentity}, but has no
   * data from which a recovery could continue.
   */
  static boolean isOutdated(Optional<PeerIdentity> identity, long currentId) {
    return identity.filter(it -> it.hasGroup() && it.group().value() != currentId).isPresent();
  }

  private static String describe(Recovered journal) {
    var log = new RaftLog(journal.base(), journal.entries());
    var last = log.at(log.lastIndex());
    return last.term().value() + "/" + last.index().value() + "/" + journal.isComplete();
  }

  /**
   * Asks the node of a data directory for its outdated replica of a group. The returned status
   * describes the replica only in part: it gives the last term and index of the replica's log, and
   * whether the replica may have lost part of that log. The result is empty if the directory has no
   * outdated replica, and fails if the node does not respond.
   *
   * @param group a group that has been recovered before
   */
  CompletionStage<Optional<RaftStatus>> of(PlacementTable table, String group, int dataDir) {
    var currentId = table.recoveries().generations().get(group).groupId();
    var request = (group + "/" + dataDir + "/" + currentId).getBytes(UTF_8);
    return CompletableFuture.completedStage(known.ownerOf(PlacementTable.peerOn(dataDir)))
        .thenApply(
            owner -> owner.orElseThrow(() -> new IllegalStateException("no connection")).address())
        .thenCompose(at ->
            at.equals(node.address()) ? answer(request) : node.call(at, SERVICE, request, TIMEOUT))
        .thenApply(reply -> parse(new String(reply.getValue(), UTF_8), group, dataDir))
        .exceptionally(failure -> {
          throw new IllegalStateException(
              "Node "
                  + table.dataDirs().get(dataDir).node()
                  + " may still have a replica of "
                  + group
                  + " from before the last recovery, but does not answer ("
                  + ExceptionCauses.reasonOf(failure)
                  + "). Nothing was changed. Try again, or stop that node and name it as lost"
                  + " in the arguments of `pekko-raft recover`.");
        });
  }

  private static Optional<RaftStatus> parse(String reply, String group, int dataDir) {
    if (reply.isEmpty()) {
      return Optional.empty();
    }
    var fields = reply.split("/");
    var isComplete = Boolean.parseBoolean(fields[2]);
    return Optional.of(
        RaftStatusValue.recovering(PlacementTable.peerOn(dataDir), group)
            .withLastTerm(Term.of(Long.parseLong(fields[0])))
            .withLastIndex(LogIndex.of(Long.parseLong(fields[1])))
            .withDataLoss(isComplete ? Optional.empty() : Optional.of("its log is incomplete")));
  }
}
