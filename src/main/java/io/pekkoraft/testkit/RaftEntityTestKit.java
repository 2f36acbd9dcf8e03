package io.pekkoraft.testkit;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.digest.ReadBackComparison;
import io.pekkoraft.internal.common.settings.PeerSettings;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.entity.EntityProcessor;
import io.pekkoraft.internal.eventstore.EventGroup;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.eventstore.replica.ReplicaStateMachine;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.RaftEntity;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * Tests one {@link RaftEntity} without a cluster, with the methods of Pekko's {@code
 * EventSourcedBehaviorTestKit}. It runs the production code on the calling thread, and keeps the
 * events in memory. Not thread-safe.
 *
 * <pre>{@code
 * RaftEntityTestKit<Deposit, Deposited, Long> kit =
 *     RaftEntityTestKit.create(system, Entity.of(Account.KEY, context -> new Account()));
 * var result = kit.<Long>runCommand(replyTo -> new Deposit(100, replyTo));
 * assertEquals(new Deposited(100), result.event());
 * }</pre>
 *
 * <p>Each command is also checked. An {@link AssertionError} reports that:
 *
 * <ul>
 *   <li>the command, its reply, an event or the state does not survive serialization;
 *   <li>the state differs from that of an instance that is loaded from the stored events;
 *   <li>the command handler has replied with {@code tell} instead of an effect.
 * </ul>
 */
public final class RaftEntityTestKit<Command, Event, State> {
  private static final String ENTITY_ID = "test";

  private final ActorSystem<?> system;
  private final Entity<Command> type;
  private final String persistenceId;
  private final SerializationSettings settings;
  private final PayloadCodec codec;
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /** The events that the running command has persisted. */
  private final List<Event> persisted = new ArrayList<>();

  private InMemoryEventGroup store;
  private EntityProcessor processor;
  private RaftEntity<Command, Event, State> definition;
  private long commands;

  /** Whether the running command has reached the store, so that its handler has returned. */
  private boolean isDecided;

  /**
   * Selects the checks of serialization. Events always have to be readable, as in production.
   *
   * @param verifyCommands whether commands and replies are checked; they are serialized only
   *     between nodes
   * @param verifyState whether states are checked; they are serialized only for snapshots
   * @param verifyEquality whether a value that is read back must also be {@code equals}
   */
  public record SerializationSettings(
      boolean verifyCommands, boolean verifyEvents, boolean verifyState, boolean verifyEquality) {
    /** Sets whether commands and replies must survive serialization. */
    public SerializationSettings withVerifyCommands(boolean value) {
      return new SerializationSettings(value, verifyEvents, verifyState, verifyEquality);
    }

    /** Sets whether events must read back without a difference. */
    public SerializationSettings withVerifyEvents(boolean value) {
      return new SerializationSettings(verifyCommands, value, verifyState, verifyEquality);
    }

    /** Sets whether the state must survive serialization, and equal the replayed one. */
    public SerializationSettings withVerifyState(boolean value) {
      return new SerializationSettings(verifyCommands, verifyEvents, value, verifyEquality);
    }

    /** Sets whether the checked values must also be {@code equals} when read back. */
    public SerializationSettings withVerifyEquality(boolean value) {
      return new SerializationSettings(verifyCommands, verifyEvents, verifyState, value);
    }
  }

  /** The state after {@link #restart()}. */
  public record RestartResult<State>(State state) {}

  private RaftEntityTestKit(
      ActorSystem<?> system,
      Entity<Command> entity,
      String entityId,
      SerializationSettings settings) {
    this.system = system;
    this.type = Entity.of(entity.typeKey(), context -> observe(entity.create().apply(context)));
    this.persistenceId = PersistenceIds.of(entity.typeKey().name(), entityId);
    this.settings = settings;
    this.codec = new PayloadCodec(system);
    clear();
  }

  /** The default: all checks except that of equality. */
  public static SerializationSettings enabledSerializationSettings() {
    return new SerializationSettings(true, true, true, false);
  }

  /** No checks. Events must still be serializable. */
  public static SerializationSettings disabledSerializationSettings() {
    return new SerializationSettings(false, false, false, false);
  }

  /**
   * Creates a test kit for the entity with the id {@code test}.
   *
   * @param system provides the serializers; it needs no further configuration
   */
  public static <Command, Event, State> RaftEntityTestKit<Command, Event, State> create(
      ActorSystem<?> system, Entity<Command> entity) {
    return create(system, entity, ENTITY_ID, enabledSerializationSettings());
  }

  /** Creates a test kit for the entity with the given id. */
  public static <Command, Event, State> RaftEntityTestKit<Command, Event, State> create(
      ActorSystem<?> system,
      Entity<Command> entity,
      String entityId,
      SerializationSettings settings) {
    return new RaftEntityTestKit<>(system, entity, entityId, settings);
  }

  /**
   * Runs a command to its end, including callbacks and snapshots.
   *
   * @throws RaftException if the command fails, as {@code ask} would. The test kit stays usable
   */
  public CommandResult<Command, Event, State> runCommand(Command command) {
    verify(settings.verifyCommands(), command);
    getState();
    persisted.clear();
    isDecided = false;
    process(processor, Optional.of(command));
    var events = List.copyOf(persisted);
    var state = getState();
    if (state != null && settings.verifyState()) {
      var snapshot = definition.snapshotAdapter().toJournal(state);
      verify(true, snapshot);
      verifyReplay(snapshot);
    }
    return new CommandResult<>(command, events, state);
  }

