package io.pekkoraft.internal.core.raft.identity;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.peer.RaftEventLog;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupJoined;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.PeerCreated;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiscoverGroup;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.GroupDiscovered;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Lets a new peer bootstrap a group or join an existing group. {@code Recovering} runs this
 * protocol if the peer's journal names no group, before the peer becomes a follower.
 *
 * <p>The <em>founding members</em> ({@code founders} in the code) are the peers of the configured
 * initial configuration. Each peer has an <em>incarnation</em>, a random number that it chooses
 * when it starts with an empty disk. Peers without a group exchange their incarnations in {@link
 * DiscoverGroup} requests. A group is bootstrapped once, by the founding member with the lowest id,
 * after every founding member has reported an empty disk in this way. A quorum of reports would not
 * be enough, because the remaining founding members could hold entries that an earlier group has
 * acknowledged. The only exception is a founding member that the placement driver, which assigns
 * replicas to cluster nodes, is moving; see {@link #awaitedFounders}. In the diagram, {@code
 * GroupJoined} is the journal event that makes a peer a member of the group.
 *
 * <pre>
 *   p1, the lowest id                 p2 and p3
 *       ├──────── DiscoverGroup ───────▶│
 *       │◀─────── DiscoverGroup ────────┤     all disks are empty
 *   GroupJoined is durable
 *       ├──────── GroupDiscovered ─────▶│     GroupJoined is durable there as well
 * </pre>
 *
 * <p>A peer that is not a founding member waits until the group's leader adds it. No peer sends a
 * message before its incarnation is durable.
 *
 * <p>All founding members may lose their disks one after the other while the group continues with
 * other peers. These founding members must not bootstrap a second group with their empty disks.
 * Therefore a peer stops acting as a founding member once it learns that the group knows it under
 * another incarnation. The peer stores this mismatch in its journal, so that the rule still holds
 * after a restart.
 *
 * <p>If all founding members start with empty disks at once, as a sole founding member always does,
 * only a later member can tell them that the group exists. Where the group can have such members,
 * the founding members therefore first <em>listen</em> for three seconds, and do not bootstrap a
 * group if a later member answers. {@link OtherGroupDetector} stops a second group that was
 * bootstrapped because no later member could be reached.
 *
 * <p>A group that was deliberately deleted on this node may still be running on other nodes. A
 * founding member normally ignores a mismatch that such a group reports, so that it can still be a
 * founding member of the replacement. It waits until the other founding members have deleted the
 * old group too.
 */
public final class GroupFormation {
  private static final SelfMessage RETRY = new SelfMessage.RetryDiscovery();

  /**
   * The number of rounds of discovery requests after which the peer logs why it belongs to no
   * group, and stops waiting for founding members that are being moved.
   */
  private static final int ROUNDS_BEFORE_REPORT = 10;

  /**
   * How long another founding member may take to start before its absence is logged as a warning.
   */
  private static final Duration STARTUP_GRACE_PERIOD = Duration.ofMinutes(1);

  /**
   * The interval and the number of the rounds in which a founding member listens. The total exceeds
   * the time that other nodes need to reconnect. Counting rounds keeps a pause of this process from
   * using up that time.
   */
  private static final Duration LISTENING_INTERVAL = Duration.ofMillis(300);

  private static final int LISTENING_ROUNDS = 10;

  private final PeerSetup setup;
  private final Configuration founders;
  private final TimerScheduler<RaftMessage> timers;
  private final ActorRef<PeerPersistence.Command> persistence;
  private final RaftEventLog peerEventLog;
  private final Incarnation incarnation;

  /** The last discovery request received from each other peer that belongs to no group. */
  private final SortedMap<PeerId, DiscoverGroup> discoveryRequests = new TreeMap<>();

  /** The group id of each other peer that is known to belong to a group already. */
  private final SortedMap<PeerId, GroupId> groupsOfOthers = new TreeMap<>();

  /**
   * The id of the group that knows this peer under another incarnation; {@link GroupId#NONE} if no
   * group has reported such a mismatch.
   */
  private GroupId formerGroup;

  private Optional<GroupJoined> joining = Optional.empty();
  private long lastWriteNumber;
  private boolean incarnationDurable;

  /**
   * The number of rounds of discovery requests since the last peer was added to {@code
   * discoveryRequests}.
   */
  private int discoveryRounds;

  private int listeningRoundsLeft;

  private Optional<RaftEvent.GroupNotJoined> lastReport = Optional.empty();

