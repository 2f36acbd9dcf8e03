package io.pekkoraft.internal.entity;

import io.pekkoraft.internal.common.pekko.FlatEffect;
import io.pekkoraft.internal.common.pekko.PersistenceTyped;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.EntityContext;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.Recovery;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An instance of the application's {@link RaftEntity} with its state, from a load until it is
 * discarded. It does no I/O. Its methods call the application's code; after an exception, the state
 * may be half changed and the instance must be discarded. Not thread-safe.
 */
final class EntityInstance<Command, Event, State> {
  /** The state is measured again after events of its own size, or at least this many bytes. */
  private static final int MIN_BYTES_BETWEEN_MEASUREMENTS = 1024;

  private final Context<Command> context;
  private final PayloadCodec codec;
  private final RaftEntity<Command, Event, State> entity;
  private final CommandHandler<Command, Event, State> commandHandler;
  private final EventHandler<State, Event> eventHandler;
  private final EventAdapter<Event, Object> eventAdapter;
  private final Retention retention;
  private final String writer = Long.toHexString(ThreadLocalRandom.current().nextLong());
  private State state;
  private long highestSequenceNr;
  private long replayedEvents;
  private long measuredBytes;
  private long eventBytesSinceMeasurement;

  /**
   * The effect of a command, whose events are applied to the state but not stored yet.
   *
   * @param snapshot present if a snapshot is due, with the rules for the deletions after it
   */
  record Decision(
      FlatEffect<?, ?> effect,
      List<EventRecord> events,
      Optional<Retention> snapshot,
      Runnable callbacks) {}

  @SuppressWarnings("unchecked") // The adapter reads what it, or its earlier version, has written.
  private EntityInstance(
      RaftEntity<Command, Event, State> entity, Context<Command> context, PayloadCodec codec) {
    this.context = context;
    this.codec = codec;
    this.entity = entity;
    this.state = entity.emptyState();
    this.commandHandler =
        Objects.requireNonNull(entity.commandHandler(), "commandHandler() must not return null.");
    this.eventHandler =
        Objects.requireNonNull(entity.eventHandler(), "eventHandler() must not return null.");
    this.eventAdapter = (EventAdapter<Event, Object>) entity.eventAdapter();
    this.retention = Retention.of(entity.retentionCriteria());
  }

  static <Command> EntityInstance<Command, ?, ?> create(
      Entity<Command> type, String persistenceId, EntityEnvironment environment) {
    var context = new Context<>(type.typeKey(), persistenceId, environment.system());
    return new EntityInstance<>(type.create().apply(context), context, environment.codec());
  }

  State state() {
    return state;
  }

  long sequenceNr() {
    return context.sequenceNr;
  }

  /**
   * The store's highest number for this state. It is below {@link #sequenceNr} if the snapshot is
   * above the last event, as when a persistent actor has saved it after a rejected event.
   */
  long highestSequenceNr() {
    return highestSequenceNr;
  }

  // Loading.

  SnapshotCriteria snapshotCriteria() {
    var recovery = entity.recovery();
    if (recovery == Recovery.disabled()) {
      throw new UnsupportedOperationException(
          "A RaftEntity may be loaded again at any time, so its recovery must not be disabled.");
    }
    var from = PersistenceTyped.snapshotsOf(recovery);
    return new SnapshotCriteria(
        from.minSequenceNr(), from.maxSequenceNr(), from.minTimestamp(), from.maxTimestamp());
  }

  void restore(SnapshotRecord snapshot) {
    context.sequenceNr = snapshot.sequenceNr();
    state = entity.snapshotAdapter().fromJournal(codec.decode(snapshot.payload()));
    measuredBytes = snapshot.payload().bytes().size();
  }

  void replay(EventPage page) {
    for (var stored : page.events()) {
      context.sequenceNr = stored.sequenceNr();
      var events =
          eventAdapter.fromJournal(codec.decode(stored.payload()), stored.adapterManifest());
      for (var event : CollectionConverters.asJava(events.events())) {
        state = eventHandler.apply(state, event);
      }
      eventBytesSinceMeasurement += stored.payload().bytes().size();
    }
    replayedEvents += page.events().size();
    if (!page.hasMore()) {
      highestSequenceNr = page.highestSequenceNr();
      context.sequenceNr = Math.max(context.sequenceNr, highestSequenceNr);
    }
  }

