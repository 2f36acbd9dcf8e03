package io.pekkoraft.internal.sharding;

import io.pekkoraft.ClientMessage.Propose;
import io.pekkoraft.ClientMessage.Read;
import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.client.PendingRequest.Retry;
import io.pekkoraft.internal.runtime.LeaderRouter;
import io.pekkoraft.internal.sharding.GroupResult.BatchResults;
import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.util.MessageBatcher.Batch;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import io.pekkoraft.sharding.ShardingSettings;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * Decides the commands of a group's entities on the node that leads the group. It keeps an {@link
 * EntityProcessor} for each active entity, and proposes their writes in batches.
 *
 * <p>For a short time, two nodes may both believe that they lead the group. This is safe, because
 * the group refuses events that were decided on an outdated version of an entity.
 */
public final class GroupProcessor extends AbstractBehavior<GroupProcessor.Message> {
  private static final PassivateIdle PASSIVATE_IDLE = new PassivateIdle();

  /** Limits the work for each command while many entities have unanswered commands. */
  private static final int MAX_BUSY_SKIPPED = 8;

  private final TimerScheduler<Message> timers;
  private final LeaderRouter leaderRouter;
  private final Function<String, ? extends EntityHandlers<?, ?, ?>> handlersById;
  private final ShardingSettings settings;
  private final int maxCommandBytes;
  private final PayloadCodec payloadCodec;
  private final WriteBatcher<Request> batcher;
  private final EntityProcessor.GroupClient groupClient = new RaftGroupClient();

  /** By persistence id, in the order in which {@link #passivateExcessEntities} checks them. */
  private final Map<String, EntityProcessor<?, ?, ?>> processors = new LinkedHashMap<>();

  /** Entities with decided commands from before the last leader change. */
  private final Set<String> busyEntities = new HashSet<>();

  private Optional<LeadershipLost> lastLeadershipLoss = Optional.empty();

  public sealed interface Message {}

  /** Commands to the group's entities, in the order in which they are to be decided. */
  record Deliver(Batch<CommandDelivery> deliveries) implements Message {}

  /** The peer of this node leads the group. */
  record LeadershipGained(PeerId self) implements Message {}

  /**
   * The peer of this node no longer leads the group.
   *
   * @param region receives the commands from this node that have had no effect, to send them again
   */
  record LeadershipLost(int group, ActorRef<EntityRegion.Message> region) implements Message {}

  private record PassivateIdle() implements Message {}

  /**
   * Proposes the current batch. The actor sends this message to itself when a batch begins, so the
   * batch collects the writes of all messages that were in the mailbox by then.
   */
  private record Flush(WriteBatcher<Request> batcher) implements Message {}

  /** A request of an entity processor to the group. */
  private record Request(EntityProcessor<?, ?, ?> processor, long number) {}

  /**
   * The group's reply to one or more requests.
   *
   * @param result {@link BatchResults} if there are several requests; null if there is a {@code
   *     failure}, which applies to all of them
   */
  private record Answered(List<Request> requests, GroupResult result, Throwable failure)
      implements Message {}

  private GroupProcessor(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      LeaderRouter leaderRouter,
      Function<String, ? extends EntityHandlers<?, ?, ?>> handlersById,
      ShardingSettings settings,
      int maxCommandBytes) {
    super(context);
    this.timers = timers;
    this.leaderRouter = leaderRouter;
    this.handlersById = handlersById;
    this.settings = settings;
    this.maxCommandBytes = maxCommandBytes;
    this.payloadCodec = new PayloadCodec(SerializationExtension.get(context.getSystem()));
    this.batcher = new WriteBatcher<>(maxCommandBytes, this::proposeBatch);
  }

