package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.CustomerEvents.NEVER;
import static io.pekkoraft.testkit.CustomerEvents.TYPES;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewTable;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * One view (a read model that a projection fills) of the simulated application {@link
 * CustomerViewLoad}, written and deployed as a real application would. Each row lists the events
 * that were applied to it, so a reader can detect missing or duplicated events.
 */
final class CustomerView {
  /** How a view gets the events of both entity types. */
  enum Input {
    /** Each instance has one query for both types. */
    BOTH_TYPES,
    /** Each type has its own instances. */
    EACH_TYPE,
    /** Like {@link #BOTH_TYPES}, with a filter that drops the notes. */
    FILTERED,
    /** One instance reads a tag that all events have. */
    TAG,
    /** Each instance merges two queries, so its offsets go back and forth. */
    MERGED,
    /** The source splits some events into two envelopes with the same offset. */
    SPLIT;

    /** The store may reject an unsupported source, but must not lose or repeat its events. */
    boolean isSupported() {
      return this != MERGED && this != SPLIT;
    }
  }

  /**
   * A part of an event that the handler has applied.
   *
   * @param position counts the parts that all instances have applied; 0 in a view without a counter
   */
  record Mark(long number, String part, long offset, long position) implements CborSerializable {
    static String labelOf(long number, String part) {
      return number + " " + part;
    }

    String label() {
      return labelOf(number, part);
    }
  }

  /**
   * The row of an entity.
   *
   * @param release the last release that has written the row
   */
  record Summary(List<Mark> marks, int release) implements CborSerializable {}

  private record Envelope(String id, long number, Offset offset, String text) {}

  static final ViewTable<Summary> SUMMARIES = ViewTable.of("summaries", Summary.class);

  /** The second release adds this table, with one row for each mark, and for each note. */
  static final ViewTable<Mark> LINES =
      ViewTable.of("lines", Mark.class).withKey(String.class, Long.class, String.class);

  /** The second release adds this index, whose function throws on some rows of the first. */
  static final ViewIndex<Summary, Number> SIZE =
      ViewIndex.number(
          "size",
          row -> {
            if (breaksIndex(row)) {
              throw new IllegalStateException("The index fails on purpose.");
            }
            return row.marks().size();
          });

  private static final ViewTable<Long> COUNTER = ViewTable.of("counter", Long.class);

  final String name;
  final Input input;
  final boolean acceptsGap;
  final boolean hasCounter;

  /**
   * Whether the view has only ever had one instance, which then has applied all events in order.
   */
  boolean isOrdered;

  /** Whether the first release may have written the rows that readers get. */
  boolean hasFirstRelease;

  /** Whether the first release may have written the rows of the last rebuild. */
  boolean firstReleaseInRebuild;

  /** Until this time, the first fill or a rebuild may not have read any event of an entity. */
  Duration filledAt = NEVER;

  /** Until this time, readers may switch to rebuilt rows. */
  Duration rebuiltAt = Duration.ZERO;

  private final Hosts hosts;
  private final Predicate<Host> isUpgraded;
  private final List<ProjectionDaemon> daemons = new ArrayList<>();

  CustomerView(
      Hosts hosts, String name, Input input, boolean acceptsGap, Predicate<Host> isUpgraded) {
    this.hosts = hosts;
    this.name = name;
    this.input = input;
    this.acceptsGap = acceptsGap;
    this.isUpgraded = isUpgraded;
    this.hasCounter = hosts.random().nextBoolean();
    this.isOrdered = input != Input.EACH_TYPE && input != Input.MERGED;
    this.hasFirstRelease = !hosts.all().stream().allMatch(isUpgraded);
  }

  static boolean breaksIndex(Summary row) {
    return row.release() == 1 && row.marks().size() % 4 == 1;
  }

  // The application.

  private View<Void> declaration(int release) {
    var view = View.of(name).withTable(COUNTER).withVersion(release);
    return release == 1
        ? view.withTable(SUMMARIES)
        : view.withTable(SUMMARIES.withIndex(SIZE)).withTable(LINES);
  }

  /** A table that no instance has declared reads as empty, so any host can read all tables. */
  ViewReader<Void> readerOn(Host host) {
    return ViewReader.of(host.process().system(), declaration(2));
  }

  /** The names that {@code awaitCurrent} needs. */
  List<String> sources() {
    return input == Input.TAG ? List.of(CustomerEvents.TAG) : TYPES;
  }

  private void process(ViewTransaction<Void> rows, Envelope envelope, int release) {
    for (var part : CustomerEvents.split(envelope.text(), ",")) {
      if (part.endsWith("forget")) {
        rows.table(SUMMARIES).delete(envelope.id());
        if (release == 2) {
          rows.deleteAll(LINES.byKey().within(envelope.id()));
        }
      } else {
        add(rows, envelope, part, release);
      }
      if (part.startsWith("bad")) {
        throw new IllegalStateException("The handler fails on purpose.");
      }
    }
  }

