package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.OtherGroup;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.event.Level;

/**
 * Detects that this peer and another peer disagree about their group, which indicates a
 * misconfiguration. Either the other peer belongs to a different group with the same name, or it is
 * waiting to bootstrap a new group with this peer, although this peer already belongs to a group.
 * {@link SenderCheck} passes the messages of such peers to this class, which reports the conflict
 * in the peer's status and, in the first case, as a {@link RaftEvent}.
 *
 * <p>For example, a node may be started with a data directory (the directory in which the node
 * stores the data of its peers) that is left over from a single-node test. Its peer is then the
 * only voter of its own group and could elect itself, while the leader of the real group keeps
 * sending it entries. The detector prevents that peer from leading; see {@link
 * #isExpectedByOtherGroup}.
 *
 * <p>The founding members of a group that has grown may also lose their disks, and bootstrap a
 * <em>duplicate</em> of the group while they cannot reach its later members. Such a peer stops for
 * good when the original group proves that it knows the peer under another incarnation; see {@link
 * #retireIfDuplicate}. If a running group may be the original but cannot prove it, the peer only
 * {@linkplain #isSuspended suspends} its work.
 */
public final class OtherGroupDetector {
  private static final long REPORT_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * How long a message from a conflicting peer counts as recent, as a multiple of the maximum
   * election timeout.
   */
  private static final int MAX_AGE_TIMEOUTS = 20;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final SortedMap<PeerId, OtherGroupPeer> otherGroupPeers = new TreeMap<>();

  /**
   * The last discovery request that indicates a {@link #problem}; see {@link #onDiscoveryRequest}.
   */
  private Optional<Discovery> discovery = Optional.empty();

  /** The leader of the group that keeps this peer {@linkplain #isSuspended suspended}. */
  private Optional<OtherLeader> otherLeader = Optional.empty();

  /** The last question to another group; see {@link #retireIfDuplicate}. */
  private Optional<Question> question = Optional.empty();

  private OptionalLong announcedAt = OptionalLong.empty();

  private record Question(GroupId group, long askedAt) {}

  /**
   * The leader of another group to which this peer's node may belong.
   *
   * @param leader the leader of the other group
   * @param heardAt the time at which the last message from any peer of the other group arrived, in
   *     nanoseconds
   */
  private record OtherLeader(PeerId leader, GroupId group, long heardAt) {}

