package io.pekkoraft.bench.application;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.bench.application.Account.Deposited;
import io.pekkoraft.bench.application.ViewStore.Mode;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.projection.eventsourced.EventEnvelope;

/** The part of {@link ViewsBenchmark} and {@link EverydayBenchmark} that runs on a node. */
final class Views {
  /** One in so many writes is timed, because each of those costs a read. */
  private static final int SAMPLING = 5;

  private final ActorSystem<?> system;
  private final ViewStore store;

  /** All events of the tag, against which the views are checked. */
  private final List<Event> events = new ArrayList<>();

  private final Queue<CompletionStage<Long>> delays = new ConcurrentLinkedQueue<>();
  private final AtomicLong followed = new AtomicLong();
  private ObservedProjection<EventEnvelope<Deposited>> following;

  private record Event(Offset offset, String key) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS)
  sealed interface Task {
    Result runOn(Views node) throws Exception;
  }

  /** Reads the events that are new, and counts all. */
  record ReadEvents() implements Task {
    @Override
    public Result runOn(Views node) {
      node.readEvents();
      return new Result(node.events.size(), 0, List.of());
    }
  }

  /** Gives a view at least so many of the events that were read, unless the time ends before. */
  record Build(String view, Mode mode, long events, long millis) implements Task {
    @Override
    public Result runOn(Views node) throws Exception {
      return node.build(
          view, mode, node.events.get((int) events - 1).offset(), Duration.ofMillis(millis));
    }
  }

  /** Fails unless a view is the fold of the tag's first events, and of at least that many. */
  record Verify(String view, long events) implements Task {
    @Override
    public Result runOn(Views node) throws SQLException {
      node.verify(view, events);
      return Result.NONE;
    }
  }

  /** Starts the projection of a view that has all events, and times the following writes. */
  record Follow(String view) implements Task {
    @Override
    public Result runOn(Views node) throws SQLException {
      node.follow(view);
      return Result.NONE;
    }
  }

  /** Stops that projection after so many events, and answers with the times. */
  record CatchUp(long events) implements Task {
    @Override
    public Result runOn(Views node) throws InterruptedException {
      return new Result(events, 0, List.of(node.catchUp(events)));
    }
  }

  /** Starts the projection of a view that has all events, without timing them. */
  record Start(String view) implements Task {
    @Override
    public Result runOn(Views node) throws SQLException {
      node.followed.set(0);
      node.following =
          new ObservedProjection<>(
              node.system,
              node.store.projection(view, Mode.EXACTLY_ONCE),
              envelope -> node.followed.incrementAndGet());
      return Result.NONE;
    }
  }

  /** Stops that projection after so many events, or after 10 s, and tells how many it has got. */
  record Stop(long events) implements Task {
    @Override
    public Result runOn(Views node) throws InterruptedException {
      node.following.stopAfter(envelope -> node.followed.get() >= events, Duration.ofSeconds(10));
      return new Result(node.followed.get(), 0, List.of());
    }
  }

  /** See {@link ViewStore#startBalances}. */
  record StartBalances() implements Task {
    @Override
    public Result runOn(Views node) throws SQLException {
      node.store.startBalances();
      return Result.NONE;
    }
  }

  /** Counts the instances of the projection of the balances that have started on the node. */
  record CountBalanceInstances() implements Task {
    @Override
    public Result runOn(Views node) {
      return new Result(RaftViewStore.BALANCE_INSTANCES.size(), 0, List.of());
    }
  }

  /** Fails unless the rows of the view of the balances add up to that sum within 30 s. */
  record VerifyBalances(long cents) implements Task {
    @Override
    public Result runOn(Views node) throws SQLException, InterruptedException {
      var sum = node.store.sumOfBalances();
      for (var seconds = 0; sum < cents && seconds < 30; seconds++) {
        TimeUnit.SECONDS.sleep(1);
        sum = node.store.sumOfBalances();
      }
      if (sum != cents) {
        throw new IllegalStateException(
            "The view has " + sum + " cents, but the accounts have " + cents + ".");
      }
      return Result.NONE;
    }
  }

  /** See {@link Lookups#fill}. */
  record FillRows(int rows) implements Task {
    @Override
    public Result runOn(Views node) throws InterruptedException {
      new Lookups(node.system, rows).fill();
      return Result.NONE;
    }
  }

  /** See {@link Lookups#measure}. */
  record LookUp(int rows, long millis) implements Task {
    @Override
    public Result runOn(Views node) {
      return new Result(0, 0, new Lookups(node.system, rows).measure(Duration.ofMillis(millis)));
    }
  }

  /** See {@link Lookups#measureLists}. */
  record LookUpLists(int rows, long millis) implements Task {
    @Override
    public Result runOn(Views node) {
      return new Result(
          0, 0, new Lookups(node.system, rows).measureLists(Duration.ofMillis(millis)));
    }
  }

  /** See {@link Churn#measure}. */
  record ReadAfterUpdates(String view, int updates) implements Task {
    @Override
    public Result runOn(Views node) throws InterruptedException {
      return new Result(0, 0, new Churn(node.system).measure(view, updates));
    }
  }

  /** See {@link OrderBooks#write}. */
  record WriteOrders(int events) implements Task {
    @Override
    public Result runOn(Views node) {
      new OrderBooks(node.system, node.store).write(events);
      return Result.NONE;
    }
  }

  /** See {@link OrderBooks#build}. */
  record BuildOrders(String view, Mode mode, int events) implements Task {
    @Override
    public Result runOn(Views node) throws Exception {
      return new OrderBooks(node.system, node.store).build(view, mode, events);
    }
  }

  record Result(long events, long nanos, List<Times> times) {
    static final Result NONE = new Result(0, 0, List.of());
  }

  record Times(long samples, double p50Millis, double p99Millis) {
    static Times of(Histogram nanos) {
      return new Times(
          nanos.getTotalCount(),
          nanos.getValueAtPercentile(50) / 1e6,
          nanos.getValueAtPercentile(99) / 1e6);
    }

    @Override
    public String toString() {
      return Report.format("p50 %.3f ms, p99 %.3f ms of %d samples", p50Millis, p99Millis, samples);
    }
  }

  Views(ActorSystem<?> system, Backend backend) {
    this.system = system;
    this.store = backend.isRaft() ? new RaftViewStore(system) : new JdbcViewStore(system);
  }

  private void readEvents() {
    PersistenceQuery.get(system)
        .getReadJournalFor(CurrentEventsByTagQuery.class, store.readJournal())
        .currentEventsByTag(Account.TAG, lastOffset())
        .runForeach(
            it -> events.add(new Event(it.offset(), ViewStore.keyOf((Deposited) it.event()))),
            system)
        .toCompletableFuture()
        .join();
  }

  private Offset lastOffset() {
    return events.isEmpty() ? Offset.noOffset() : events.get(events.size() - 1).offset();
  }

  private static boolean hasReached(EventEnvelope<Deposited> envelope, Offset end) {
    return ((Sequence) envelope.offset()).value() >= ((Sequence) end).value();
  }

  private Result build(String view, Mode mode, Offset end, Duration limit) throws Exception {
    var commit =
        new ObservedProjection<>(system, store.projection(view, mode), envelope -> {})
            .stopAfter(it -> hasReached(it, end), limit);
    var count = events.stream().map(Event::offset).toList().indexOf(commit.envelope().offset()) + 1;
    return new Result(count, commit.nanos(), List.of());
  }

  /** Each deposit has one cent, so the sum of the rows tells how many events the view has. */
  private void verify(String view, long atLeast) throws SQLException {
    var rows = store.readAll(view);
    var sum = rows.values().stream().mapToLong(Long::longValue).sum();
    if (sum < atLeast || !rows.equals(foldOfFirst(sum))) {
      throw new IllegalStateException(
          Report.format(
              "View %s is not the fold of its events. It has %d cents after %d events.",
              view, sum, atLeast));
    }
  }

  private Map<String, Long> foldOfFirst(long count) {
    var rows = new HashMap<String, Long>();
    events.stream().limit(count).forEach(event -> rows.merge(event.key(), 1L, Long::sum));
    return rows;
  }

  /** A row is read after its commit, because polling for it would be a load of its own. */
  private void follow(String view) throws SQLException {
    var expected = foldOfFirst(events.size());
    delays.clear();
    followed.set(0);
    following =
        new ObservedProjection<>(
            system,
            store.projection(view, Mode.EXACTLY_ONCE),
            envelope -> {
              var cents = expected.merge(ViewStore.keyOf(envelope.event()), 1L, Long::sum);
              if (followed.get() % SAMPLING == 0) {
                delays.add(nanosUntilRead(view, envelope.event(), cents));
              }
              followed.incrementAndGet();
            });
  }

  private CompletionStage<Long> nanosUntilRead(String view, Deposited deposit, long expected) {
    return store
        .read(view, ViewStore.keyOf(deposit))
        .thenApply(cents -> {
          if (cents < expected) {
            throw new IllegalStateException("A row lacks the committed event " + deposit);
          }
          return System.nanoTime() - Account.nanoTimeOf(deposit.memo());
        });
  }

  private Times catchUp(long count) throws InterruptedException {
    following.await(envelope -> followed.get() >= count, ObservedProjection.PATIENCE);
    readEvents(); // Also those whose write has timed out.
    following.stopAfter(it -> hasReached(it, lastOffset()), ObservedProjection.PATIENCE);
    var nanos = new Histogram(3);
    delays.forEach(delay -> nanos.recordValue(delay.toCompletableFuture().join()));
    return Times.of(nanos);
  }
}
