package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.Handler;

/**
 * A workload with two projections of the {@link Booking} events that it writes. One projection
 * aggregates the events into a view, with one instance for each range of slices, and the other
 * publishes them at least once. A {@link ViewOracle} checks both projections.
 */
final class ViewLoad {
  static final int INSTANCES = 3;
  static final ProjectionId PUBLISHER = ProjectionId.of("publisher", "all");

  private static final GroupLayout SLICE_RANGES = new GroupLayout(INSTANCES);
  private static final String TYPE = "Booking";
  private static final String TAG = "booked";
  private static final int ROWS = 12;
  private static final Duration MIN_BACKOFF = Duration.ofMillis(50);
  private static final Duration MAX_BACKOFF = Duration.ofMillis(500);

  final Hosts hosts;
  final ViewOracle oracle;
  final List<ProjectionDaemon> daemons = new ArrayList<>();

  private final PayloadCodec codec;
  private final SplittableRandom random;
  private final Set<Host> upgraded = new HashSet<>();
  private int lastNumber;
  private boolean hasFailingHandlers;
  private boolean isSkipping;
  private boolean isStopped;

  /** The hosts must have settled. */
  ViewLoad(Hosts hosts) {
    this.hosts = hosts;
    this.random = hosts.random();
    this.codec = new PayloadCodec(hosts.host(1).process().system());
    this.oracle = new ViewOracle(hosts, codec);
  }

  static IntStream instances() {
    return IntStream.range(0, INSTANCES);
  }

  static int instanceOf(String persistenceId) {
    return SLICE_RANGES.numberOfId(persistenceId);
  }

  // Projections.

  /** Starts an instance of the view, also if it runs already. */
  void start(int instance, Host host) {
    daemons.add(new ProjectionDaemon(hosts, host, it -> view(instance, it)));
  }

  /** Starts each instance of the view on a host of its own. A second call chooses other hosts. */
  void startAll() {
    var shift = daemons.size() / INSTANCES;
    instances().forEach(it -> start(it, hosts.host(1 + (it + shift) % hosts.all().size())));
  }

  void startPublisher() {
    daemons.add(new ProjectionDaemon(hosts, hosts.anyOf(hosts.all()), this::publisher));
  }

  private Projection<?> view(int instance, Host host) {
    return RaftProjection.exactlyOnce(
            ProjectionId.of(Booking.VIEW.name(), Integer.toString(instance)),
            EventSourcedProvider.<Booking>eventsBySlices(
                host.process().system(),
                RaftReadJournal.Identifier(),
                TYPE,
                SLICE_RANGES.firstSliceOf(instance),
                SLICE_RANGES.lastSliceOf(instance)),
            viewOn(host),
            (rows, envelope) -> {
              envelope.event().applyTo(rows);
              envelope.event().failIfEarly(hosts.world().now());
            })
        .withRecoveryStrategy(anyRecovery())
        .withRestartBackoff(MIN_BACKOFF, MAX_BACKOFF, 0.2);
  }

  private Projection<?> publisher(Host host) {
    return RaftProjection.atLeastOnce(
            PUBLISHER,
            EventSourcedProvider.<Booking>eventsByTag(
                host.process().system(), RaftReadJournal.Identifier(), TAG),
            () -> Handler.fromFunction(envelope -> publish(envelope.event(), envelope.offset())))
        .withRecoveryStrategy(anyRecovery())
        .withRestartBackoff(MIN_BACKOFF, MAX_BACKOFF, 0.2);
  }

  private CompletionStage<Done> publish(Booking event, Offset offset) {
    event.failIfEarly(hosts.world().now());
    oracle.published(((Sequence) offset).value());
    return CompletableFuture.completedFuture(Done.done());
  }

  private HandlerRecoveryStrategy anyRecovery() {
    if (isSkipping) {
      return HandlerRecoveryStrategy.skip();
    }
    return random.nextBoolean()
        ? HandlerRecoveryStrategy.fail()
        : HandlerRecoveryStrategy.retryAndFail(2, MIN_BACKOFF);
  }

  private View<Long> viewOn(Host host) {
    return upgraded.contains(host) ? Booking.UPGRADED_VIEW : Booking.VIEW;
  }

  /** Restarts the instances of a host with a further index. */
  void upgrade(Host host) {
    hosts.record(host + " declares the new index");
    upgraded.add(host);
    daemons.stream().filter(it -> it.host() == host).forEach(it -> it.moveTo(host));
  }

  void rebuild() {
    var clear = new Clear(Booking.VIEW.name(), oracle.buildNumber(), /* drops= */ false);
    hosts.record("the view is rebuilt");
    hosts.repeat(
        "the view is cleared",
        () -> leader().ask(clear),
        () -> oracle.buildNumber() > clear.buildNumber());
  }

  /** Of the view's group. */
  Host leader() {
    var group = new GroupLayout(hosts.groups()).numberOfId(ProjectionIds.idOf(Booking.VIEW.name()));
    return hosts.lastLeaderOf(Placement.groupName(group));
  }

  Host follower() {
    var leader = leader();
    return hosts.anyOf(hosts.all().stream().filter(it -> it != leader).toList());
  }

  // Events.

  /** From now on, the handlers fail with some events for up to 300 ms. */
  void letHandlersFail() {
    hasFailingHandlers = true;
  }

