package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Remembers whom the peers have named as the leader, to explain why a request was not served. A
 * group may be healthy although this client can't reach its leader.
 */
final class LeaderHints {
  private final PeerTransport transport;
  private final Map<PeerId, Optional<PeerId>> namedBy = new TreeMap<>();

  /** The replies of peers that lack the version of the state machine that the group needs. */
  private final Map<PeerId, String> versionMismatches = new TreeMap<>();

  LeaderHints(PeerTransport transport) {
    this.transport = transport;
  }

  void record(PeerId from, NotLeader reply) {
    namedBy.put(from, reply.leader());
    if (MachineVersion.isMismatch(reply.getMessage())) {
      versionMismatches.put(from, reply.getMessage());
    } else {
      versionMismatches.remove(from);
    }
  }

  void clear() {
    namedBy.clear();
    versionMismatches.clear();
  }

  /** The probable cause, with what to do about it, as sentences. */
  String cause(List<PeerId> peers) {
    if (peers.stream().allMatch(peer -> transport.whyUnreachable(peer).isPresent())) {
      return "None of them runs in this actor system or on a reachable node. If this node runs no"
          + " peer of the group, the peers' nodes may need pekko-raft.node.accept-newcomers = on.";
    }
    return namedBy.entrySet().stream()
        .filter(hint -> transport.whyUnreachable(hint.getKey()).isEmpty())
        .flatMap(hint -> hint.getValue().flatMap(it -> unreachable(hint.getKey(), it)).stream())
        .findFirst()
        .or(this::versionMismatch)
        .orElse("Check that a quorum of them is running.");
  }

  /**
   * The reply of a peer that can't serve with its version of the state machine, if there is one.
   */
  Optional<String> versionMismatch() {
    return versionMismatches.values().stream().findFirst();
  }

  private Optional<String> unreachable(PeerId from, PeerId leader) {
    return transport
        .whyUnreachable(leader)
        .map(why -> from + " names " + leader + " as the leader. " + why);
  }
}