  private void add(ViewTransaction<Void> rows, Envelope envelope, String part, int release) {
    var isNote = part.equals("note");
    var position = 0L;
    if (hasCounter && !isNote) {
      position = rows.table(COUNTER).get("parts").orElse(0L) + 1;
      rows.table(COUNTER).put("parts", position);
    }
    var mark = new Mark(envelope.number(), part, ((Sequence) envelope.offset()).value(), position);
    if (!isNote) {
      rows.table(SUMMARIES)
          .update(
              envelope.id(),
              new Summary(List.of(), release),
              row ->
                  new Summary(
                      Stream.concat(row.marks().stream(), Stream.of(mark)).toList(), release));
    }
    if (release == 2) {
      rows.table(LINES).put(ViewKey.of(envelope.id(), mark.number(), part), mark);
    }
  }

  private Source<Envelope, NotUsed> query(
      RaftReadJournal journal, List<String> types, int first, int last, Offset after) {
    Function<List<String>, Source<Envelope, NotUsed>> bySlices =
        some -> journal.<String>eventsBySlices(some, first, last, after).map(this::envelopeOf);
    return switch (input) {
      case BOTH_TYPES, EACH_TYPE -> bySlices.apply(types);
      case FILTERED -> bySlices.apply(types).filter(it -> !it.text().equals("note"));
      case TAG ->
          journal
              .eventsByTag(CustomerEvents.TAG, after)
              .map(it ->
                  new Envelope(
                      it.persistenceId(), it.sequenceNr(), it.offset(), (String) it.event()));
      case MERGED -> bySlices.apply(types.subList(0, 1)).merge(bySlices.apply(types.subList(1, 2)));
      case SPLIT ->
          bySlices
              .apply(types)
              .mapConcat(it ->
                  CustomerEvents.split(it.text(), ",").stream()
                      .map(part -> new Envelope(it.id(), it.number(), it.offset(), part))
                      .toList());
    };
  }

  private Envelope envelopeOf(EventEnvelope<String> it) {
    return new Envelope(it.persistenceId(), it.sequenceNr(), it.offset(), it.event());
  }

  private Projection<?> instance(Host host, List<String> types, int first, int last) {
    var journal =
        PersistenceQuery.get(host.process().system())
            .getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier());
    var source =
        new SourceProvider<Offset, Envelope>() {
          @Override
          public CompletionStage<Source<Envelope, NotUsed>> source(
              Supplier<CompletionStage<Optional<Offset>>> stored) {
            return stored
                .get()
                .thenApply(it -> query(journal, types, first, last, it.orElse(Offset.noOffset())));
          }

          @Override
          public Offset extractOffset(Envelope envelope) {
            return envelope.offset();
          }

          @Override
          public long extractCreationTime(Envelope envelope) {
            return 0;
          }
        };
    var release = isUpgraded.test(host) ? 2 : 1;
    return RaftProjection.exactlyOnce(
            ProjectionId.of(name, String.join("-", types) + "-" + first + "-" + last),
            acceptsGap ? RaftProjection.acceptingGap(source) : source,
            declaration(release),
            (rows, envelope) -> process(rows, envelope, release))
        .withRecoveryStrategy(HandlerRecoveryStrategy.skip())
        .withRestartBackoff(Duration.ofMillis(50), Duration.ofSeconds(1), 0.2);
  }

  // Deployments.

  /** Starts new instances and stops the old ones, each at a random time within a duration. */
  void deploy(int wanted, Duration duration, Supplier<Host> anyHost) {
    var slices = new GroupLayout(input == Input.TAG ? 1 : wanted);
    hosts.record(this + " gets " + slices.numbers().size() + " ranges of slices");
    isOrdered &= slices.numbers().size() == 1;
    daemons.forEach(old -> hosts.later(hosts.upTo(duration), old::stop));
    daemons.clear();
    for (var types :
        input == Input.EACH_TYPE ? TYPES.stream().map(List::of).toList() : List.of(TYPES)) {
      for (var number : slices.numbers()) {
        Function<Host, Projection<?>> instance =
            host -> instance(host, types, slices.firstSliceOf(number), slices.lastSliceOf(number));
        hosts.later(
            hosts.upTo(duration),
            () -> daemons.add(new ProjectionDaemon(hosts, anyHost.get(), instance)));
      }
    }
    hosts.runFor(duration);
  }

  /** Restarts each instance on the host that a function chooses for its present host, if any. */
  void move(Function<Host, Optional<Host>> destination) {
    daemons.forEach(it -> destination.apply(it.host()).ifPresent(it::moveTo));
  }

  @Override
  public String toString() {
    return "view " + name + " (" + input + (acceptsGap ? ", accepting gaps)" : ")");
  }
}
