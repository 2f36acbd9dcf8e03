package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftEvent.PeerFailed;
import io.pekkoraft.RaftEvent.RoleChanged;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.MessageBatcher.Batch;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.entity.region.CommandBuffer.SendResult;
import io.pekkoraft.internal.entity.region.CommandDelivery.DeliveryState;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.group.client.LeaderCache;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.StatusReply;

/**
 * Receives the commands to all entities on this node and sends them to the node that leads the
 * entity's group.
 *
 * <p>At the start, commands wait until the configured number of groups has been compared with the
 * number that the cluster has stored. If the numbers differ, all commands fail, because entities
 * would be hashed to the wrong groups and appear to be empty. Commands also wait while their group
 * has no leader.
 */
public final class EntityRegion extends AbstractBehavior<EntityRegion.Message> {
  /**
   * The maximum number of commands that wait on this node: the default {@code buffer-size} of Pekko
   * Cluster Sharding.
   */
  static final int MAX_WAITING = 100_000;

  /** How long to wait before the next attempt when no peer knows the leader. */
  private static final Duration LEADER_SEARCH_BACKOFF = Duration.ofMillis(10);

  private static final Duration DEADLINE_CHECK_INTERVAL = Duration.ofMillis(20);

  /**
   * A search for expired commands reads the whole buffer, so only every so many checks have one.
   */
  private static final int CHECKS_PER_SEARCH = 25;

  private final TimerScheduler<Message> timers;
  private final String groupNamePrefix;
  private final CommandRouter commandRouter;
  private final PeerRegistry registry;

  /** The groups by their numbers. */
  private final List<GroupRoute> groups;

  private final UnknownTypeBuffer unknownTypes;
  private long deadlineChecks;

  private final CommandBuffer commandBuffer = new CommandBuffer(MAX_WAITING);
  private long lastArrivalNumber;
  private final RemoteSender remoteSender;
  private Optional<Started> started = Optional.empty();

  public sealed interface Message {}

  /** A command from a sender on this node. */
  public record Route(CommandDelivery delivery) implements Message {}

  /** Several commands from senders on this node. */
  record RouteAll(Batch<CommandDelivery> deliveries) implements Message {}

  /** A command from another node, which expects that this node leads the group. */
  public record FromOtherNode(CommandDelivery delivery, CommandStream stream) implements Message {}

  /**
   * This node has lost the leadership of a group, and the group's processor has returned its
   * waiting commands to the regions that sent them.
   *
   * @param busy entities whose commands were decided here and are not answered yet; later commands
   *     must not overtake them
   */
  record CommandsReturned(int group, Set<String> busy) implements Message {}

  /**
   * The entity is no longer busy: all its commands that were decided on this node before the leader
   * change are answered or returned to their senders.
   */
  record Released(int group, String persistenceId) implements Message {}

  /**
   * The groups have started, or can't start. A failure may follow a start, because a node sends
   * commands before it has checked its store. A failure is final.
   *
   * @param failure why the groups can't start; empty when they have started
   */
  public record Started(Optional<Throwable> failure) implements Message {}

  private record LeaderChanged(RoleChanged event) implements Message {}

  private record LocalPeerFailed(PeerFailed event) implements Message {}

  /**
   * The outcome of a command that was sent to another node.
   *
   * @param status the other node's reply; null if there is a {@code failure}
   * @param failure why there is no reply, or null
   */
  record RemoteOutcome(
      int group,
      PeerId receiver,
      CommandStream stream,
      CommandDelivery delivery,
      StatusReply<byte[]> status,
      Throwable failure)
      implements Message {}

  private record CheckDeadlines() implements Message {}

  private EntityRegion(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      String groupNamePrefix,
      List<ActorRef<GroupProcessor.Message>> processors,
      CommandRouter commandRouter,
      Predicate<CommandDelivery> isTypeStarted) {
    super(context);
    this.timers = timers;
    this.unknownTypes = new UnknownTypeBuffer(isTypeStarted);
    this.groupNamePrefix = groupNamePrefix;
    this.commandRouter = commandRouter;
    this.registry = PeerRegistry.get(context.getSystem());
    this.remoteSender =
        new RemoteSender(commandRouter, registry::nanoTime, context.getSelf()::tell);
    this.groups =
        IntStream.range(0, processors.size())
            .mapToObj(group -> new GroupRoute(group, processors.get(group), leaderCache(group)))
            .toList();

    var events = context.getSystem().eventStream();
    var roles = context.messageAdapter(RoleChanged.class, LeaderChanged::new);
    events.tell(new EventStream.Subscribe<>(RoleChanged.class, roles));
    var failures = context.messageAdapter(PeerFailed.class, LocalPeerFailed::new);
    events.tell(new EventStream.Subscribe<>(PeerFailed.class, failures));
    // The peers start only after this call, because a peer reports each leader change only once.
    commandRouter.start(context.getSelf());
  }