  long replayedEvents() {
    return replayedEvents;
  }

  /** Whether the replay was longer than the retention allows, which makes a snapshot due. */
  boolean lacksSnapshot() {
    return retention.every() > 0 && replayedEvents >= retention.every() && state != null;
  }

  // Commands.

  /** Runs the command handler, and applies and serializes its events. */
  Decision decide(Object command) {
    @SuppressWarnings("unchecked") // A command of another type fails like any unknown command.
    var effect = new FlatEffect<>(commandHandler.apply(state, (Command) command));
    var records = new ArrayList<EventRecord>(effect.events().size());
    var snapshot = Optional.<Retention>empty();
    for (var event : effect.events()) {
      highestSequenceNr = ++context.sequenceNr;
      // Pekko tests the events of a list before it applies them, and a single event afterwards.
      if (!effect.isSingleEvent() && snapshot.isEmpty()) {
        snapshot = snapshotFor(event);
      }
      // A handler may put a part of the event into a mutable state, and change it there.
      records.add(toRecord(event));
      state = eventHandler.apply(state, event);
      if (effect.isSingleEvent()) {
        snapshot = snapshotFor(event);
      }
    }
    if (effect.deletes()) {
      state = entity.emptyState();
    }
    return new Decision(
        effect,
        records,
        state == null ? Optional.empty() : snapshot,
        () -> effect.runCallbacks(state));
  }

  private Optional<Retention> snapshotFor(Event event) {
    if (retention.isSnapshotDue(sequenceNr())) {
      return Optional.of(retention);
    }
    return entity.shouldSnapshot(state, event, sequenceNr())
        ? Optional.of(Retention.DISABLED)
        : Optional.empty();
  }

  private EventRecord toRecord(Event event) {
    var payload = codec.encode(eventAdapter.toJournal(event));
    eventBytesSinceMeasurement += payload.bytes().size();
    var manifest =
        Objects.requireNonNull(
            eventAdapter.manifest(event), "The manifest of an event adapter must not be null.");
    var tags = entity.tagsFor(event);
    return new EventRecord(
        sequenceNr(),
        0,
        writer,
        payload,
        manifest,
        Optional.empty(),
        tags.isEmpty() ? Set.of() : new TreeSet<>(tags));
  }

  SnapshotRecord snapshot() {
    var stored = entity.snapshotAdapter().toJournal(state);
    var payload = codec.encode(stored);
    var difference = codec.difference(stored, payload);
    if (difference.isPresent()) {
      throw new IllegalStateException(
          "The snapshot would read back as a different state: "
              + difference.get()
              + ". Use types that the serializer preserves, or a snapshot adapter.");
    }
    return new SnapshotRecord(sequenceNr(), 0, payload);
  }

  /**
   * Estimates the serialized size of the state: its last measured size plus that of the later
   * events. A state without a serializer is assumed to hold all its events.
   */
  long estimateStateBytes() {
    if (eventBytesSinceMeasurement > Math.max(MIN_BYTES_BETWEEN_MEASUREMENTS, measuredBytes)) {
      var size = state == null ? OptionalInt.of(0) : codec.sizeOf(state);
      measuredBytes =
          size.isPresent() ? size.getAsInt() : measuredBytes + eventBytesSinceMeasurement;
      eventBytesSinceMeasurement = 0;
    }
    return measuredBytes + eventBytesSinceMeasurement;
  }

  private static final class Context<Command> implements EntityContext<Command> {
    private final EntityTypeKey<Command> typeKey;
    private final String persistenceId;
    private final ActorSystem<?> system;
    private long sequenceNr;

    private Context(EntityTypeKey<Command> typeKey, String persistenceId, ActorSystem<?> system) {
      this.typeKey = typeKey;
      this.persistenceId = persistenceId;
      this.system = system;
    }

    @Override
    public EntityTypeKey<Command> getEntityTypeKey() {
      return typeKey;
    }

    @Override
    public String getEntityId() {
      return persistenceId.substring(typeKey.name().length() + 1);
    }

    @Override
    public ActorSystem<?> getSystem() {
      return system;
    }

    @Override
    public Logger getLog() {
      return LoggerFactory.getLogger("io.pekkoraft.entity." + typeKey.name());
    }

    @Override
    public long lastSequenceNumber() {
      return sequenceNr;
    }
  }
}