  /**
   * Starts the protocol. If the journal is empty, the peer first chooses an incarnation and stores
   * it. A peer that is the only founding member normally bootstraps its group at once.
   *
   * @param recovered the identity that is stored in the journal; empty if the journal is empty
   */
  public GroupFormation(
      PeerSetup setup,
      Optional<PeerIdentity> recovered,
      TimerScheduler<RaftMessage> timers,
      ActorRef<PeerPersistence.Command> persistence,
      RaftEventLog peerEventLog) {
    this.setup = setup;
    this.founders = setup.founders();
    this.timers = timers;
    this.persistence = persistence;
    this.peerEventLog = peerEventLog;
    this.incarnation =
        recovered
            .map(PeerIdentity::incarnation)
            .orElseGet(() -> Incarnation.of(setup.environment().random().nextLong()));
    this.formerGroup = recovered.map(PeerIdentity::formerGroup).orElse(GroupId.NONE);
    this.listeningRoundsLeft = looksForLaterMembers() ? LISTENING_ROUNDS : 0;
    var events = new ArrayList<PeerEvent>();
    if (recovered.isEmpty()) {
      events.add(new PeerCreated(incarnation));
    }
    if (isFirstFounder() && founders.peers().size() == 1 && !mayGroupExist()) {
      events.addAll(foundGroup());
    }
    if (events.isEmpty()) {
      startDiscovery();
    } else {
      write(events);
    }
  }

  private void write(List<PeerEvent> events) {
    persistence.tell(new PeerPersistence.Write(++lastWriteNumber, events));
  }

  /**
   * Starts sending discovery requests. Must be called only after the incarnation is durable,
   * because the requests reveal it to other peers.
   */
  private void startDiscovery() {
    incarnationDurable = true;
    discoverGroup();
  }

  /**
   * Handles the confirmation that a write to the journal is durable. If this peer has bootstrapped
   * the group, it then normally notifies the other founding members.
   *
   * @return the peer's identity if its membership in a group is now durable; otherwise empty
   */
  public Optional<PeerIdentity> stored(Stored stored) {
    if (!incarnationDurable && joining.isEmpty()) {
      startDiscovery();
    }
    if (joining.isEmpty() || stored.eventNumber() < lastWriteNumber) {
      return Optional.empty();
    }
    timers.cancel(RETRY);
    var joined = joining.get();
    var identity = new PeerIdentity(incarnation, joined.group(), joined.initialConfiguration());
    peerEventLog.publish(
        new RaftEvent.GroupJoined(
            setup.group(), setup.id(), joined.group(), joined.initialConfiguration().peers()));
    if (isFirstFounder()) {
      admitOthers(identity);
    }
    return Optional.of(identity);
  }

  private void admitOthers(PeerIdentity identity) {
    var initialConfiguration = identity.initialConfiguration();
    for (var other : initialConfiguration.peersExcept(setup.id())) {
      // Skip a founding member that is being moved, because the initial configuration records no
      // incarnation for it.
      Optional.ofNullable(initialConfiguration.incarnations().get(other))
          .map(known -> new GroupDiscovered(setup.id(), known, initialConfiguration))
          .ifPresent(message -> network().send(other, new PeerEnvelope(identity.group(), message)));
    }
  }

  private PeerNetwork network() {
    return setup.environment().network();
  }

  // Bootstrapping a group.

  private boolean looksForLaterMembers() {
    return !discoveredFounders().equals(Configuration.NONE) && network().mayHaveUnlistedMembers();
  }

  /**
   * Returns true if this peer is still listening, or a later member of a group has answered. An
   * answer never expires, because silence may only mean that the group has become unreachable.
   */
  private boolean mayGroupExist() {
    return listeningRoundsLeft > 0
        || (looksForLaterMembers()
            && groupsOfOthers.entrySet().stream()
                .anyMatch(other ->
                    !founders.contains(other.getKey())
                        && !other.getValue().equals(network().deletedGroup())));
  }

  private boolean isFirstFounder() {
    return !discoveredFounders().equals(Configuration.NONE)
        && awaitedFounders().stream().allMatch(other -> setup.id().compareTo(other) < 0);
  }

