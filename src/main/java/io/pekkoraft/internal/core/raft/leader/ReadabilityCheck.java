package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.LeaderContact;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReadabilityRequest;
import io.pekkoraft.internal.core.raft.rules.apply.CommandShape;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a command out of the log if another member cannot deserialize it. During a rolling
 * deployment, the leader may know a command class, a subtype or an enum constant that its followers
 * lack. They would stop applying at such a command, and after a rollback no peer could apply it. A
 * command is also refused if only some members have a handler for it, because their states would
 * diverge.
 *
 * <p>The leader therefore holds the first command of each class, and asks the members on other
 * nodes to deserialize it. Each replies with a hash of its own declaration of the class. If all
 * hashes equal the leader's, the class is <em>cleared</em>, and its further commands cost one
 * lookup. Otherwise each command of the class is checked. The check starts over when a member
 * joins, returns or restarts.
 *
 * <p>The leader needs the replies of a quorum, but does not wait for other members that are down.
 * Release 0.4.0 cannot be asked, so the check begins with format version 10.
 */
public final class ReadabilityCheck implements PeerFeature {
  /** Bounds the time for which a request occupies a follower. */
  private static final int MAX_COMMANDS_PER_REQUEST = 256;

  /** Bounds the memory if a serializer puts data into its manifests. */
  private static final int MAX_CLEARED = 4096;

  private final PeerContext context;
  private final PeerState state;
  private final Outbox outbox;
  private final LeaderContact leaderContact;
  private final FollowerTracker followers;
  private final ApplierView applier;
  private boolean hasFormatInLog;

  private final Set<Kind> cleared = new LinkedHashSet<>();

  /** The followers for which {@link #cleared} holds, each with the uid of its node. */
  private final Map<PeerId, OptionalLong> covered = new LinkedHashMap<>();

  /** The commands in their order of arrival, which a session relies on. */
  private final Deque<Held> held = new ArrayDeque<>();

  private long heldBytes;
  private long lastNumber;
  private @Nullable Poll poll;

  /**
   * Identifies a class of commands.
   *
   * @param type distinguishes classes that share a manifest; null if it is unknown
   * @param undeclared the classes in the command that the declaration of {@code type} lacks
   */
  private record Kind(Bytes header, @Nullable Class<?> type, Set<Class<?>> undeclared) {}

  private static final class Held {
    final Bytes payload;
    final Kind kind;
    final Consumer<Optional<RaftException>> onDecided;
    long ownShape;
    boolean isDecided;
    Optional<RaftException> refusal = Optional.empty();

    Held(Bytes payload, Kind kind, Consumer<Optional<RaftException>> onDecided) {
      this.payload = payload;
      this.kind = kind;
      this.onDecided = onDecided;
    }
  }

  /** The one request that is in flight, and the replies to it. */
  private record Poll(
      ReadabilityRequest request,
      List<Held> commands,
      SortedMap<PeerId, List<Optional<Long>>> replies) {}

  ReadabilityCheck(
      PeerContext context,
      PeerState state,
      Outbox outbox,
      LeaderContact leaderContact,
      FollowerTracker followers,
      ApplierView applier) {
    this.context = context;
    this.state = state;
    this.outbox = outbox;
    this.leaderContact = leaderContact;
    this.followers = followers;
    this.applier = applier;
  }

  /** Returns true if a command may be appended at once, without a call of {@link #hold}. */
  public boolean passes(Bytes payload, @Nullable Object command) {
    if (!held.isEmpty()) {
      return false;
    }
    if (!hasFormatInLog && applier.runtime().formatVersion() < FormatVersions.OF_0_5_0) {
      return true;
    }
    var kind = kindOf(payload, command);
    if (cleared.contains(kind)) {
      return true;
    }
    if (remoteMembers().isEmpty()) {
      clear(kind);
      return true;
    }
    return false;
  }

  private Kind kindOf(Bytes payload, @Nullable Object command) {
    var header = context.codec().headerOf(payload);
    return command == null
        ? new Kind(header, null, Set.of())
        : new Kind(header, command.getClass(), context.codec().undeclaredTypesIn(command));
  }

