package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.settings.PeerSettings.Leadership;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the peer to which a leader {@linkplain LeadershipTransfer transfers} leadership when no
 * target was specified. The choice depends on the reason for the transfer. A leader that has to
 * give up leadership usually chooses the {@linkplain #best voter that is best able to take over},
 * whereas the configured leader priorities name a {@linkplain #preferredIfDue preferred leader}.
 *
 * <p>The leader's <em>features</em> can object to a peer. A feature ({@link PeerFeature}) is
 * functionality beyond the Raft paper, such as checking the state machine versions of the
 * followers.
 */
public final class TransferTargets {
  private final PeerState state;
  private final LeaderContact leaderContact;
  private final Leadership settings;
  private final FollowerTracker followers;
  private final LeaderSnapshots snapshots;
  private final HeartbeatSender heartbeats;
  private final Supplier<PeerFeature> features;
  private final PreferredLeaderPolicy policy = new PreferredLeaderPolicy();

  public TransferTargets(
      PeerContext context,
      PeerState state,
      LeaderContact leaderContact,
      Replicator replicator,
      HeartbeatSender heartbeats,
      Supplier<PeerFeature> features) {
    this.state = state;
    this.leaderContact = leaderContact;
    this.settings = context.settings().leadership();
    this.followers = replicator.followers();
    this.snapshots = replicator.catchUp().snapshots();
    this.heartbeats = heartbeats;
    this.features = features;
  }

  /**
   * Returns the best transfer target among the other voters that are {@code eligible} and to which
   * no feature {@linkplain #whyUnfit objects}, or empty if there is no such voter.
   *
   * <p>In order of importance, a voter ranks higher if it has answered recently, has not had its
   * replication paused because its disk is nearly full, is not receiving a snapshot, is not
   * {@linkplain PeerFeature#avoidsAsLeader avoided} by a feature, has a higher match index, and has
   * answered a more recent heartbeat.
   */
  public Optional<PeerId> best(Predicate<PeerId> eligible) {
    return followers.all().keySet().stream()
        .filter(state.configuration()::isVoter)
        .filter(eligible)
        .filter(this::isFit)
        .max(
            Comparator.<PeerId, Boolean>comparing(followers.recentlyHeard()::contains)
                .thenComparing(follower -> !followers.isPaused(follower))
                .thenComparing(follower -> !snapshots.isSendingTo(follower))
                .thenComparing(this::isWelcome)
                .thenComparing(followers::match)
                .thenComparingLong(followers.rounds()::answeredBy));
  }

  /**
   * Returns the reason why {@code follower} must not become a voter or the next leader, or empty if
   * no feature objects. See {@link PeerFeature#whyUnfit}.
   */
  public Optional<String> whyUnfit(PeerId follower) {
    return features.get().whyUnfit(follower);
  }

  /** See {@link PeerFeature#whyIndispensable}. */
  Optional<String> whyIndispensable(PeerId member) {
    return features.get().whyIndispensable(member);
  }

  boolean hasBacklog(PeerId follower) {
    return features.get().hasBacklog(follower);
  }

  private boolean isFit(PeerId voter) {
    return whyUnfit(voter).isEmpty();
  }

  /**
   * Returns true unless a feature asks the leader to avoid {@code voter} as the next leader. See
   * {@link PeerFeature#avoidsAsLeader}.
   */
  private boolean isWelcome(PeerId voter) {
    return !features.get().avoidsAsLeader(voter);
  }

  /**
   * Returns one of the other voters, or empty if there is no other voter. Consecutive values of
   * {@code attempt} select the voters in round-robin order. A leader that fails to apply an entry
   * uses this method, because it cannot know which voter is able to apply the entry.
   */
  public Optional<PeerId> inTurn(int attempt) {
    var others = List.copyOf(state.otherVoters());
    return others.isEmpty() ? Optional.empty() : Optional.of(others.get(attempt % others.size()));
  }

  /**
   * Returns the voter with a higher leader priority to which leadership should be transferred now,
   * or empty if no such transfer is due. Must be called on each heartbeat. See {@link
   * PreferredLeaderPolicy}.
   */
  public Optional<PeerId> preferredIfDue() {
    return settings
        .returnLeadershipAfter()
        .flatMap(firstWait ->
            policy.onHeartbeat(
                preferred().filter(heartbeats::keepsUp).filter(this::isFit).filter(this::isWelcome),
                firstWait,
                leaderContact.clock().now()));
  }

  private Optional<PeerId> preferred() {
    return settings.priorities().preferredTo(state.id(), state.configuration().voters());
  }
}