  /**
   * Returns the other founding members that have to report an empty disk before the group can be
   * bootstrapped.
   *
   * <p>Normally these are all other founding members. However, a member that the placement driver
   * is moving to another node may never answer. The move is a membership change, so it can complete
   * only after the group exists. After {@code ROUNDS_BEFORE_REPORT} rounds of requests, this peer
   * therefore stops waiting for such a member, provided that the member is not known to belong to a
   * group and that the remaining founding members are a quorum.
   *
   * <p>This cannot lead to two working groups with the same voters. The members that are no longer
   * awaited are still voters in the initial configuration. If they bootstrapped a second group,
   * both groups would have the same voters. Any two quorums of these voters share a member, and a
   * member belongs to only one group. So at most one of the groups can have a quorum.
   *
   * <p>This does not protect the entries of an earlier group. If all awaited members and this peer
   * have lost their disks, a member that is no longer awaited may hold the only copy of
   * acknowledged entries, and the new group starts without them.
   */
  private SortedSet<PeerId> awaitedFounders() {
    var others = founders.peersExcept(setup.id());
    var remaining = new TreeSet<>(others);
    if (discoveryRounds > ROUNDS_BEFORE_REPORT) {
      remaining.removeIf(other -> network().isMoving(other) && !groupsOfOthers.containsKey(other));
    }
    var isQuorum = 2 * (remaining.size() + 1) > others.size() + 1;
    return isQuorum ? remaining : others;
  }

  /**
   * Returns the configuration of the founding members, with the incarnations of this peer and of
   * the members that have reported an empty disk and are not being moved. Returns {@link
   * Configuration#NONE} if this peer does not act as a founding member.
   */
  private Configuration discoveredFounders() {
    if (hasIncarnationMismatch()) {
      return Configuration.NONE;
    }
    var withEmptyDisk = new TreeMap<PeerId, Incarnation>();
    discoveryRequests.forEach((other, request) -> withEmptyDisk.put(other, request.incarnation()));
    withEmptyDisk.keySet().removeIf(network()::isMoving);
    withEmptyDisk.put(setup.id(), incarnation);
    return founders.withIncarnations(withEmptyDisk);
  }

  /**
   * Bootstraps the group if this peer acts as a founding member and has a lower id than every
   * {@linkplain #awaitedFounders awaited founding member}, and if the discovery request of each of
   * those members lists the same incarnations that this peer knows. A request that lists other
   * incarnations may be outdated: it may have been sent before another founding member changed its
   * disk, so it does not prove that all disks are empty now.
   */
  private void foundIfAllAreEmpty() {
    var discoveredFounders = discoveredFounders();
    if (isFirstFounder()
        && !mayGroupExist()
        && awaitedFounders().stream()
            .map(discoveryRequests::get)
            .allMatch(
                request -> request != null && request.founders().equals(discoveredFounders))) {
      write(foundGroup());
    }
  }

  /**
   * Returns the journal events that bootstrap a new group. The initial configuration records the
   * known incarnations of the founding members, so that a peer with the same id but another disk
   * cannot take the place of one of them.
   */
  private List<PeerEvent> foundGroup() {
    var newGroup = newGroupId();
    return join(new GroupJoined(newGroup, discoveredFounders()));
  }

  /**
   * Chooses the id of the group that this peer bootstraps. The id also tells every founding member
   * where the group's log starts. Normally the id is a random odd number, which means that the log
   * starts at index 1. If the group is known to replace a deleted group, or if its state machine
   * issues fencing tokens (terms or indexes that must keep increasing even if the group is
   * replaced), the id is an even number, which is also the group's first term and index (see {@link
   * NewStart}).
   *
   * <p>A group that replaces a deleted group must not reuse that group's terms and indexes. This
   * peer may be running on a new node or a new disk, so it also considers the deleted groups that
   * the other founding members report. If all disks are new, no founding member knows of a former
   * group, so {@code NewStart} also derives the number from the wall clock, to keep fencing tokens
   * increasing.
   */
  private GroupId newGroupId() {
    var reported =
        discoveryRequests.values().stream().map(DiscoverGroup::highestNumberOfDeletedGroup);
    var deleted =
        Stream.concat(Stream.of(network().highestNumberOfDeletedGroup()), reported)
            .flatMap(Optional::stream)
            .max(Long::compare);
    return deleted.isPresent() || setup.machine().issuesFencingTokens()
        ? NewStart.idAfter(deleted.orElse(0L), setup.environment().wallMillis().getAsLong())
        : GroupId.of(setup.environment().random().nextLong() | 1); // Odd, and never NONE.
  }

  /**
   * Records that this peer is joining a group, and returns the journal events that make it a
   * member. The caller must store the events in a single write.
   */
  private List<PeerEvent> join(GroupJoined joined) {
    joining = Optional.of(joined);
    return newStart()
        .map(start -> List.<PeerEvent>of(new PeerEvent.NewStartDue(start), joined))
        .orElse(List.of(joined));
  }

