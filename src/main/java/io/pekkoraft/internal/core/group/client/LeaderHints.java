package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Remembers recent {@link NotLeader} replies that a client has received, so that an error message
 * can explain why a request was not served. For example, if the peers name a leader that this
 * client cannot reach, the group may be healthy, and the message should point to the unreachable
 * leader rather than to a missing quorum.
 */
final class LeaderHints {
  private final PeerTransport transport;
  private final Map<PeerId, String> delays = new TreeMap<>();

  private final Map<PeerId, Optional<PeerId>> namedBy = new TreeMap<>();

  /**
   * The error messages from peers that have reported that their release of the application does not
   * implement the version of the state machine that the group needs; see {@link MachineVersion}.
   */
  private final Map<PeerId, String> versionMismatches = new TreeMap<>();

  /** The error messages from peers whose states are quarantined. */
  private final Map<PeerId, String> quarantines = new TreeMap<>();

  LeaderHints(PeerTransport transport) {
    this.transport = transport;
  }

  void record(PeerId from, NotLeader reply) {
    namedBy.put(from, reply.leader());
    delays.remove(from);
    if (MachineVersion.isMismatch(reply.getMessage())) {
      versionMismatches.put(from, reply.getMessage());
    } else {
      versionMismatches.remove(from);
    }
    if (StateQuarantine.isDescribedIn(reply.getMessage())) {
      quarantines.put(from, reply.getMessage());
    } else {
      quarantines.remove(from);
    }
  }

  /** Records why a peer that may well be the leader has not served a request. */
  void recordDelay(PeerId from, RaftException reply) {
    if (reply instanceof RaftException.Overloaded) {
      delays.put(from, reply.getMessage());
    } else {
      delays.putIfAbsent(
          from,
          from
              + " is reachable, but has not answered. Its state machine may be running a slow"
              + " command or query, which RaftAdmin.explain and `pekko-raft ctl explain` name.");
    }
  }

  void clear() {
    delays.clear();
    namedBy.clear();
    versionMismatches.clear();
    quarantines.clear();
  }

  /**
   * Returns the probable reason why no peer has served a request, and what to do about it, as
   * complete sentences for an error message.
   */
  String cause(List<PeerId> peers) {
    if (peers.stream().allMatch(peer -> transport.whyUnreachable(peer).isPresent())) {
      return "None of the peers runs in this actor system or on a reachable node."
          + firstUnreachable(peers);
    }
    return namedBy.entrySet().stream()
        .filter(hint -> transport.whyUnreachable(hint.getKey()).isEmpty())
        .flatMap(hint -> hint.getValue().flatMap(it -> unreachable(hint.getKey(), it)).stream())
        .findFirst()
        .or(this::versionMismatch)
        .or(() -> quarantines.values().stream().findFirst())
        .orElse(delay() + "Check that a quorum of the peers is running." + firstUnreachable(peers));
  }

  private String delay() {
    return delays.entrySet().stream()
        .filter(delay -> transport.whyUnreachable(delay.getKey()).isEmpty())
        .findFirst()
        .map(delay -> delay.getValue() + " ")
        .orElse("");
  }

  private String firstUnreachable(List<PeerId> peers) {
    return peers.stream()
        .flatMap(peer -> transport.whyUnreachable(peer).stream())
        .findFirst()
        .map(why -> " " + why)
        .orElse("");
  }

  /**
   * Returns the error message from a peer that cannot serve requests with its version of the state
   * machine, or empty if no such message is currently recorded.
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