  /** Like {@link #runCommand(Object)}, for a command with a {@code replyTo}. */
  public <Reply> CommandResultWithReply<Command, Event, State, Reply> runCommand(
      Function<ActorRef<Reply>, Command> command) {
    var replies = new ConcurrentLinkedQueue<Reply>();
    var isEarly = new AtomicBoolean();
    var result =
        runCommand(
            command.apply(
                StubActorRef.of(
                    system,
                    reply -> {
                      isEarly.compareAndSet(false, !isDecided);
                      replies.add(reply);
                    })));
    if (isEarly.get()) {
      throw new AssertionError(
          "The command handler has replied with tell, so the reply may be outdated or sent twice."
              + " Use Effect().reply, thenReply or thenRun.");
    }
    replies.forEach(reply -> verify(settings.verifyCommands(), reply));
    return new CommandResultWithReply<>(result, replies);
  }

  /** The current state. An entity that has stopped or failed is loaded again. */
  public State getState() {
    return stateOf(processor);
  }

  /** Loads a new instance from the stored snapshot and events. */
  public RestartResult<State> restart() {
    processor = newProcessor();
    return new RestartResult<>(getState());
  }

  /** Deletes all events and snapshots, and restarts the entity. */
  public void clear() {
    store =
        new InMemoryEventGroup(
            ReplicaStateMachine.maxBatchBytes(PeerSettings.create(system)),
            System::currentTimeMillis);
    restart();
  }

  /** Replaces the history of the entity by these events, and restarts it. */
  @SafeVarargs
  public final void initialize(Event... events) {
    clear();
    var adapter = definition.eventAdapter();
    for (var i = 0; i < events.length; i++) {
      var event =
          new EventRecord(
              i + 1,
              0,
              ENTITY_ID,
              codec.encode(adapter.toJournal(events[i])),
              adapter.manifest(events[i]),
              Optional.empty(),
              Set.of());
      store.execute(new Append(persistenceId, i, List.of(event)));
    }
    restart();
  }

  @SuppressWarnings("unchecked") // The caller of create names the types.
  private RaftEntity<Command, Event, State> observe(RaftEntity<Command, ?, ?> entity) {
    definition = (RaftEntity<Command, Event, State>) entity;
    return new ObservedEntity<>(
        definition,
        (event, stored) -> {
          verify(settings.verifyEvents(), stored);
          persisted.add(event);
        });
  }

  private EntityProcessor newProcessor() {
    var observedStore =
        new EventGroup() {
          @Override
          public <R> void submit(
              EventRequest<R> request, BiConsumer<@Nullable R, @Nullable Throwable> callback) {
            isDecided = true;
            store.submit(request, callback);
          }
        };
    return new EntityProcessor(
        type,
        persistenceId,
        new EntityEnvironment(system, observedStore, tasks::add, System::nanoTime));
  }

  @SuppressWarnings("unchecked") // The caller of create names the types.
  private State stateOf(EntityProcessor entity) {
    if (!entity.isLoaded()) {
      process(entity, Optional.empty());
    }
    return (State) entity.state();
  }

  private void process(EntityProcessor entity, Optional<Object> command) {
    var attempt = new SingleAttempt(++commands, command, new AtomicReference<>());
    entity.process(attempt);
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    if (attempt.failure().get() instanceof RuntimeException failure) {
      if (failure.getCause() instanceof AssertionError failedCheck) {
        throw failedCheck;
      }
      throw failure;
    }
  }

  private record SingleAttempt(
      long number, Optional<Object> start, AtomicReference<@Nullable Throwable> failure)
      implements EntityProcessor.Attempt {
    @Override
    public long lastArrived() {
      return number;
    }

    @Override
    public void finished(@Nullable Throwable reason) {
      failure.set(reason);
    }
  }

  private void verify(boolean isEnabled, Object value) {
    if (!isEnabled) {
      return;
    }
    if (value instanceof StatusReply<?> status && status.isSuccess()) {
      verify(true, status.getValue());
      return;
    }
    Payload payload;
    try {
      payload = codec.encode(value);
    } catch (CommandRefused e) {
      throw new AssertionError(e.getMessage(), e.getCause());
    }
    var difference = codec.difference(value, payload);
    if (difference.isPresent()
        || settings.verifyEquality() && !value.equals(codec.decode(payload))) {
      throw new AssertionError(
          value
              + " does not survive serialization: "
              + difference.orElse("it is not equal afterwards"));
    }
  }

  private void verifyReplay(Object snapshot) {
    var replayed = stateOf(newProcessor());
    var other = replayed == null ? null : definition.snapshotAdapter().toJournal(replayed);
    var serializer = SerializationExtension.get(system).findSerializerFor(snapshot);
    ReadBackComparison.difference(serializer, snapshot, other)
        .ifPresent(
            difference -> {
              throw new AssertionError(
                  "The stored events lead to a different state: "
                      + difference
                      + ". Change the state only in the event handler, without clocks or random"
                      + " numbers.");
            });
  }
}