  /**
   * Returns the {@linkplain NewStart index at which this founding member starts} in the group that
   * it is joining. Returns empty if the group starts at index 1, or if this peer does not join as a
   * founding member. A peer that is added later starts with an empty log and receives a snapshot
   * from the leader.
   */
  public Optional<LogIndex> newStart() {
    return joining
        .filter(joined -> !joined.initialConfiguration().equals(Configuration.NONE))
        .flatMap(joined -> NewStart.of(joined.group()));
  }

  // Messages from other peers.

  public void receive(PeerEnvelope envelope) {
    var message = envelope.message();
    if (!incarnationDurable || joining.isPresent() || message.from().equals(setup.id())) {
      return;
    }
    if (message instanceof DiscoverGroup request) {
      onDiscoveryRequest(request);
    } else if (message instanceof GroupDiscovered groupDiscovered) {
      if (groupDiscovered.incarnation().equals(incarnation)
          && !hasSenderLostItsDisk(groupDiscovered)) {
        write(join(new GroupJoined(envelope.group(), groupDiscovered.initialConfiguration())));
      }
    } else {
      onMemberMessage(envelope);
    }
  }

  private void onDiscoveryRequest(DiscoverGroup request) {
    groupsOfOthers.remove(request.from());
    var before = discoveryRequests.put(request.from(), request);
    if (before == null || !before.incarnation().equals(request.incarnation())) {
      discoveryRounds = before == null ? 0 : discoveryRounds;
      // Notify the other founding members, because the one that bootstraps the group has to learn
      // which incarnations this peer knows (see foundIfAllAreEmpty).
      founders.peersExcept(setup.id()).forEach(this::sendDiscovery);
    }
    if (!request.receiverIncarnation().equals(Optional.of(incarnation))) {
      sendDiscovery(request.from());
    }
    foundIfAllAreEmpty();
  }

  /**
   * Returns whether a discovery request has shown that the sender of {@code groupDiscovered} no
   * longer has the incarnation that the group's initial configuration records for it, and so has
   * lost or changed its disk. The caller then ignores the message, because the sender may bootstrap
   * another group.
   */
  private boolean hasSenderLostItsDisk(GroupDiscovered groupDiscovered) {
    var request = discoveryRequests.get(groupDiscovered.from());
    return request != null
        && !groupDiscovered
            .initialConfiguration()
            .allows(groupDiscovered.from(), request.incarnation());
  }

  /**
   * Handles a message from a peer that already belongs to a group. If the message reports that the
   * group knows this peer under another incarnation, this peer stores the mismatch and stops acting
   * as a founding member. A founding member does not do so if the report comes from the group that
   * was last deleted on this node.
   */
  private void onMemberMessage(PeerEnvelope envelope) {
    var message = envelope.message();
    discoveryRequests.remove(message.from());
    groupsOfOthers.put(message.from(), envelope.group());
    if (message instanceof IncarnationMismatch incarnationMismatch) {
      if (incarnationMismatch.receiverIncarnation().equals(incarnation)
          && !envelope.group().equals(network().deletedGroup())
          && !hasIncarnationMismatch()) {
        formerGroup = envelope.group();
        write(List.of(new PeerEvent.IncarnationMismatch(formerGroup)));
        peerEventLog.publish(
            new RaftEvent.IncarnationMismatch(setup.group(), setup.id(), message.from()));
      }
    } else if (!(message instanceof PeerMessage.OtherGroup)) {
      // The sender believes that this peer belongs to its group, or wants to add this peer. Send a
      // discovery request, so that the sender can admit this peer.
      sendDiscovery(message.from());
    }
  }

  // Messages to other peers.

  public void retryDiscovery() {
    if (incarnationDurable && joining.isEmpty()) {
      listeningRoundsLeft = Math.max(0, listeningRoundsLeft - 1);
      discoverGroup();
      if (looksForLaterMembers()) {
        foundIfAllAreEmpty(); // A sole founding member receives no request that would trigger this.
      }
    }
  }

  private void discoverGroup() {
    var others = new TreeSet<>(founders.peersExcept(setup.id()));
    if (looksForLaterMembers()) {
      others.addAll(network().knownPeers());
      others.remove(setup.id());
    }
    others.forEach(this::sendDiscovery);
    if (listeningRoundsLeft > 0) {
      timers.startSingleTimer(RETRY, RETRY, LISTENING_INTERVAL);
      return;
    }
    if (!others.isEmpty()) {
      timers.startSingleTimer(RETRY, RETRY, setup.settings().electionTimeout().max());
    }
    if (++discoveryRounds > ROUNDS_BEFORE_REPORT) {
      reportProblem();
    }
  }