  /**
   * A peer of another group that has sent messages to this peer.
   *
   * @param reportedAt the time at which the conflict with that peer was last published as an event,
   *     in nanoseconds
   * @param heardAt the time at which the last message from that peer arrived, in nanoseconds
   */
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
   * Records a message from a peer of another group. At most once a minute for each sender and
   * group, publishes an {@code OtherGroupDetected} event and replies with {@code OtherGroup}. A
   * message that is itself an {@code OtherGroup} receives no reply.
   */
  public void heard(PeerEnvelope envelope) {
    var from = envelope.message().from();
    var now = context.nanoTime();
    updateOtherLeader(envelope, now);
    retireIfDuplicate(envelope, now);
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

  /**
   * Asks the other group whether it knows this peer, and retires this peer if the group knows it
   * under another incarnation. A mere message proves nothing, because any group can try to add this
   * peer. A group with several voters yields only to a group that has a leader, so that one
   * forgotten node with an old disk cannot stop it. A founding member that cannot tell which group
   * is the duplicate is only suspended.
   */
  private void retireIfDuplicate(PeerEnvelope envelope, long now) {
    var message = envelope.message();
    var isPlainFounder = isConfiguredFounder() && !context.contacts().isEmpty();
    if (!(mayBeDuplicate() || isPlainFounder)
        || state.configuration().contains(message.from())
        || envelope.group().equals(GroupId.NONE)) {
      return;
    }
    var asked = question.filter(it -> it.group().equals(envelope.group()));
    if (message instanceof IncarnationMismatch report) {
      if (asked.isPresent() && report.receiverIncarnation().equals(state.incarnation())) {
        if (mayBeDuplicate()) {
          state.retire(envelope.group());
          context.peerEventLog().log(Level.ERROR, "{}", describeRetirement());
        } else {
          otherLeader = Optional.of(new OtherLeader(report.from(), envelope.group(), now));
        }
      }
      return;
    }
    var interval = context.settings().electionTimeout().max().toNanos();
    if ((message instanceof AppendEntries || (mayBeDuplicate() && state.otherVoters().isEmpty()))
        && !(message instanceof PeerMessage.Formation)
        && !(message instanceof OtherGroup)
        && asked.filter(it -> now - it.askedAt() < interval).isEmpty()) {
      question = Optional.of(new Question(envelope.group(), now));
      outbox.sendNow(
          message.from(),
          new DiscoverGroup(
              state.id(),
              state.incarnation(),
              state.identity().initialConfiguration(),
              Optional.empty(),
              Optional.empty()));
    }
  }

  /**
   * Returns true if the configured founding members have bootstrapped this group, and its members
   * have never changed. That excludes the original, which has grown, and any group that an operator
   * has restored or recovered. A node that remembers a deletion has not lost its disk, and has
   * replaced the earlier groups on purpose.
   */
  private boolean mayBeDuplicate() {
    return isConfiguredFounder() && !context.replacesDeletedGroup() && !haveMembersChanged();
  }

  private boolean isConfiguredFounder() {
    var identity = state.identity();
    return identity.formerGroup().equals(GroupId.NONE)
        && identity.initialConfiguration().contains(state.id())
        && !wasFoundedByOthers();
  }

  private boolean haveMembersChanged() {
    return !state.membership().version().equals(NewStart.of(state.groupId()).orElse(LogIndex.ZERO));
  }

  /**
   * Called on each heartbeat of a leader. A removed founding member receives no heartbeats, so its
   * duplicate would never notice this group. The leader therefore announces the group to the known
   * peers that are not members.
   */
  public void announceToNonMembers() {
    var now = context.nanoTime();
    if (!haveMembersChanged()
        || (announcedAt.isPresent()
            && now - announcedAt.getAsLong()
                < 2 * context.settings().electionTimeout().max().toNanos())) {
      return;
    }
    announcedAt = OptionalLong.of(now);
    context.contacts().stream()
        .filter(other -> !other.equals(state.id()) && !state.configuration().contains(other))
        .forEach(other -> outbox.sendNow(other, new OtherGroup(state.id())));
  }

  /**
   * Returns true if the message comes from {@link #announceToNonMembers}, and this peer would not
   * have bootstrapped its group had the message arrived earlier. The same message is also a reply,
   * but only to a question, or once a minute.
   */
  private boolean announcesPossibleOriginal(PeerEnvelope envelope) {
    var from = envelope.message().from();
    return envelope.message() instanceof OtherGroup
        && envelope.group().equals(recentSenders().get(from))
        && question.filter(it -> it.group().equals(envelope.group())).isEmpty()
        && !state.configuration().contains(from)
        && context.mayHaveUnlistedMembers()
        && mayBeDuplicate();
  }

  private String describeRetirement() {
    return "has stopped for good: it bootstrapped group "
        + state.groupId()
        + " with an empty disk, although it is a member of group "
        + state.identity().formerGroup()
        + ". That group lacks any writes that this peer has acknowledged since. Restart the node"
        + " with its former data directory, or see \"Two groups have the same name\" in"
        + " docs/operations/failures.md";
  }

  private void updateOtherLeader(PeerEnvelope envelope, long now) {
    var from = envelope.message().from();
    var hasWrongDirectory =
        envelope.message() instanceof AppendEntries
            && wasFoundedByOthers()
            && state.configuration().voters().equals(Set.of(state.id()));
    if (hasWrongDirectory || announcesPossibleOriginal(envelope)) {
      otherLeader = Optional.of(new OtherLeader(from, envelope.group(), now));
    } else {
      // Any message from the other group renews the record of its leader, so that this peer does
      // not start to lead while the other group is holding an election.
      recentOtherLeader()
          .filter(known -> known.group().equals(envelope.group()))
          .ifPresent(known ->
              otherLeader = Optional.of(new OtherLeader(known.leader(), known.group(), now)));
    }
  }

  /**
   * Returns whether this peer's node has probably been started with the wrong data directory. This
   * is normally assumed if the peer is the only voter of a group whose founding members (its
   * initial peers) differ from the founding members that this peer is now configured with, and the
   * leader of another group has recently been replicating to it. Such a peer must not lead, because
   * its clients expect the other group. Also returns true if this peer has retired, or is
   * {@linkplain #isSuspended suspended} for another reason.
   */
  public boolean isExpectedByOtherGroup() {
    return state.identity().hasRetired() || isSuspended();
  }

  /**
   * Returns true while another running group with this name may be the one that this peer's clients
   * expect. The peer then acts as if it were down, and continues when that group falls silent.
   */
  boolean isSuspended() {
    return recentOtherLeader().isPresent();
  }

  private Optional<OtherLeader> recentOtherLeader() {
    return otherLeader.filter(known -> isRecent(known.heardAt()));
  }

  /**
   * Returns whether the founding members of this peer's group differ from the founding members that
   * are configured now. Normally returns false in two cases in which a difference is expected: if
   * this peer was added to its group later, and if the group was created from one surviving peer of
   * a former group, for example by an operator with {@code recover --new-group}.
   */
  private boolean wasFoundedByOthers() {
    var initialConfiguration = state.identity().initialConfiguration();
    return state.identity().formerGroup().equals(GroupId.NONE)
        && !initialConfiguration.equals(Configuration.NONE)
        && !initialConfiguration.peers().equals(context.founders().peers());
  }

  /**
   * Returns the peers of other groups that have sent a message recently, each with the id of its
   * group.
   */
  public SortedMap<PeerId, GroupId> recentSenders() {
    var recent = new TreeMap<PeerId, GroupId>();
    otherGroupPeers.forEach((from, sender) -> {
      if (isRecent(sender.heardAt())) {
        recent.put(from, sender.group());
      }
    });
    return Collections.unmodifiableSortedMap(recent);
  }

  /**
   * Handles a discovery request whose sender is not a member of this peer's group. A peer that
   * belongs to no group sends such requests to find or bootstrap its group; see {@link
   * GroupFormation}. Records the request if it indicates a {@link #problem}.
   */
  public void onDiscoveryRequest(DiscoverGroup request) {
    // The request indicates a problem only if this peer is configured with the same founding
    // members as the sender, but this peer's group was bootstrapped with different founding
    // members. Otherwise the sender may simply be a founding member that has been removed from the
    // group.
    if (wasFoundedByOthers()
        && !request.founders().equals(Configuration.NONE)
        && request.founders().voters().equals(context.founders().voters())) {
      discovery = Optional.of(new Discovery(request, context.nanoTime()));
    }
  }

  /**
   * Explains why this peer must not lead, or why another peer cannot bootstrap a group with it. The
   * text continues a sentence that begins with this peer's id. Returns empty if there is nothing to
   * report, for example because neither conflict has been seen recently.
   */
  public Optional<String> problem() {
    if (state.identity().hasRetired()) {
      return Optional.of(describeRetirement());
    }
    return recentOtherLeader().map(this::describe).or(this::discoveryProblem);
  }

  private String describe(OtherLeader current) {
    return describeOwnGroup()
        + ", but "
        + current.leader()
        + " leads group "
        + current.group()
        + " with the same name. This peer does not lead or vote while that group sends it messages."
        + " "
        + (context.replacesDeletedGroup()
            ? "If that is the deleted group, call RaftGroup.delete on its other nodes too"
            : "Restart this peer's node with the data directory of that group")
        + ", or see \"Two groups have the same name\" in docs/operations/failures.md";
  }

  private String describeOwnGroup() {
    return "belongs to group "
        + state.groupId()
        + ", which was bootstrapped by "
        + state.identity().initialConfiguration().voters();
  }

  private Optional<String> discoveryProblem() {
    return discovery
        .filter(last -> isRecent(last.heardAt()))
        .map(Discovery::request)
        .filter(request -> !state.configuration().contains(request.from()))
        .map(request ->
            describeOwnGroup()
                + ", but "
                + request.from()
                + " waits to bootstrap a group with "
                + request.founders().voters()
                + ". To keep the data of this peer, add the other founding members to its"
                + " group. To discard the data, stop its node, empty the data directory, which"
                + " has the data of all peers on the node, and start the node again");
  }

  private boolean isRecent(long heardAt) {
    return context.nanoTime() - heardAt
        < MAX_AGE_TIMEOUTS * context.settings().electionTimeout().max().toNanos();
  }
}