  /** Applies the limits on pending commands to the commands that are held. */
  void requireCapacityFor(int size) {
    var limits = context.settings().proposals();
    if (held.size() >= limits.maxPending() || heldBytes + size > limits.maxPendingBytes()) {
      throw new Overloaded(
          "The leader has "
              + held.size()
              + " commands that wait for the other members to confirm that they can deserialize"
              + " them. Try again later.");
    }
  }

  /**
   * Holds a command until the members have replied.
   *
   * @param onDecided receives the reason to reject the command, or empty if it may be appended
   */
  public void hold(
      Bytes payload, @Nullable Object command, Consumer<Optional<RaftException>> onDecided) {
    held.addLast(new Held(payload, kindOf(payload, command), onDecided));
    heldBytes += payload.size();
    if (poll == null) {
      advance();
    }
  }

  /** Rejects the held commands, which have had no effect. */
  void abandon() {
    poll = null;
    while (!held.isEmpty()) {
      removeFirst().onDecided.accept(Optional.of(new NotLeader(Optional.empty())));
    }
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(ReadabilityReply.class, this::onReply);
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    // A new group, or a leader that has just restarted, has not applied its FORMAT entry yet.
    state.log().forEach(LogEntry.Kind.FORMAT, (_, _) -> hasFormatInLog = true);
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendAccepted && !covered.containsKey(message.from())) {
      cover(message.from());
    }
  }

  private void cover(PeerId follower) {
    var isRemote = context.failureDetector().isOnOtherNode(follower);
    covered.put(follower, isRemote ? uidOf(follower) : OptionalLong.empty());
    if (isRemote) {
      cleared.clear();
    }
  }

  @Override
  public void onHeartbeat() {
    covered.keySet().retainAll(state.configuration().peers());
    for (var member : remoteMembers()) {
      var uid = uidOf(member);
      var hasRestarted = uid.isPresent() && !uid.equals(covered.getOrDefault(member, uid));
      if (hasRestarted || isSilent(member)) {
        covered.remove(member);
        if (poll != null) {
          poll.replies().remove(member);
        }
      }
    }
    if (poll != null) {
      send(poll);
      advance();
    }
  }

  private void onReply(ReadabilityReply reply) {
    if (poll != null
        && reply.number() == poll.request().number()
        && (reply.shapes().isEmpty() || reply.shapes().size() == poll.commands().size())) {
      if (!covered.containsKey(reply.from())) {
        cover(reply.from());
      }
      poll.replies().put(reply.from(), reply.shapes());
      advance();
    }
  }

  private void advance() {
    while (!held.isEmpty() && (poll == null || isComplete(poll))) {
      if (poll != null) {
        decide(poll);
        poll = null;
      }
      while (!held.isEmpty() && !needsPoll(held.getFirst())) {
        var first = removeFirst();
        first.onDecided.accept(first.refusal);
      }
      if (poll == null && !held.isEmpty()) {
        poll = newPoll();
        send(poll);
      }
    }
  }

  private Held removeFirst() {
    var first = held.removeFirst();
    heldBytes -= first.payload.size();
    return first;
  }

  private boolean needsPoll(Held command) {
    return !command.isDecided && !cleared.contains(command.kind);
  }

  private Poll newPoll() {
    var commands = new ArrayList<Held>();
    long room = context.settings().limits().replication().maxBatchBytes();
    for (var command : held) {
      room -= command.payload.size();
      if (!commands.isEmpty() && (room < 0 || commands.size() == MAX_COMMANDS_PER_REQUEST)) {
        break;
      }
      if (needsPoll(command)) {
        var shape = applier.shapeOf(command.payload);
        // If the leader itself cannot read a timer's command, the entry must reach the log, where
        // the failure is reported and an operator can skip it.
        command.isDecided = shape.isEmpty();
        command.ownShape = shape.orElse(0L);
        commands.add(command);
      }
    }
    var payloads = commands.stream().map(it -> it.payload).toList();
    var request = new ReadabilityRequest(state.id(), state.term(), ++lastNumber, payloads);
    return new Poll(request, commands, new TreeMap<>());
  }

  private void send(Poll current) {
    for (var member : missingFrom(current)) {
      outbox.sendNow(member, current.request());
    }
  }

  private boolean isComplete(Poll current) {
    var missing = missingFrom(current);
    var others = new TreeSet<>(state.configuration().peers());
    others.removeAll(missing);
    return state.configuration().isQuorum(others) && missing.stream().allMatch(this::isDown);
  }

  private void decide(Poll current) {
    covered.keySet().removeAll(missingFrom(current));
    var replies = current.replies();
    replies.values().removeIf(List::isEmpty);
    for (var i = 0; i < current.commands().size(); i++) {
      var command = current.commands().get(i);
      if (command.isDecided) {
        continue;
      }
      var unable = new TreeSet<PeerId>();
      var disagreeing = new TreeSet<PeerId>();
      var hasHandler = CommandShape.hasHandler(command.ownShape);
      var isSameEverywhere = true;
      for (var reply : replies.entrySet()) {
        var shape = reply.getValue().get(i);
        isSameEverywhere &= shape.equals(Optional.of(command.ownShape));
        if (shape.isEmpty()) {
          unable.add(reply.getKey());
        } else if (CommandShape.hasHandler(shape.get()) != hasHandler) {
          disagreeing.add(reply.getKey());
        }
      }
      command.isDecided = true;
      if (!unable.isEmpty()) {
        command.refusal = Optional.of(refusal(command.kind.type(), unable));
      } else if (!disagreeing.isEmpty()) {
        command.refusal = Optional.of(handlerRefusal(command.kind.type(), disagreeing, hasHandler));
      } else if (isSameEverywhere) {
        clear(command.kind);
      }
    }
  }

  private void clear(Kind kind) {
    if (cleared.size() == MAX_CLEARED) {
      cleared.clear();
    }
    cleared.add(new Kind(Bytes.wrap(kind.header().toArray()), kind.type(), kind.undeclared()));
  }

  private CommandRefused refusal(@Nullable Class<?> type, SortedSet<PeerId> unable) {
    return new CommandRefused(
        CommandRefused.Reason.NOT_SERIALIZABLE,
        "The members "
            + unable
            + " of group "
            + state.group()
            + " can't deserialize the command"
            + (type == null ? "" : " " + type.getName())
            + ". Their release of the application probably lacks its class, or a subtype or an enum"
            + " constant in it. Deploy the release of the leader, "
            + state.id()
            + ", on their nodes.");
  }

  private CommandRefused handlerRefusal(
      @Nullable Class<?> type, SortedSet<PeerId> members, boolean leaderHasHandler) {
    return new CommandRefused(
        CommandRefused.Reason.NOT_SERIALIZABLE,
        "The members "
            + members
            + " of group "
            + state.group()
            + (leaderHasHandler ? " have no" : " have a")
            + " handler for the command"
            + (type == null ? "" : " " + type.getName())
            + ", unlike the leader, "
            + state.id()
            + ". Deploy the same release of the application on all nodes.");
  }

  private SortedSet<PeerId> missingFrom(Poll current) {
    var missing = remoteMembers();
    missing.removeAll(current.replies().keySet());
    return missing;
  }

  private SortedSet<PeerId> remoteMembers() {
    var members = new TreeSet<>(state.configuration().peersExcept(state.id()));
    members.removeIf(member -> !context.failureDetector().isOnOtherNode(member));
    return members;
  }

  /** The failure detector spares a new leader from waiting for its crashed predecessor. */
  private boolean isDown(PeerId member) {
    return isSilent(member) || (!covered.containsKey(member) && uidOf(member).isEmpty());
  }

  private boolean isSilent(PeerId member) {
    return !followers.contains(member)
        || followers.isSilentLongerThan(member, leaderContact.electionTimeout().min());
  }

  private OptionalLong uidOf(PeerId member) {
    return context.failureDetector().uid(member);
  }
}
