package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.OtherGroup;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Detects that this peer and another peer disagree about their group, which indicates a
 * misconfiguration. Either the other peer belongs to a different group, or it waits to found a new
 * group with this peer, although this peer already belongs to a group.
 */
public final class OtherGroupDetector {
  private static final long REPORT_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /** How long a message counts as recent, in election timeouts. */
  private static final int MAX_AGE_TIMEOUTS = 20;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final SortedMap<PeerId, OtherGroupPeer> otherGroupPeers = new TreeMap<>();

  /** The last discovery request that indicates a {@link #problem}. */
  private Optional<Discovery> discovery = Optional.empty();

  /** See {@link #isExpectedByOtherGroup}. */
  private Optional<OtherLeader> otherLeader = Optional.empty();

  /**
   * @param leader the leader of the other group
   * @param heardAt when any peer of that group last sent a message, in nanoseconds
   */
  private record OtherLeader(PeerId leader, GroupId group, long heardAt) {}

  /** A peer of another group: when it was last reported and last heard from, in nanoseconds. */
  private record OtherGroupPeer(GroupId group, long reportedAt, long heardAt) {
    OtherGroupPeer heardAgain(long now) {
      return new OtherGroupPeer(group, reportedAt, now);
    }
  }

  private record Discovery(DiscoverGroup request, long heardAt) {}

  OtherGroupDetector(PeerContext context, PeerState state, Outbox outbox) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
  }

  /**
   * Records a message of another group. Publishes an event and answers the sender, at most once a
   * minute for each sender and group.
   */
  public void heard(PeerEnvelope envelope) {
    var from = envelope.message().from();
    var now = context.nanoTime();
    updateOtherLeader(envelope, now);
    otherGroupPeers.values().removeIf(sender -> now - sender.heardAt() > REPORT_INTERVAL_NANOS);
    var before = otherGroupPeers.get(from);
    if (before == null && otherGroupPeers.size() >= Configuration.MAX_PEERS) {
      return;
    }
    var mustReport =
        before == null
            || !before.group().equals(envelope.group())
            || now - before.reportedAt() > REPORT_INTERVAL_NANOS;
    otherGroupPeers.put(
        from, mustReport ? new OtherGroupPeer(envelope.group(), now, now) : before.heardAgain(now));
    if (mustReport) {
      context.publish(
          new RaftEvent.OtherGroupDetected(
              state.group(), state.id(), from, envelope.group(), state.groupId()));
      if (!(envelope.message() instanceof OtherGroup)) {
        outbox.sendNow(from, new OtherGroup(state.id()));
      }
    }
  }

  private void updateOtherLeader(PeerEnvelope envelope, long now) {
    var from = envelope.message().from();
    if (envelope.message() instanceof AppendEntries
        && wasFoundedByOthers()
        && state.configuration().voters().equals(Set.of(state.id()))) {
      otherLeader = Optional.of(new OtherLeader(from, envelope.group(), now));
    } else {
      // Any message counts, so that this peer does not lead while the other group has an election.
      recentOtherLeader()
          .filter(known -> known.group().equals(envelope.group()))
          .ifPresent(
              known ->
                  otherLeader = Optional.of(new OtherLeader(known.leader(), known.group(), now)));
    }
  }

  /**
   * Whether this peer's node has probably been started with the wrong data directory: the peer is
   * the only voter of a group whose founders differ from the configured founders, and the leader of
   * another group replicates to it. Such a peer must not lead, because its clients expect the other
   * group.
   */
  public boolean isExpectedByOtherGroup() {
    return recentOtherLeader().isPresent();
  }

  private Optional<OtherLeader> recentOtherLeader() {
    return otherLeader.filter(known -> isRecent(known.heardAt()));
  }

  /**
   * Whether this peer's group was founded by other peers than the configured founders. False for a
   * group that an operator has created with {@code recover --new-group}.
   */
  private boolean wasFoundedByOthers() {
    var initialConfiguration = state.identity().initialConfiguration();
    return state.identity().formerGroup().equals(GroupId.NONE)
        && !initialConfiguration.equals(Configuration.NONE)
        && !initialConfiguration.peers().equals(context.founders().peers());
  }

  /** The peers of other groups that have sent a message recently, each with its group. */
  public SortedMap<PeerId, GroupId> recentSenders() {
    var recent = new TreeMap<PeerId, GroupId>();
    otherGroupPeers.forEach(
        (from, sender) -> {
          if (isRecent(sender.heardAt())) {
            recent.put(from, sender.group());
          }
        });
    return Collections.unmodifiableSortedMap(recent);
  }

  /** Handles the discovery request of a peer that belongs to no group. */
  public void onDiscoveryRequest(DiscoverGroup request) {
    // The request is a problem only if this peer is configured with the same founders as the
    // sender, but this peer's group was founded by other peers. Otherwise the sender may be a
    // removed founder.
    if (wasFoundedByOthers()
        && !request.founders().equals(Configuration.NONE)
        && request.founders().voters().equals(context.founders().voters())) {
      discovery = Optional.of(new Discovery(request, context.nanoTime()));
    }
  }

  /**
   * Explains why this peer must not lead, or why another peer cannot found a group with it. The
   * text continues a sentence that begins with this peer's id.
   */
  public Optional<String> problem() {
    return recentOtherLeader().map(this::describe).or(this::discoveryProblem);
  }

  private String describe(OtherLeader current) {
    return describeOwnGroup()
        + ", but "
        + current.leader()
        + " leads group "
        + current.group()
        + " and expects this peer in it. This peer does not lead while that group sends it"
        + " messages. Restart its node with the data directory of that group, or see \"Two groups"
        + " have the same name\" in docs/raft/troubleshooting.md";
  }

  private String describeOwnGroup() {
    return "belongs to group "
        + state.groupId()
        + ", which was founded by "
        + state.identity().initialConfiguration().voters();
  }

  private Optional<String> discoveryProblem() {
    return discovery
        .filter(last -> isRecent(last.heardAt()))
        .map(Discovery::request)
        .filter(request -> !state.configuration().contains(request.from()))
        .map(
            request ->
                describeOwnGroup()
                    + ", but "
                    + request.from()
                    + " waits to found a group with "
                    + request.founders().voters()
                    + ". To keep the data of this peer, add the other founders to its group. To"
                    + " discard the data, stop its node, empty the data directory, which has the"
                    + " data of all peers on the node, and start the node again");
  }

  private boolean isRecent(long heardAt) {
    return context.nanoTime() - heardAt
        < MAX_AGE_TIMEOUTS * context.settings().electionTimeout().max().toNanos();
  }
}
