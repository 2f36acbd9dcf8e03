package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.MessageBatcher.Batch;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.group.PeerEvents;
import io.pekkoraft.internal.group.PeerRegistry;
import io.pekkoraft.internal.placement.Placement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Receives the commands to all entities on this node and sends them to the node that leads the
 * entity's group.
 *
 * <p>Commands wait until the region knows the groups that serve, and while their group has no
 * leader. Each new layout gets new {@link CommandChannel}s and processors.
 */
public final class EntityRegion extends AbstractBehavior<EntityRegion.Message> {

  private final String groupNamePrefix;
  private final IntFunction<ActorRef<GroupProcessor.Message>> processors;

  /** By the numbers of the groups, also of those that do not serve: a peer reports a role once. */
  private final Map<Integer, LocalLeader> locals = new HashMap<>();

  /** Until the groups are known, one channel holds all commands. */
  private GroupLayout layout = new GroupLayout(0, 1);

  /** By the indexes of their groups in the layout. */
  private List<CommandChannel> channels;

  private final CommandChannel.Shared shared;
  private final UnknownTypeBuffer unknownTypes;

  public sealed interface Message {}

  /** A command from a sender on this node. */
  public record Route(CommandDelivery delivery) implements Message {}

  /** Several commands from senders on this node. */
  record RouteAll(Batch<CommandDelivery> deliveries) implements Message {}

  /** A command from another node, which expects that this node leads the stream's group. */
  public record FromOtherNode(CommandDelivery delivery, CommandStream stream) implements Message {}

  /** The groups that serve, by this node's placement table. Never a guess. */
  public record Serve(GroupLayout layout) implements Message {}

  /** This node must not use the groups, for example with a copied data directory. It is final. */
  record Refuse(Throwable reason) implements Message {}

  /**
   * @param roleChange what a peer on this node reports; empty if it has failed
   */
  private record LeaderChanged(String group, PeerId peer, Optional<RoleChanged> roleChange)
      implements Message {}

  /** The outcomes of commands, for their channels. */
  private record Continue(Batch<Runnable> outcomes) implements Message {}

  /** The timer of a channel, or of the commands whose type has not started. */
  private record Due(Runnable task) implements Message {}

  private EntityRegion(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      String groupNamePrefix,
      IntFunction<ActorRef<GroupProcessor.Message>> processors,
      CommandRouter commandRouter,
      Predicate<CommandDelivery> isTypeStarted) {
    super(context);
    this.groupNamePrefix = groupNamePrefix;
    this.processors = processors;
    BiConsumer<Duration, Runnable> timer =
        (delay, task) -> timers.startSingleTimer(new Due(task), delay);
    this.unknownTypes = new UnknownTypeBuffer(isTypeStarted, timer);
    var self = context.getSelf();
    var outcomes = new MessageBatcher<Runnable>(batch -> self.tell(new Continue(batch)));
    this.shared =
        new CommandChannel.Shared(
            commandRouter,
            PeerRegistry.get(context.getSystem())::nanoTime,
            timer,
            outcomes::tell,
            this::channelOf);
    this.channels = newChannels();

    var events = context.getSystem().eventStream();
    var roles =
        context.messageAdapter(
            RoleChanged.class, it -> new LeaderChanged(it.group(), it.peer(), Optional.of(it)));
    events.tell(new EventStream.Subscribe<>(RoleChanged.class, roles));
    var failures =
        context.messageAdapter(
            PeerFailed.class, it -> new LeaderChanged(it.group(), it.peer(), Optional.empty()));
    events.tell(new EventStream.Subscribe<>(PeerFailed.class, failures));
    // The peers may run already. An event that is still on its way repeats a role, which is safe.
    for (var role : PeerEvents.get(context.getSystem()).lastRoles()) {
      onLeaderChanged(new LeaderChanged(role.group(), role.peer(), Optional.of(role)));
    }
    commandRouter.start(self);
  }

  /**
   * Creates the region of a node.
   *
   * @param groupNamePrefix a group's name is this prefix followed by the group's number
   * @param processors starts the processor of the group with a number
   * @param isTypeStarted whether this node has started the entity type of a command
   */
  public static Behavior<Message> create(
      String groupNamePrefix,
      IntFunction<ActorRef<GroupProcessor.Message>> processors,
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

  /** Tells a region which groups serve, from the time when they are placed. */
  public static void follow(ActorRef<Message> region, Placement placement) {
    placement.refused().thenAccept(reason -> region.tell(new Refuse(reason)));
    placement
        .placed()
        .thenRun(() -> placement.onGrouping(it -> region.tell(new Serve(it.layout()))));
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
        .onMessage(Serve.class, serve -> onServe(serve.layout()))
        .onMessage(Refuse.class, refuse -> refuseAll(delivery -> refuse.reason()))
        .onMessage(LeaderChanged.class, this::onLeaderChanged)
        .onMessage(Continue.class, ended -> run(ended.outcomes().take()))
        .onMessage(Due.class, due -> run(List.of(due.task())))
        .onSignal(PostStop.class, signal -> refuseAll(EntityRegion::stopped))
        .build();
  }

  private CommandChannel channelOf(String persistenceId) {
    return channels.get(Slices.groupOf(persistenceId, channels.size()));
  }

  private LocalLeader localOf(int group) {
    return locals.computeIfAbsent(group, absent -> new LocalLeader());
  }

  private List<CommandChannel> newChannels() {
    return layout.numbers().stream()
        .map(group -> new CommandChannel(group, localOf(group), shared))
        .toList();
  }

  private Behavior<Message> onRoute(List<CommandDelivery> deliveries) {
    deliveries.forEach(delivery -> channelOf(delivery.persistenceId()).submit(delivery));
    return this;
  }

  private Behavior<Message> run(List<Runnable> tasks) {
    tasks.forEach(Runnable::run);
    return this;
  }

  private Behavior<Message> onServe(GroupLayout next) {
    if (shared.isStarted && next.equals(layout)) {
      return this;
    }
    var replaced = channels;
    layout = next;
    channels = newChannels();
    for (var channel : replaced) {
      unknownTypes.leadershipLost(channel.local());
      channel.local().close();
      channel.replace();
    }
    next.numbers().forEach(group -> localOf(group).open(processors.apply(group)));
    shared.isStarted = true;
    channels.forEach(CommandChannel::leaderChanged);
    return this;
  }

  private Behavior<Message> refuseAll(Function<CommandDelivery, Throwable> refusal) {
    shared.refusal = refusal;
    channels.forEach(CommandChannel::sendWaiting);
    return this;
  }

  private Behavior<Message> onFromOtherNode(FromOtherNode message) {
    var group = message.stream().group();
    var local = localOf(group);
    // The sender's table may be older or newer than this node's.
    var isServing =
        shared.refusal == null && group == layout.numberOfId(message.delivery().persistenceId());
    if (isServing && local.isLedHere() && local.admit(message.stream())) {
      unknownTypes.deliver(local, message.delivery());
    } else {
      message.delivery().fail(new NotLeader(local.reportedLeader()));
    }
    return this;
  }

  private Behavior<Message> onLeaderChanged(LeaderChanged change) {
    var group = GroupLayout.numberIn(change.group(), groupNamePrefix).orElse(null);
    if (group == null || localOf(group).ignores(change.peer(), change.roleChange())) {
      return this;
    }
    var local = localOf(group);
    unknownTypes.leadershipLost(local);
    local.leaderChanged(change.roleChange());
    if (layout.contains(group)) {
      channels.get(layout.indexOf(group)).leaderChanged();
    }
    return this;
  }
}
