package io.pekkoraft.internal.core.raft.feature.failover;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.ElectionTimeout;
import io.pekkoraft.internal.core.raft.peer.ElectionTimer;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import java.time.Duration;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Shortens the election timeout when all voters learn at about the same time that they have no
 * leader: in a new group, and after the leader's process has stopped.
 *
 * <p>To avoid a split vote, each voter waits for a different time, so that the voters become
 * candidates one after the other. The order depends on the group's name, so that different groups
 * tend to elect leaders on different nodes.
 */
public record StaggeredElection(
    PeerContext context, PeerState state, LeaderContact leaderContact, ElectionTimer timer) {
  /**
   * The maximum expected delay between this peer and another voter noticing that the leader's
   * process has stopped.
   */
  private static final Duration MAX_DETECTION_DELAY = Duration.ofMillis(100);

  /**
   * Shortens the first election timeout after the peer has started, if the peer is the only voter
   * or is a voter of a new group and still in term 0. The only voter starts an election
   * immediately. In a new group, the first candidate waits for half of the minimum timeout, so that
   * if there is a leader after all, that leader's next message can arrive in time.
   */
  public void shortenFirstTimeout() {
    var voters = state.configuration().voters();
    if (state.configuration().isQuorum(Set.of(state.id()))) {
      timer.restart(Duration.ZERO);
    } else if (state.term().equals(Term.ZERO) && voters.contains(state.id())) {
      var timeout = leaderContact.electionTimeout();
      restartTimer(timeout, timeout.min().dividedBy(2), voters);
    }
  }

  /**
   * Shortens the election timeout after the leader's process has stopped. The first candidate waits
   * only until the other voters have probably noticed the stop too, because until then they assume
   * that the leader is alive and reject pre-votes.
   */
  void shortenTimeoutAfterStopOf(PeerId leader) {
    var candidates = new TreeSet<>(state.configuration().voters());
    candidates.remove(leader);
    var configured = context.settings().electionTimeout();
    var half = configured.min().dividedBy(2);
    restartTimer(
        configured,
        half.compareTo(MAX_DETECTION_DELAY) < 0 ? half : MAX_DETECTION_DELAY,
        candidates);
  }

  private void restartTimer(
      ElectionTimeout timeout, Duration initialWait, SortedSet<PeerId> candidates) {
    var place = place(state.group(), candidates, state.id());
    var priorities = context.settings().leadership().priorities();
    var rank = priorities.rank(state.id(), state.configuration().voters());
    timer.restart(
        timeout
            .staggeredDelay(initialWait, place, leaderContact.electionTimeout(), context.random())
            .plus(timeout.priorityDelay(rank)));
  }

  /**
   * Returns the position of {@code self} in the order of candidates, that is, how many of {@code
   * eligibleVoters} become candidates before it if all have the same priority. If {@code self} is
   * not eligible, returns the number of eligible voters.
   *
   * @param eligibleVoters the voters, except for the former leader if it is down
   */
  public static int place(String group, SortedSet<PeerId> eligibleVoters, PeerId self) {
    if (!eligibleVoters.contains(self)) {
      return eligibleVoters.size();
    }
    var first = Math.floorMod(group.hashCode(), eligibleVoters.size());
    return Math.floorMod(eligibleVoters.headSet(self).size() - first, eligibleVoters.size());
  }
}
