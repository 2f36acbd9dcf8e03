package io.pekkoraft.internal.core.raft.feature.format;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.admin.FormatStatus;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.leader.LeaderParts;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage.Upgrade;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.pekko.pattern.StatusReply;

/**
 * Runs on the leader, and raises the group's {@linkplain FormatVersions format version}. A raised
 * version prevents a rollback of the library, so the leader raises it in only three cases:
 *
 * <ul>
 *   <li>The group's placement has activated the version.
 *   <li>An operator finalizes the upgrade of a plain group, and all members support the version.
 *   <li>The group is new, and no member's node has data that awaits finalizing.
 * </ul>
 *
 * <p>If a case applies at the election, the {@code FORMAT} entry replaces the leader's first no-op.
 * A new group thus has its version before its first command.
 */
public final class LeaderFormat implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final ApplierView applier;
  private final LeaderContact leaderContact;
  private final LeaderParts leader;
  private final List<Poll> polls = new ArrayList<>();
  private final List<Answer> awaitingCommit = new ArrayList<>();

  /** The version at the end of the log. The entry that raised it may not be committed yet. */
  private int version;

  /** A request that waits until the members have answered a heartbeat round, or its deadline. */
  private record Poll(Upgrade request, long round, long deadlineNanos) {}

  private record Answer(Upgrade request, FormatStatus status) {}

  public LeaderFormat(
      PeerContext context,
      PeerState state,
      ApplierView applier,
      LeaderContact leaderContact,
      LeaderParts leader) {
    this.context = context;
    this.state = state;
    this.applier = applier;
    this.leaderContact = leaderContact;
    this.leader = leader;
    this.version = applier.runtime().formatVersion();
    state
        .log()
        .forEach(LogEntry.Kind.FORMAT, (_, entry) -> version = Math.max(version, entry.version()));
  }

  @Override
  public LogEntry firstEntry(LogEntry noOp) {
    var isNewAndPlain = isGroupNew() && context.upgrade().ofPlacement().isEmpty();
    var permitted = isNewAndPlain ? permittedByNodes() : permittedByPlacement();
    return permitted > version ? entryThatRaisesTo(permitted) : noOp;
  }

  /** A group may start at any index, so only the timestamp shows whether it has applied entries. */
  private boolean isGroupNew() {
    return state.log().lastIndex().equals(state.log().base().index())
        && applier.runtime().stamp().equals(EntryTimestamp.ZERO);
  }

  private int permittedByNodes() {
    return lowest(
        state.configuration().peers().stream()
            .mapToInt(member -> context.upgrade().forNewGroup(member).orElse(version)));
  }

  /**
   * A member whose version is unknown is no obstacle, because the placement has checked all nodes,
   * and refuses older ones from then on.
   */
  private int permittedByPlacement() {
    var activated = context.upgrade().ofPlacement().orElse(version);
    return activated <= version
        ? version
        : lowest(
            state.configuration().peers().stream()
                .mapToInt(
                    it -> Math.min(activated, context.supportedFormat(it).orElse(activated))));
  }

  private static int lowest(IntStream versions) {
    return versions.reduce(FormatVersions.SUPPORTED.newest(), Math::min);
  }

  private LogEntry entryThatRaisesTo(int raised) {
    version = raised;
    return LogEntry.format(state.term(), raised);
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(Upgrade.class, this::onRequest);
  }

  private void onRequest(Upgrade request) {
    leader.heartbeats().sendRound();
    polls.add(
        new Poll(
            request,
            leader.replicator().followers().rounds().last(),
            context.nanoTime() + leaderContact.electionTimeout().max().toNanos()));
    advanceRequests();
  }

  @Override
  public void onHeartbeat() {
    advanceRequests();
    if (version < FormatVersions.SUPPORTED.newest() && !leader.transfer().isUnderWay()) {
      var permitted = permittedByPlacement();
      if (permitted > version) {
        leader.replicator().append(entryThatRaisesTo(permitted));
      } else {
        context.upgrade().warnNotFinalized("Group " + state.group() + " " + notFinalizedText());
      }
    }
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Applier.Outcome outcome) {
    if (!awaitingCommit.isEmpty()) {
      answerCommitted();
    }
  }

  private void advanceRequests() {
    for (var poll : List.copyOf(polls)) {
      var status = statusSince(poll.round());
      var isComplete = status.silent().isEmpty() || context.nanoTime() - poll.deadlineNanos() >= 0;
      if (isComplete && !leader.transfer().isUnderWay()) {
        polls.remove(poll);
        decide(poll.request(), status);
      }
    }
    answerCommitted();
  }

  private FormatStatus statusSince(long round) {
    var supported = new TreeMap<PeerId, Integer>();
    var rounds = leader.replicator().followers().rounds();
    for (var member : state.configuration().peers()) {
      if (member.equals(state.id()) || rounds.answeredBy(member) >= round) {
        context.supportedFormat(member).ifPresent(newest -> supported.put(member, newest));
      }
    }
    var silent = new TreeSet<>(state.configuration().peers());
    silent.removeAll(supported.keySet());
    return new FormatStatus(version, supported, silent);
  }

  private void decide(Upgrade request, FormatStatus status) {
    if (!request.finalizing()) {
      request.replyTo().tell(StatusReply.success(status));
      return;
    }
    var target = Math.min(status.target(), FormatVersions.SUPPORTED.newest());
    var obstacle = status.obstacle().or(() -> whyLeftToPlacement(target));
    if (obstacle.isPresent()) {
      var text = "Group " + state.group() + " was not finalized. " + obstacle.get();
      request
          .replyTo()
          .tell(StatusReply.error(new ChangeRefused(ChangeRefused.Reason.NOT_READY, text)));
      return;
    }
    if (target > version) {
      leader.replicator().append(entryThatRaisesTo(target));
    }
    awaitingCommit.add(
        new Answer(request, new FormatStatus(version, status.supported(), status.silent())));
  }

  private Optional<String> whyLeftToPlacement(int target) {
    return context.upgrade().ofPlacement().orElse(target) < target
        ? Optional.of(
            "It is finalized with its cluster: run `pekko-raft ctl upgrade finalize`, or call"
                + " ClusterRaft.finalizeUpgrade.")
        : Optional.empty();
  }

  private void answerCommitted() {
    if (applier.runtime().formatVersion() >= version) {
      awaitingCommit.forEach(it -> it.request().replyTo().tell(StatusReply.success(it.status())));
      awaitingCommit.clear();
    }
  }

  @Override
  public void onRoleEnd() {
    var notLeader = new RaftException.NotLeader(Optional.empty());
    polls.forEach(poll -> poll.request().replyTo().tell(StatusReply.error(notLeader)));
    var unknown =
        new RaftException.OutcomeUnknown(
            state.id()
                + " no longer leads. The upgrade may still be finalized. Repeat the request.");
    awaitingCommit.forEach(answer -> answer.request().replyTo().tell(StatusReply.error(unknown)));
  }

  @Override
  public Optional<String> whyNotJoinable(PeerId newcomer) {
    return context.supportedFormat(newcomer).orElse(version) < version
        ? Optional.of(
            "Its node runs a release of Pekko Raft that does not support format version "
                + version
                + ", which the group uses. Upgrade that node, and try again.")
        : Optional.empty();
  }

  @Override
  public Optional<Problem> pendingUpgrade() {
    return version < FormatVersions.SUPPORTED.newest()
        ? Optional.of(
            Problem.of(
                Problem.Kind.UPGRADE_NOT_FINALIZED, "leads a group that " + notFinalizedText()))
        : Optional.empty();
  }

  private String notFinalizedText() {
    return "still uses format version "
        + version
        + ", so the features and safeguards of version "
        + FormatVersions.SUPPORTED.newest()
        + " are off. When you no longer need a rollback, run `pekko-raft ctl upgrade finalize`, or"
        + " call "
        + (context.upgrade().ofPlacement().isEmpty() ? "RaftAdmin" : "ClusterRaft")
        + ".finalizeUpgrade";
  }
}