  /** Instances that start from now on skip the events with which their handlers fail. */
  void letHandlersSkip() {
    isSkipping = true;
  }

  /** Writes an event that no node can deserialize, and lets its instance skip it. */
  void writeAndSkipUnreadable(int instance) {
    var before = oracle.lastEventOf(instance);
    write(leader(), instance, payload -> new Payload(987_654, "", payload.bytes()), Booking.TOTAL);
    hosts.await("the event is stored", () -> oracle.lastEventOf(instance) > before);
    var offset = Long.toString(oracle.lastEventOf(instance));
    var key = Integer.toString(instance);
    leader().ask(new OrderSkip(Booking.VIEW.name(), oracle.buildNumber(), key, offset));
  }

  /** Tries to write an event for an instance. The oracle learns whether it is stored. */
  void write(Host host, int instance, String... keys) {
    write(host, instance, UnaryOperator.identity(), keys);
  }

  /**
   * Writes an event, and then waits on the same host until the view includes it.
   *
   * @return the duration of the wait
   */
  CompletionStage<Duration> writeAndWait(Host host, int instance) {
    return write(host, instance, UnaryOperator.identity(), Booking.TOTAL)
        .thenCompose(id -> {
          var start = hosts.time();
          return host.request(() ->
                  ViewReader.of(host.process().system(), viewOn(host))
                      .awaitEvent(id, 1, Duration.ofSeconds(5)))
              .thenApply(done -> hosts.time().minus(start));
        });
  }

  /** Writes an event that changes a row, waits for the view, and reads that row on one host. */
  CompletionStage<?> writeWaitAndRead(Host host, int instance, String key) {
    Supplier<ViewReader<Long>> reader = () -> ViewReader.of(host.process().system(), viewOn(host));
    return write(host, instance, UnaryOperator.identity(), key)
        .thenCompose(
            id -> host.request(() -> reader.get().awaitEvent(id, 1, Duration.ofSeconds(5))))
        .thenCompose(done -> host.request(() -> reader.get().get(key)));
  }

  /** The result is the persistence id, once the event is acknowledged. */
  private CompletionStage<String> write(
      Host host, int instance, UnaryOperator<Payload> damage, String... keys) {
    var id =
        Stream.generate(() -> TYPE + "|" + Long.toHexString(random.nextLong()))
            .filter(it -> instanceOf(it) == instance)
            .findFirst()
            .orElseThrow();
    var fails = hasFailingHandlers && random.nextInt(20) == 0;
    var booking =
        new Booking(
            List.of(keys),
            hosts.anyOf(List.of(-2, -1, 1, 2)),
            fails ? hosts.time().plus(hosts.upTo(Duration.ofMillis(300))).toNanos() : 0);
    var event =
        new EventRecord(
            1,
            0,
            "w",
            damage.apply(codec.encodeAsync(booking).join()),
            "",
            Optional.empty(),
            Set.of(TAG));
    oracle.sent(id, booking);
    return host.ask(new Append(id, Append.ANY, List.of(event))).thenApply(done -> id);
  }

  /** If each event changed the total, the check of that row would stand in for all others. */
  void writeAny() {
    var row = "row-" + random.nextInt(ROWS);
    var keys = random.nextBoolean() ? new String[] {row} : new String[] {row, Booking.TOTAL};
    write(hosts.anyOf(hosts.all()), random.nextInt(INSTANCES), keys);
  }

  /** Lets all instances create the same row at once, and change others soon after. */
  void burst() {
    var absent = "new-" + ++lastNumber;
    instances().forEach(it -> write(hosts.anyOf(hosts.all()), it, absent));
    for (var i = 0; i < ROWS; i++) {
      hosts.later(hosts.upTo(Duration.ofMillis(100)), this::writeAny);
    }
  }

  /**
   * Repeats a write until {@link #finish}.
   *
   * @param interval the mean time between two
   */
  void keepWriting(Duration interval, Runnable write) {
    if (!isStopped) {
      write.run();
      hosts.later(hosts.upTo(interval.multipliedBy(2)), () -> keepWriting(interval, write));
    }
  }

  // Checks.

  void awaitCaughtUp() {
    hosts.await("each instance of the view has all its events", oracle::hasCaughtUp);
  }

  void awaitNewIndex() {
    hosts.await("the new index is complete", () -> oracle.isComplete(Booking.CREDIT));
  }

  /** Ends the load and the faults, and reads the view and its indexes through each host. */
  void finish() {
    isStopped = true;
    hosts.settle();
    hosts.runFor(Host.REQUEST_TIMEOUT); // No write is under way afterwards.
    awaitCaughtUp();
    if (!upgraded.isEmpty()) {
      awaitNewIndex();
    }
    var expected = oracle.expectedRows();
    for (var host : hosts.all()) {
      var view = viewOn(host);
      assertThat(read(host, view.byKey())).as("the rows on %s", host).isEqualTo(expected);
      for (var index : view.indexes()) {
        assertThat(read(host, view.by(index)))
            .as("the index %s on %s", index, host)
            .isEqualTo(Booking.inOrderOf(index, expected));
      }
    }
  }

  private List<ViewRow<Long>> read(Host host, ViewQuery<Long, ?> query) {
    var system = host.process().system();
    var page = host.request(() -> ViewReader.of(system, viewOn(host)).page(query, 10_000));
    hosts.await(host + " has read the view", page::isDone);
    return page.join().rows();
  }
}
