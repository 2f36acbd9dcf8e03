package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.entity.EntityProcessor;
import io.pekkoraft.internal.entity.region.CommandDelivery.DeliveryState;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The entities of a group that are in memory, with their waiting commands. An entity is busy while
 * it has commands, which it gets one at a time. Then it is idle until it is passivated, the least
 * recently used first. Not thread-safe.
 */
final class ActiveEntities {

  private final Function<String, EntityProcessor> processors;
  private final EntityLimits limits;
  private final LongSupplier nanoTime;
  private final Executor owner;

  private final Map<String, Active> busy = new LinkedHashMap<>();
  private final Map<String, Active> idle = new LinkedHashMap<>();

  // A busy entity has a running attempt, or is in one of these queues.
  private final Deque<Active> waitingToLoad = new ArrayDeque<>();
  private final Deque<Active> waitingToRetry = new ArrayDeque<>();

  private int loads;
  private long heapBytes;

  private static final class Active {
    private final String id;
    private final EntityProcessor processor;
    private Deque<CommandDelivery> waiting = new ArrayDeque<>(1);
    private @Nullable Running running;
    private long arrived;
    private long heapBytes;
    private long idleSinceNanos;

    private Active(String id, EntityProcessor processor) {
      this.id = id;
      this.processor = processor;
    }
  }

  /**
   * @param processors creates the processor for a persistence id
   * @param owner runs a task later, on the thread that uses this object
   */
  ActiveEntities(
      Function<String, EntityProcessor> processors,
      EntityLimits limits,
      LongSupplier nanoTime,
      Executor owner) {
    this.processors = processors;
    this.limits = limits;
    this.nanoTime = nanoTime;
    this.owner = owner;
  }

  // Commands.

  void deliver(CommandDelivery delivery) {
    var id = delivery.persistenceId();
    var entity = busy.get(id);
    var wasBusy = entity != null;
    var refusal = limits.admit(id, wasBusy ? entity.waiting.size() : 0);
    if (refusal.isPresent()) {
      delivery.fail(refusal.get());
      return;
    }
    if (!wasBusy) {
      entity =
          Objects.requireNonNullElseGet(
              idle.remove(id), () -> new Active(id, processors.apply(id)));
      busy.put(id, entity);
    }
    delivery.waitsFor(DeliveryState.WAITS_FOR_EARLIER);
    entity.waiting.addLast(delivery);
    entity.arrived++;
    if (!wasBusy) {
      proceed(entity);
    }
  }

  /** Starts the next command of a busy entity that has no running attempt. */
  private void proceed(Active entity) {
    while (!entity.waiting.isEmpty() && entity.waiting.getFirst().isExpired()) {
      var expired = entity.waiting.removeFirst();
      limits.release();
      expired.cancel().ifPresent(expired::fail);
    }
    if (entity.waiting.isEmpty()) {
      becomeIdle(entity);
    } else if (!entity.processor.isLoaded() && loads >= limits.maxLoadsOfGroup()) {
      waitingToLoad.addLast(entity);
    } else {
      entity.running = new Running(entity, entity.waiting.removeFirst());
      loads += entity.running.isLoad ? 1 : 0;
      entity.processor.process(entity.running);
    }
  }

  private void onFinished(Running attempt, @Nullable Throwable failure) {
    var entity = attempt.entity;
    var delivery = attempt.delivery;
    entity.running = null;
    resize(entity, entity.processor.heapBytes());
    loads -= attempt.isLoad ? 1 : 0;
    while (loads < limits.maxLoadsOfGroup() && !waitingToLoad.isEmpty()) {
      proceed(waitingToLoad.removeFirst());
    }
    if (failure instanceof NotLeader || failure instanceof SequenceConflict) {
      delivery.waitsFor(DeliveryState.WAITS_FOR_LEADER);
      if (!attempt.isDeposed) {
        entity.waiting.addFirst(delivery);
        waitingToRetry.addLast(entity);
        return;
      }
      returnToSender(delivery);
    } else if (failure != null) {
      delivery.fail(failure);
    } else {
      delivery.handled();
    }
    limits.release();
    proceed(entity);
    if (attempt.isDeposed) {
      Optional.ofNullable(idle.get(entity.id)).ifPresent(this::passivate);
    }
  }

