package io.pekkoraft.sharding;

import io.pekkoraft.CborSerializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.persistence.typed.EventSeq;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/** An entity that uses all features which both base classes have, written once for both. */
final class Ledger extends RaftEntity<Ledger.Order, Integer, Ledger.Lines> {
  static final String TAG = "even";

  private final Options options;
  private final LongSupplier sequenceNr;

  /** The bits of {@code number}, from 0 to 15, select the features. */
  record Options(int number) {
    boolean isMutable() {
      return (number & 1) != 0;
    }

    boolean startsWithNull() {
      return (number & 2) != 0;
    }

    boolean hasRetention() {
      return (number & 4) != 0;
    }

    boolean deletesEvents() {
      return (number & 8) != 0;
    }
  }

  enum Kind {
    ONE,
    MANY,
    EMPTY_LIST,
    READ,
    UNHANDLED,
    STOP,
    PERSIST_AND_STOP,
    THROW,
    THROW_IN_EVENT,
    THROW_IN_CALLBACK,
    NO_HANDLER;

    boolean stopsActor() {
      return compareTo(STOP) >= 0;
    }
  }

  record Order(Kind kind, int value, ActorRef<String> replyTo) {}

  record Lines(List<String> all) {}

  record StoredEvent(int value) implements CborSerializable {}

  record StoredLines(List<String> all) implements CborSerializable {}

  Ledger(Options options, LongSupplier sequenceNr) {
    this.options = options;
    this.sequenceNr = sequenceNr;
  }

  @Override
  public Lines emptyState() {
    return options.startsWithNull() ? null : new Lines(new ArrayList<>());
  }

  @Override
  public CommandHandler<Order, Integer, Lines> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            order -> order.kind() != Kind.NO_HANDLER,
            (lines, order) -> {
              var before = order.kind() + " at " + sequenceNr.getAsLong() + " " + lines;
              return effectOf(order)
                  .thenRun(() -> order.replyTo().tell(before))
                  .thenReply(
                      order.replyTo(), after -> "then " + sequenceNr.getAsLong() + " " + after);
            })
        .build();
  }

  private EffectBuilder<Integer, Lines> effectOf(Order order) {
    var value = order.value();
    return switch (order.kind()) {
      case ONE -> Effect().persist(value);
      case MANY -> Effect().persist(List.of(value, value + 1, value + 2));
      case EMPTY_LIST -> Effect().persist(List.of());
      case READ -> Effect().none();
      case UNHANDLED -> Effect().unhandled();
      case STOP -> Effect().stop();
      case PERSIST_AND_STOP -> Effect().persist(value).thenStop();
      case THROW_IN_EVENT -> Effect().persist(List.of(value, -1));
      case THROW_IN_CALLBACK ->
          Effect()
              .persist(value)
              .thenRun(
                  () -> {
                    throw new IllegalStateException("The callback fails on purpose.");
                  });
      default -> throw new IllegalStateException("The command handler fails on purpose.");
    };
  }

  @Override
  public EventHandler<Lines, Integer> eventHandler() {
    var builder = newEventHandlerBuilder();
    builder.forNullState().onAnyEvent((none, value) -> add(new ArrayList<>(), value));
    builder
        .forNonNullState()
        .onAnyEvent(
            (lines, value) ->
                add(options.isMutable() ? lines.all() : new ArrayList<>(lines.all()), value));
    return builder.build();
  }

  /** The event 0 changes nothing, so that the adapter may add it. */
  private Lines add(List<String> lines, int value) {
    if (value != 0) {
      lines.add(value + "@" + sequenceNr.getAsLong());
    }
    if (value < 0) {
      throw new IllegalStateException("The event handler fails on purpose.");
    }
    return new Lines(lines);
  }

  @Override
  public Set<String> tagsFor(Integer value) {
    return value % 2 == 0 ? Set.of(TAG) : Set.of();
  }

  @Override
  public boolean shouldSnapshot(Lines lines, Integer value, long number) {
    return options.number() >= 8 && lines != null && lines.all().size() % 11 == 3;
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    if (!options.hasRetention()) {
      return RetentionCriteria.disabled();
    }
    var criteria = RetentionCriteria.snapshotEvery(7, 2);
    return options.deletesEvents() ? criteria.withDeleteEventsOnSnapshot() : criteria;
  }

  @Override
  public EventAdapter<Integer, StoredEvent> eventAdapter() {
    return new EventAdapter<>() {
      @Override
      public StoredEvent toJournal(Integer value) {
        return new StoredEvent(value / 2);
      }

      @Override
      public String manifest(Integer value) {
        return "" + value % 2;
      }

      @Override
      public EventSeq<Integer> fromJournal(StoredEvent stored, String manifest) {
        var value = 2 * stored.value() + Integer.parseInt(manifest);
        // With retention, added events would make Pekko's snapshots depend on the times of loading.
        return EventSeq.create(options.hasRetention() ? List.of(value) : List.of(0, value));
      }
    };
  }

  @Override
  public SnapshotAdapter<Lines> snapshotAdapter() {
    return new SnapshotAdapter<>() {
      @Override
      public Object toJournal(Lines lines) {
        return new StoredLines(List.copyOf(lines.all()));
      }

      @Override
      public Lines fromJournal(Object stored) {
        return new Lines(new ArrayList<>(((StoredLines) stored).all()));
      }
    };
  }

  /** The same entity as an actor of Pekko. */
  static final class Plain extends EventSourcedBehavior<Order, Integer, Lines> {
    private final Ledger ledger;

    Plain(String persistenceId, Options options, ActorContext<Order> context) {
      super(PersistenceId.ofUniqueId(persistenceId));
      this.ledger = new Ledger(options, () -> lastSequenceNumber(context));
    }

    @Override
    public Set<String> tagsFor(Integer value) {
      return ledger.tagsFor(value);
    }

    @Override
    public boolean shouldSnapshot(Lines lines, Integer value, long number) {
      return ledger.shouldSnapshot(lines, value, number);
    }

    @Override
    public Lines emptyState() {
      return ledger.emptyState();
    }

    @Override
    public CommandHandler<Order, Integer, Lines> commandHandler() {
      return ledger.commandHandler();
    }

    @Override
    public EventHandler<Lines, Integer> eventHandler() {
      return ledger.eventHandler();
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return ledger.retentionCriteria();
    }

    @Override
    public EventAdapter<Integer, ?> eventAdapter() {
      return ledger.eventAdapter();
    }

    @Override
    public SnapshotAdapter<Lines> snapshotAdapter() {
      return ledger.snapshotAdapter();
    }
  }
}