  private void reportProblem() {
    var problem = problem();
    var waitingTime = setup.settings().electionTimeout().max().multipliedBy(discoveryRounds);
    var isWarning =
        !problem.equals(missingFoundersText()) || waitingTime.compareTo(STARTUP_GRACE_PERIOD) > 0;
    var event = new RaftEvent.GroupNotJoined(setup.group(), setup.id(), problem, isWarning);
    if (!lastReport.equals(Optional.of(event))) {
      lastReport = Optional.of(event);
      peerEventLog.publish(event);
    }
  }

  private void sendDiscovery(PeerId to) {
    var receiverIncarnation =
        Optional.ofNullable(discoveryRequests.get(to)).map(DiscoverGroup::incarnation);
    var discoverGroup =
        new DiscoverGroup(
            setup.id(),
            incarnation,
            discoveredFounders(),
            receiverIncarnation,
            network().highestNumberOfDeletedGroup());
    network().send(to, new PeerEnvelope(GroupId.NONE, discoverGroup));
  }

  // Reporting why this peer belongs to no group.

  public boolean hasIncarnationMismatch() {
    return !formerGroup.equals(GroupId.NONE);
  }

  /**
   * Returns the text of {@link #problem} for the case that some founding members have not started
   * yet, or have not heard from each other yet.
   */
  private String missingFoundersText() {
    var missing = new TreeSet<>(founders.peersExcept(setup.id()));
    missing.removeAll(discoveryRequests.keySet());
    return missing.isEmpty()
        ? "waits until the founding members "
            + founders.voters()
            + " have heard from each other and the first of them has bootstrapped the group. If"
            + " this persists, check that all founding members can reach each other"
        : "waits for "
            + missing
            + ": a group is bootstrapped when all of its founding members answer. Start the missing"
            + " members. If they are already running, check that no firewall blocks their Raft"
            + " ports, and compare the node addresses on all nodes";
  }

  /**
   * Explains why this peer belongs to no group. The text continues a sentence that begins with the
   * peer's id.
   */
  public String problem() {
    if (hasIncarnationMismatch()) {
      return "has lost its disk or was started with another data directory: the group with id "
          + formerGroup
          + " knows it under another incarnation. Restart it with its former data directory. If"
          + " that directory is lost, remove "
          + setup.id()
          + " from the group (if it is still a member) and add it again";
    }
    var withDeletedGroup = new TreeSet<>(groupsOfOthers.keySet());
    withDeletedGroup.removeIf(other -> !groupsOfOthers.get(other).equals(network().deletedGroup()));
    if (!withDeletedGroup.isEmpty()) {
      return "waits for "
          + withDeletedGroup
          + ", whose nodes still run the group with id "
          + network().deletedGroup()
          + " that was deleted on this node. Call RaftGroup.delete there as well, and spawn the"
          + " group again";
    }
    if (!groupsOfOthers.isEmpty()) {
      return "belongs to no group, but "
          + groupsOfOthers.firstKey()
          + " already belongs to the group with id "
          + groupsOfOthers.get(groupsOfOthers.firstKey())
          + ". Add "
          + setup.id()
          + " to that group"
          + (founders.contains(setup.id())
              ? ". To bootstrap a new group instead, call RaftGroup.delete on the nodes of "
                  + groupsOfOthers.keySet()
                  + " or stop them for good, and then restart "
                  + setup.id()
              : "");
    }
    if (founders.equals(Configuration.NONE)) {
      return "belongs to no group and waits until a group adds it. Add "
          + setup.id()
          + " to an existing group, for example with `pekko-raft ctl add`";
    }
    if (listeningRoundsLeft > 0 && founders.peers().size() == 1) {
      return "listens for an existing group for a few seconds before it bootstraps a new one";
    }
    return discoveryRequests.values().stream()
        .filter(other -> founders.contains(other.from()))
        .flatMap(other -> disagreementWith(other).stream())
        .findFirst()
        .orElseGet(this::missingFoundersText);
  }

  private Optional<String> disagreementWith(DiscoverGroup other) {
    if (other.founders().equals(Configuration.NONE)) {
      return Optional.of(
          "can't bootstrap a group, because "
              + other.from()
              + " waits to join an existing one. Add "
              + setup.id()
              + " to that group as well");
    }
    return other.founders().voters().equals(founders.voters())
        ? Optional.empty()
        : Optional.of(
            "can't bootstrap a group: it was started with the founding members "
                + founders.voters()
                + ", but "
                + other.from()
                + " was started with "
                + other.founders().voters()
                + ". Start all founding members with the same list of members");
  }
}