  boolean hasBusy() {
    return !busy.isEmpty();
  }

  boolean hasRetries() {
    return !waitingToRetry.isEmpty();
  }

  /** Starts the commands again that found no leader or an outdated state. */
  void retry() {
    while (hasRetries()) {
      proceed(waitingToRetry.removeFirst());
    }
  }

  // Passivation.

  private void becomeIdle(Active entity) {
    busy.remove(entity.id);
    if (entity.processor.isLoaded()) {
      entity.waiting = new ArrayDeque<>(1); // The array of a queue never shrinks.
      entity.idleSinceNanos = nanoTime.getAsLong();
      idle.put(entity.id, entity);
      passivateWhile(eldest -> exceedsMemory());
    }
  }

  boolean hasIdle() {
    return !idle.isEmpty();
  }

  /** Also returns borrowed memory that other groups need. */
  void passivateIdle() {
    var usedBefore = nanoTime.getAsLong() - limits.passivateIdleAfter().toNanos();
    passivateWhile(eldest -> eldest.idleSinceNanos - usedBefore <= 0 || exceedsMemory());
  }

  /** The last entity stays, or one that exceeds the share would be loaded for each command. */
  private boolean exceedsMemory() {
    return limits.mustShrink(heapBytes) && idle.size() > 1;
  }

  private void passivateWhile(Predicate<Active> isDue) {
    while (hasIdle()) {
      var eldest = idle.values().iterator().next();
      if (!isDue.test(eldest)) {
        return;
      }
      passivate(eldest);
    }
  }

  private void passivate(Active entity) {
    idle.remove(entity.id);
    resize(entity, 0);
  }

  private void resize(Active entity, long bytes) {
    heapBytes += bytes - entity.heapBytes;
    limits.addUsedBytes(bytes - entity.heapBytes);
    entity.heapBytes = bytes;
  }

  // Leadership.

  void leadershipGained() {
    limits.leadershipGained(this);
  }

  /** Returns all waiting commands to their senders, and passivates the entities. */
  void leadershipLost() {
    limits.leadershipLost(this);
    waitingToLoad.clear();
    waitingToRetry.clear();
    for (var entity : List.copyOf(busy.values())) {
      while (!entity.waiting.isEmpty()) {
        limits.release();
        returnToSender(entity.waiting.removeFirst());
      }
      if (entity.running == null) {
        becomeIdle(entity);
      } else {
        entity.running.isDeposed = true;
      }
    }
    passivateWhile(eldest -> true);
  }

  /** The sender's {@link CommandChannel} repeats the command, because only it knows the order. */
  private static void returnToSender(CommandDelivery delivery) {
    delivery.fail(new NotLeader(Optional.empty()));
  }

  private final class Running implements EntityProcessor.Attempt {
    private final Active entity;
    private final CommandDelivery delivery;
    private final long number;
    private final long lastArrived;
    private final boolean isLoad;

    /** Whether the leadership was lost during this attempt. */
    private boolean isDeposed;

    private Running(Active entity, CommandDelivery delivery) {
      this.entity = entity;
      this.delivery = delivery;
      this.number = entity.arrived - entity.waiting.size();
      this.lastArrived = entity.arrived;
      this.isLoad = !entity.processor.isLoaded();
    }

    @Override
    public long number() {
      return number;
    }

    @Override
    public long lastArrived() {
      return lastArrived;
    }

    @Override
    public Optional<Object> start() {
      return delivery.start() ? Optional.of(delivery.command()) : Optional.empty();
    }

    @Override
    public void finished(@Nullable Throwable failure) {
      owner.execute(() -> onFinished(this, failure));
    }
  }
}