  public static Behavior<Message> create(
      LeaderRouter leaderRouter,
      Function<String, ? extends EntityHandlers<?, ?, ?>> handlersById,
      ShardingSettings settings,
      int maxCommandBytes) {
    Behavior<Message> processor =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new GroupProcessor(
                            context,
                            timers,
                            leaderRouter,
                            handlersById,
                            settings,
                            maxCommandBytes)));
    // After a restart, the states of the entities are loaded again from the group.
    return Behaviors.supervise(processor).onFailure(SupervisorStrategy.restart());
  }

  // The handlers return Behaviors.same(): for `this`, Pekko would rebuild the supervisor each time.
  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Deliver.class, this::onDeliver)
        .onMessage(Flush.class, this::onFlush)
        .onMessage(LeadershipGained.class, this::onLeadershipGained)
        .onMessage(LeadershipLost.class, this::onLeadershipLost)
        .onMessage(PassivateIdle.class, passivateIdle -> onPassivateIdle())
        .onMessage(Answered.class, this::onAnswered)
        .onSignal(PreRestart.class, restart -> releaseBusyEntities())
        .build();
  }

  private Behavior<Message> onDeliver(Deliver message) {
    var deliveries = message.deliveries().take();
    // In a loop of their own, the cache misses of the lookups overlap.
    var active = new EntityProcessor<?, ?, ?>[deliveries.size()];
    for (var i = 0; i < active.length; i++) {
      active[i] = processors.get(deliveries.get(i).persistenceId());
    }
    for (var i = 0; i < active.length; i++) {
      if (active[i] == null) {
        activateAndDeliver(deliveries.get(i));
      } else {
        active[i].deliver(deliveries.get(i));
      }
    }
    passivateExcessEntities(deliveries.size());
    return Behaviors.same();
  }

  private void activateAndDeliver(CommandDelivery delivery) {
    EntityProcessor<?, ?, ?> processor;
    try {
      processor = processors.computeIfAbsent(delivery.persistenceId(), this::newProcessor);
    } catch (ApplicationFailure e) {
      delivery.fail(
          new CommandFailed(
              "Entity " + delivery.persistenceId() + " can't be created: " + e.getMessage(),
              e.getCause()));
      return;
    }
    processor.deliver(delivery);
  }

  private EntityProcessor<?, ?, ?> newProcessor(String id) {
    var handlers = ApplicationCode.call(() -> handlersById.apply(id));
    schedulePassivation();
    return new EntityProcessor<>(
        id,
        handlers,
        payloadCodec,
        groupClient,
        () -> new WriterEpoch(ThreadLocalRandom.current().nextLong()),
        settings,
        maxCommandBytes);
  }

  private final class RaftGroupClient implements EntityProcessor.GroupClient {
    @Override
    public void write(EntityProcessor<?, ?, ?> processor, long request, GroupCommand.Write write) {
      if (batcher.isEmpty()) {
        getContext().getSelf().tell(new Flush(batcher));
      }
      batcher.add(write, new Request(processor, request));
    }

    @Override
    public void read(
        EntityProcessor<?, ?, ?> processor, long request, Query<? extends GroupResult> query) {
      GroupProcessor.this.read(query, replyCallback(List.of(new Request(processor, request))));
    }

    @Override
    public void report(GroupCommand.SetAside setAside) {
      propose(setAside, (result, failure) -> {});
    }
  }

  private Behavior<Message> onFlush(Flush flush) {
    flush.batcher().flush(); // After a restart, this may be the previous instance's batcher.
    return Behaviors.same();
  }

  private void proposeBatch(List<GroupCommand.Write> writes, List<Request> requests) {
    propose(
        writes.size() == 1 ? writes.get(0) : new GroupCommand.WriteBatch(writes),
        replyCallback(requests));
  }

  /** Removes processors that had no command since the last call. */
  private Behavior<Message> onPassivateIdle() {
    processors.values().removeIf(EntityProcessor::checkUnusedAndReset);
    if (processors.isEmpty()) {
      timers.cancel(PASSIVATE_IDLE);
    }
    return Behaviors.same();
  }

  private void schedulePassivation() {
    if (!timers.isTimerActive(PASSIVATE_IDLE)) {
      timers.startTimerWithFixedDelay(
          PASSIVATE_IDLE, PASSIVATE_IDLE, settings.passivateIdleAfter());
    }
  }

  /**
   * Removes processors beyond {@code max-active-entities}, except those with unanswered commands. A
   * processor that was reused since its last check moves to the end instead (the second-chance
   * algorithm). An exact order of use would cost several writes to memory for each command.
   *
   * @param commands the number of commands since the last call
   */
  private void passivateExcessEntities(int commands) {
    var busy = 0;
    while (processors.size() > settings.maxActiveEntities() && busy < MAX_BUSY_SKIPPED * commands) {
      var eldest = processors.remove(processors.keySet().iterator().next());
      if (!eldest.isIdle()) {
        processors.put(eldest.id(), eldest);
        busy++;
      } else if (eldest.takeSecondChance()) {
        processors.put(eldest.id(), eldest);
      }
    }
  }

  /**
   * Returns a callback that sends the group's reply to this actor, as an {@link Answered} message.
   */
  private BiConsumer<@Nullable GroupResult, @Nullable Throwable> replyCallback(
      List<Request> requests) {
    var self = getContext().getSelf();
    return (result, failure) -> self.tell(new Answered(requests, result, failure));
  }

  private void propose(
      Command<GroupResult> command,
      BiConsumer<@Nullable GroupResult, @Nullable Throwable> callback) {
    leaderRouter.askWithCallback(
        Retry.AT_MOST_ONCE, replyTo -> new Propose<>(command, replyTo), callback);
  }

  private <R extends GroupResult> void read(
      Query<R> query, BiConsumer<@Nullable GroupResult, @Nullable Throwable> callback) {
    leaderRouter.<R>askWithCallback(
        Retry.IDEMPOTENT,
        replyTo -> new Read<>(query, ReadConsistency.linearizable(), replyTo),
        callback::accept);
  }

  private Behavior<Message> onAnswered(Answered message) {
    var requests = message.requests();
    // In a loop of their own, the cache misses on the processors overlap.
    for (var i = 0; i < requests.size(); i++) {
      var result =
          message.result() instanceof BatchResults batch
              ? batch.results().get(i)
              : message.result();
      var request = requests.get(i);
      request.processor().recordResult(request.number(), result, message.failure());
    }
    for (var request : requests) {
      proceed(request.processor());
    }
    return Behaviors.same();
  }

  private void proceed(EntityProcessor<?, ?, ?> processor) {
    processor.proceed();
    if (processor.isStoppedAndIdle()) {
      processors.remove(processor.id(), processor);
    }
    if (!busyEntities.isEmpty() // Saves a cache miss on the id.
        && busyEntities.contains(processor.id())
        && processor.hasFinishedCommandsBeforeStop()) {
      busyEntities.remove(processor.id());
      lastLeadershipLoss.ifPresent(
          loss -> loss.region().tell(new EntityRegion.Released(loss.group(), processor.id())));
    }
  }

  private Behavior<Message> onLeadershipGained(LeadershipGained message) {
    leaderRouter.markLeader(message.self());
    return Behaviors.same();
  }

  private Behavior<Message> onLeadershipLost(LeadershipLost message) {
    lastLeadershipLoss = Optional.of(message);
    busyEntities.clear();
    for (var processor : processors.values()) {
      processor.stopDeciding(delivery -> returnToSender(delivery, message.region()));
      if (!processor.hasFinishedCommandsBeforeStop()) {
        busyEntities.add(processor.id());
      }
    }
    processors.values().removeIf(EntityProcessor::isStoppedAndIdle);
    message
        .region()
        .tell(new EntityRegion.CommandsReturned(message.group(), Set.copyOf(busyEntities)));
    return Behaviors.same();
  }

  /**
   * Returns a command to the node that has sent it. That node resends the command itself, so that
   * the commands from that node stay in order.
   */
  private static void returnToSender(
      CommandDelivery delivery, ActorRef<EntityRegion.Message> region) {
    if (delivery.arrivalNumber() == 0) { // Only commands from other nodes have no arrival number.
      delivery.fail(new NotLeader(Optional.empty()));
    } else {
      region.tell(new EntityRegion.Route(delivery));
    }
  }

  /**
   * Before a restart, tells the region that no entity is busy any more. The restarted actor forgets
   * the decided commands, so the region would otherwise wait for them forever.
   */
  private Behavior<Message> releaseBusyEntities() {
    lastLeadershipLoss.ifPresent(
        loss -> loss.region().tell(new EntityRegion.CommandsReturned(loss.group(), Set.of())));
    return Behaviors.same();
  }
}
