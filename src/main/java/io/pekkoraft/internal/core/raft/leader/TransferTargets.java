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

/** Chooses the peer to which a leader {@linkplain LeadershipTransfer transfers} leadership. */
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
   * The best of the {@code eligible} voters: preferably one that has answered recently, and of
   * these the one with the highest match index.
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

  /** See {@link PeerFeature#whyUnfit}. */
  public Optional<String> whyUnfit(PeerId follower) {
    return features.get().whyUnfit(follower);
  }

  private boolean isFit(PeerId voter) {
    return whyUnfit(voter).isEmpty();
  }

  /** See {@link PeerFeature#avoidsAsLeader}. */
  private boolean isWelcome(PeerId voter) {
    return !features.get().avoidsAsLeader(voter);
  }

  /** Each other voter in turn, for a leader that can't tell which of them is able to lead. */
  public Optional<PeerId> inTurn(int attempt) {
    var others = List.copyOf(state.otherVoters());
    return others.isEmpty() ? Optional.empty() : Optional.of(others.get(attempt % others.size()));
  }

  /** Returns the preferred leader if it should take over now. Call it with each heartbeat. */
  public Optional<PeerId> preferredIfDue() {
    return settings
        .returnLeadershipAfter()
        .flatMap(
            firstWait ->
                policy.onHeartbeat(
                    preferred()
                        .filter(heartbeats::keepsUp)
                        .filter(this::isFit)
                        .filter(this::isWelcome),
                    firstWait,
                    leaderContact.clock().now()));
  }

  private Optional<PeerId> preferred() {
    return settings.priorities().preferredTo(state.id(), state.configuration().voters());
  }
}
