package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.testkit.Shelving.Kind;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/**
 * A workload in which two instances of a view query and change overlapping ranges of rows while all
 * hosts read the view. Some of the changes are too large for a single Raft command. The events are
 * {@link Shelving}s, and {@link ShelfOracle} checks the view after each committed batch.
 */
public final class ShelfLoad {
  static final int INSTANCES = 2;

  private static final GroupLayout SLICE_RANGES = new GroupLayout(INSTANCES);
  private static final String TYPE = "Shelving";
  private static final List<Kind> SMALL_CHANGES =
      List.of(
          Kind.ADD,
          Kind.ADD,
          Kind.ADD,
          Kind.COMPARE,
          Kind.COMPARE,
          Kind.RAISE,
          Kind.RAISE,
          Kind.TOUCH,
          Kind.TOUCH,
          Kind.TOUCH,
          Kind.MOVE_HIGHEST,
          Kind.CLEAR);

  private final Hosts hosts;
  private final PayloadCodec codec;
  private final ShelfOracle oracle;
  private int lastNumber;

  private ShelfLoad(Hosts hosts) {
    hosts.settle();
    this.hosts = hosts;
    this.codec = new PayloadCodec(hosts.host(1).process().system());
    this.oracle = new ShelfOracle(hosts, codec);
    IntStream.range(0, INSTANCES)
        .forEach(it -> new ProjectionDaemon(hosts, hosts.host(1 + it), host -> instance(it, host)));
  }

  private static Hosts run(long seed, int groups, Consumer<ShelfLoad> scenario) {
    return Hosts.run(
        seed,
        3,
        groups,
        hosts -> {
          var load = new ShelfLoad(hosts);
          scenario.accept(load);
          load.finish();
        });
  }

  /** Both instances get events at the same moments. */
  public static void overlappingRanges(long seed) {
    run(seed, 1, load -> IntStream.range(0, 12).forEach(round -> load.burst()));
  }

  /** Readers and the other instance meet large changes, and their leader is cut off amid one. */
  public static void largeChanges(long seed) {
    run(
        seed,
        1,
        load -> {
          IntStream.range(0, 4).forEach(round -> load.paint());
          load.strikeAmidPaint(Fault.ISOLATION);
        });
  }

  /** Random faults hit the view's leader while a large change is staged or applied. */
  static Hosts chaos(long seed) {
    return run(
        seed,
        seed % 2 == 0 ? 3 : 1,
        load -> {
          var hosts = load.hosts;
          var faults = hosts.faults().someOf(Fault.ALL);
          for (var round = 0; round < 5; round++) {
            load.strikeAmidPaint(hosts.anyOf(faults));
            if (hosts.faults().hasLostData()) {
              hosts.settle();
            }
            load.burst();
          }
        });
  }

  static int instanceOf(String persistenceId) {
    return SLICE_RANGES.numberOfId(persistenceId);
  }

  private Projection<?> instance(int number, Host host) {
    return RaftProjection.exactlyOnce(
            ProjectionId.of(Shelving.VIEW.name(), Integer.toString(number)),
            EventSourcedProvider.<Shelving>eventsBySlices(
                host.process().system(),
                RaftReadJournal.Identifier(),
                TYPE,
                SLICE_RANGES.firstSliceOf(number),
                SLICE_RANGES.lastSliceOf(number)),
            Shelving.VIEW,
            (rows, envelope) -> envelope.event().applyTo(rows))
        .withRestartBackoff(Duration.ofMillis(50), Duration.ofMillis(500), 0.2);
  }

  private void write(int instance, Kind kind) {
    var random = hosts.random();
    var id =
        Stream.generate(() -> TYPE + "|" + Long.toHexString(random.nextLong()))
            .filter(it -> instanceOf(it) == instance)
            .findFirst()
            .orElseThrow();
    var event = new Shelving(kind, ++lastNumber, random.nextInt(2), random.nextInt(4));
    oracle.sent(id, event);
    var record =
        new EventRecord(1, 0, "w", codec.encodeAsync(event).join(), "", Optional.empty(), Set.of());
    hosts.anyOf(hosts.all()).ask(new Append(id, Append.ANY, List.of(record)));
  }

  private void burst() {
    for (var i = 0; i < 4; i++) {
      hosts.later(
          hosts.upTo(Duration.ofMillis(60)),
          () -> IntStream.range(0, INSTANCES).forEach(it -> write(it, hosts.anyOf(SMALL_CHANGES))));
    }
    hosts.runFor(Duration.ofMillis(200));
  }

  private void paint() {
    write(0, Kind.PAINT);
    for (var i = 0; i < 12; i++) {
      hosts.later(hosts.upTo(Duration.ofMillis(150)), () -> readPanels(hosts.anyOf(hosts.all())));
    }
    burst();
  }

  private void strikeAmidPaint(Fault fault) {
    Runnable strike =
        () ->
            hosts
                .faults()
                .inject(
                    fault,
                    hosts.lastLeaderOf(Placement.groupName(oracle.viewGroup())),
                    hosts.upTo(Duration.ofSeconds(3)));
    if (hosts.random().nextInt(3) == 0) {
      hosts.later(hosts.upTo(Duration.ofMillis(60)), strike);
    } else {
      oracle.onHalfApplied(() -> hosts.later(Duration.ZERO, strike));
    }
    paint();
    hosts.runFor(Duration.ofSeconds(1));
    oracle.onHalfApplied(() -> {});
    hosts.faults().awaitEnd();
  }

  /** The page takes four replies. A read may fail during a fault, but must not be wrong. */
  private void readPanels(Host host) {
    host.request(() -> readerOn(host).page(Shelving.PANELS.byKey(), 100))
        .thenAccept(page -> {
          var paints = page.rows().stream().map(it -> it.value().split(" ", 2)[0]).toList();
          if (!paints.isEmpty()
              && Collections.frequency(paints, paints.get(0)) != Shelving.PANEL_COUNT) {
            hosts
                .world()
                .fail(new AssertionError(host + " has read a part of a large change: " + paints));
          }
        });
  }

  private static ViewReader<Void> readerOn(Host host) {
    return ViewReader.of(host.process().system(), Shelving.VIEW);
  }

  private void finish() {
    hosts.settle();
    hosts.runFor(Host.REQUEST_TIMEOUT); // No write is under way afterwards.
    hosts.await("the view has all events", oracle::hasCaughtUp);
    var expected =
        oracle.model.rows().stream().sorted(Comparator.comparing(ViewRow::value)).toList();
    for (var host : hosts.all()) {
      var page =
          host.request(() -> readerOn(host).page(Shelving.BOXES.by(Shelving.HEIGHT), 10_000));
      hosts.await(host + " has read the view", page::isDone);
      assertThat(page.join().rows()).as("the index on %s", host).isEqualTo(expected);
    }
  }
}