  private LeaderCache leaderCache(int group) {
    return new LeaderCache(() -> commandRouter.peers(group), LEADER_SEARCH_BACKOFF.toNanos());
  }

  /**
   * Creates the region of a node.
   *
   * @param groupNamePrefix a group's name is this prefix followed by the group's number
   * @param processors the processors of the groups, by their numbers
   * @param isTypeStarted whether this node has started the entity type of a command
   */
  public static Behavior<Message> create(
      String groupNamePrefix,
      List<ActorRef<GroupProcessor.Message>> processors,
      CommandRouter commandRouter,
      Predicate<CommandDelivery> isTypeStarted) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers ->
                    new EntityRegion(
                        context,
                        timers,
                        groupNamePrefix,
                        processors,
                        commandRouter,
                        isTypeStarted)));
  }

  /** Creates the batcher through which all senders on this node send commands to a region. */
  public static MessageBatcher<CommandDelivery> batcherFor(ActorRef<Message> region) {
    return new MessageBatcher<>(
        batch -> {
          region.tell(new RouteAll(batch));
          if (Ask.hasStopped(region)) {
            batch.take().forEach(delivery -> delivery.fail(stopped(delivery)));
          }
        });
  }

  private static NotLeader stopped(CommandDelivery delivery) {
    return new NotLeader(
        "The command to entity "
            + delivery.persistenceId()
            + " was not started, because this node has stopped. Send it through another node.",
        Optional.empty());
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(RouteAll.class, all -> onRoute(all.deliveries().take()))
        .onMessage(Route.class, one -> onRoute(List.of(one.delivery())))
        .onMessage(FromOtherNode.class, this::onFromOtherNode)
        .onMessage(CommandsReturned.class, this::onCommandsReturned)
        .onMessage(Released.class, this::onReleased)
        .onMessage(Started.class, this::onStarted)
        .onMessage(LeaderChanged.class, this::onLeaderChanged)
        .onMessage(LocalPeerFailed.class, this::onLocalPeerFailed)
        .onMessage(RemoteOutcome.class, this::onRemoteOutcome)
        .onMessage(CheckDeadlines.class, checkDeadlines -> onCheckDeadlines())
        .onSignal(PostStop.class, signal -> onPostStop())
        .build();
  }

  private GroupRoute groupOf(CommandDelivery delivery) {
    return groups.get(Slices.groupOf(delivery.persistenceId(), groups.size()));
  }

  // Admission.

  private Behavior<Message> onRoute(List<CommandDelivery> deliveries) {
    deliveries.forEach(this::route);
    return Behaviors.same();
  }

  private void route(CommandDelivery delivery) {
    // A command that the group's processor has returned keeps its number, and so its place in the
    // order of arrival.
    if (delivery.arrivalNumber() == 0) {
      delivery = delivery.withArrivalNumber(++lastArrivalNumber);
    }
    if (startFailure().isPresent()) {
      delivery.fail(startFailure().get());
    } else {
      forward(delivery);
    }
  }

  private Behavior<Message> onPostStop() {
    for (var group : commandBuffer.groups()) {
      commandBuffer.sendWaiting(
          group,
          delivery -> {
            delivery.fail(stopped(delivery));
            return SendResult.DONE;
          });
    }
    return Behaviors.same();
  }

  private Behavior<Message> onStarted(Started message) {
    if (startFailure().isEmpty()) {
      started = Optional.of(message);
    }
    groups.forEach(this::sendWaiting);
    return Behaviors.same();
  }

  private Optional<Throwable> startFailure() {
    return started.flatMap(Started::failure);
  }

  private static void refuse(CommandDelivery delivery, String awaited) {
    delivery.fail(
        new Overloaded(
            "The command to entity "
                + delivery.persistenceId()
                + " was not started: it would have to wait for "
                + awaited
                + ", but "
                + MAX_WAITING
                + " commands already wait on this node. Send it again later."));
  }

  // Routing.

  /**
   * Forwards a command, or buffers it behind the waiting commands of its group. If the leader is
   * known and the send queue has capacity, the command may bypass the buffer. This is safe because
   * every command that is still buffered then waits only for earlier commands to its own entity.
   */
  private void forward(CommandDelivery delivery) {
    var group = groupOf(delivery);
    var canBeSent = group.hasLeader() && !group.isWaitingForCapacity();
    var waitReason =
        group.isWaitingForCapacity() ? SendResult.WAIT_FOR_CAPACITY : SendResult.WAIT_FOR_LEADER;
    var result =
        canBeSent || !commandBuffer.hasWaiting(group.number()) ? send(group, delivery) : waitReason;
    if (result == SendResult.WAIT_FOR_CAPACITY) {
      group.setWaitingForCapacity(true);
    }
    if (result != SendResult.DONE) {
      buffer(group, delivery, result);
    }
  }

  /** Sends a command to the leader of its group, unless it has to wait. */
  private SendResult send(GroupRoute group, CommandDelivery delivery) {
    var id = delivery.persistenceId();
    if (started.isEmpty() || group.isChangingLeader()) {
      return SendResult.WAIT_FOR_LEADER;
    }
    if (group.isBusy(id)) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    if (!group.isLedHere()) {
      return remoteSender.send(group, delivery);
    }
    if (remoteSender.hasCommandsInFlight(id)) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    group.deliver(delivery);
    return SendResult.DONE;
  }

  private Behavior<Message> onRemoteOutcome(RemoteOutcome outcome) {
    var group = groups.get(outcome.group());
    var mayHaveNewLeader = remoteSender.finished(group, outcome);
    reportOrBuffer(group, outcome);
    // A leader change or free capacity in the send queue may unblock the commands to all entities.
    if (mayHaveNewLeader || group.isWaitingForCapacity()) {
      sendWaiting(group);
    } else {
      sendWaiting(group, outcome.delivery().persistenceId());
    }
    return Behaviors.same();
  }

  /** Reports the outcome of a command, or buffers the command if its receiver does not lead. */
  private void reportOrBuffer(GroupRoute group, RemoteOutcome outcome) {
    var delivery = outcome.delivery();
    if (outcome.failure() != null) {
      delivery.fail(
          new OutcomeUnknown(
              "The node of peer "
                  + outcome.receiver()
                  + " has not answered a command to entity "
                  + delivery.persistenceId()
                  + ", which may still take effect: "
                  + Causes.unwrapped(outcome.failure()).getMessage()));
    } else if (outcome.status().isSuccess()) {
      delivery.listener().handledRemotely(outcome.status().getValue());
    } else if (outcome.status().getError() instanceof NotLeader) {
      buffer(group, delivery, SendResult.WAIT_FOR_LEADER);
    } else {
      delivery.fail(outcome.status().getError());
    }
  }

  // Commands from other nodes.

  private Behavior<Message> onFromOtherNode(FromOtherNode message) {
    var delivery = message.delivery();
    var group = groupOf(delivery);
    var isStarted = started.isPresent() && startFailure().isEmpty();
    if (isStarted && group.isLedHere() && group.admit(message.stream())) {
      unknownTypes.deliver(group, delivery);
      if (!unknownTypes.isEmpty()) {
        scheduleDeadlineChecks();
      }
    } else {
      delivery.fail(new NotLeader(group.reportedLeader()));
    }
    return Behaviors.same();
  }

  // Waiting commands.

  private void buffer(GroupRoute group, CommandDelivery delivery, SendResult reason) {
    delivery.waitsFor(
        reason == SendResult.WAIT_FOR_LEADER || !group.hasLeader()
            ? DeliveryState.WAITS_FOR_LEADER
            : DeliveryState.WAITS_FOR_EARLIER);
    if (!commandBuffer.add(group.number(), delivery)) {
      refuse(delivery, reason == SendResult.WAIT_FOR_LEADER ? "a leader" : "earlier commands");
    } else {
      scheduleDeadlineChecks();
    }
  }

  private void scheduleDeadlineChecks() {
    if (!timers.isTimerActive(new CheckDeadlines())) {
      timers.startTimerWithFixedDelay(new CheckDeadlines(), DEADLINE_CHECK_INTERVAL);
    }
  }

  private Behavior<Message> onCheckDeadlines() {
    unknownTypes.release();
    var searchesExpired = deadlineChecks++ % CHECKS_PER_SEARCH == 0;
    for (var group : commandBuffer.groups()) {
      if (searchesExpired) {
        commandBuffer.takeExpired(group).forEach(EntityRegion::expire);
      }
      sendWaiting(groups.get(group));
    }
    if (commandBuffer.groups().isEmpty() && unknownTypes.isEmpty()) {
      timers.cancel(new CheckDeadlines());
    }
    return Behaviors.same();
  }

  /**
   * Sends waiting commands in their order of arrival. While no leader is known, only the first one
   * is sent, to find the leader.
   */
  private void sendWaiting(GroupRoute group) {
    var lastResult =
        commandBuffer.sendWaiting(group.number(), delivery -> sendOrFail(group, delivery));
    group.setWaitingForCapacity(lastResult == SendResult.WAIT_FOR_CAPACITY);
  }

  /**
   * Sends the waiting commands of one entity. The commands of other entities are not checked,
   * because there may be thousands.
   */
  private void sendWaiting(GroupRoute group, String persistenceId) {
    var lastResult =
        commandBuffer.sendWaiting(
            group.number(), persistenceId, delivery -> sendOrFail(group, delivery));
    if (lastResult == SendResult.WAIT_FOR_CAPACITY) {
      group.setWaitingForCapacity(true);
    }
  }

  private SendResult sendOrFail(GroupRoute group, CommandDelivery delivery) {
    if (startFailure().isPresent()) {
      delivery.fail(startFailure().get());
      return SendResult.DONE;
    }
    return delivery.isExpired() ? expire(delivery) : send(group, delivery);
  }

  private static SendResult expire(CommandDelivery delivery) {
    delivery.cancel().ifPresent(delivery::fail);
    return SendResult.DONE;
  }

  private Behavior<Message> onCommandsReturned(CommandsReturned message) {
    var group = groups.get(message.group());
    group.commandsReturned(message.busy());
    sendWaiting(group);
    return Behaviors.same();
  }

  private Behavior<Message> onReleased(Released message) {
    var group = groups.get(message.group());
    group.released(message.persistenceId());
    sendWaiting(group, message.persistenceId());
    return Behaviors.same();
  }

  // Leaders.

  private Behavior<Message> onLeaderChanged(LeaderChanged message) {
    var roleChange = message.event();
    groupNamed(roleChange.group())
        .ifPresent(group -> leaderChanged(group, roleChange.peer(), Optional.of(roleChange)));
    return Behaviors.same();
  }

  private Behavior<Message> onLocalPeerFailed(LocalPeerFailed failed) {
    groupNamed(failed.event().group())
        .ifPresent(group -> leaderChanged(group, failed.event().peer(), Optional.empty()));
    return Behaviors.same();
  }

  /**
   * Updates the route, and tells the group's processor if this node has gained or lost the
   * leadership.
   *
   * @param roleChange the role and leader that this node's peer reports; empty if the peer has
   *     failed
   */
  private void leaderChanged(GroupRoute group, PeerId peer, Optional<RoleChanged> roleChange) {
    if (group.ignores(peer, roleChange)) {
      return;
    }
    if (group.isLedHere()) {
      group.leadershipLost();
      unknownTypes.leadershipLost(group);
      group.tellProcessor(
          new GroupProcessor.LeadershipLost(group.number(), getContext().getSelf()));
    }
    group.leaderChanged(roleChange, registry.nanoTime());
    if (group.isLedHere()) {
      group.tellProcessor(new GroupProcessor.LeadershipGained(peer));
    }
    sendWaiting(group);
  }

  private Optional<GroupRoute> groupNamed(String name) {
    try {
      return Optional.of(name)
          .filter(group -> group.startsWith(groupNamePrefix))
          .map(group -> Integer.parseInt(group.substring(groupNamePrefix.length())))
          .filter(number -> number >= 0 && number < groups.size())
          .map(groups::get);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Converts a failure into a {@code RaftException}, which can be sent to another node. */
  static RaftException asRaftException(Throwable failure) {
    return failure instanceof RaftException known
        ? known
        : new OutcomeUnknown("The command may still take effect: " + failure);
  }
}
