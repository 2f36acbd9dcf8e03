package io.pekkoraft.testkit;

import io.pekkoraft.testkit.EntityHistory.Known;
import io.pekkoraft.testkit.ModelEntity.Kind;
import io.pekkoraft.testkit.ModelQuery.Element;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;

/**
 * Runs the persistence queries of an {@link EntityLoad} on random hosts and checks their results.
 * Each reader must receive ascending offsets and no duplicates, and may miss only data that has
 * been deleted.
 */
final class Projections {
  private static final int MAX_REWIND = 30;
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);

  private final Hosts hosts;
  private final EntityLoad load;
  private final List<ModelQuery> queries;
  private final List<Projection> all = new ArrayList<>();

  /** Keeps its view across crashes. Unless it is live, it runs its query again and again. */
  private final class Projection {
    final ModelQuery query;
    final boolean isLive;
    final List<Element> view = new ArrayList<>();
    final Map<String, Long> lastNumbers = new HashMap<>();
    @Nullable Run run;
    boolean hasReachedEnd;

    Projection(ModelQuery query, boolean isLive) {
      this.query = query;
      this.isLive = isLive;
    }

    /** Continues from an older offset. */
    void rewind() {
      view.subList(Math.max(0, view.size() - hosts.random().nextInt(MAX_REWIND)), view.size())
          .clear();
      lastNumbers.clear();
      view.forEach(element -> lastNumbers.put(element.id(), element.number()));
    }

    void resume() {
      if (run != null) {
        run.cancel();
      }
      run = hosts.running().isEmpty() ? null : new Run(this, hosts.anyOf(hosts.running()));
    }

    boolean isIdle() {
      return run == null || !run.process.isAlive();
    }

    Element last() {
      return view.isEmpty() ? Element.START : view.get(view.size() - 1);
    }

    void add(ModelEntity entity, Element element) {
      long before = lastNumbers.getOrDefault(entity.id, 0L);
      require(element.number() > before, "has repeated", element);
      require(element.offset() > last().offset(), "has gone back in the order to", element);
      require(
          query.isOfStates()
              || element.write().previous() <= Math.max(before, entity.history.mayBeDeletedTo()),
          "has skipped the event before",
          element);
      load.order.read(element.write(), element.offset());
      view.add(element);
      lastNumbers.put(entity.id, element.number());
    }

    /** The entities of which the view lacks something that is not deleted. */
    Stream<ModelEntity> lacking(Map<ModelEntity, Known> written) {
      return load.entities().stream()
          .filter(it -> query.has(it) && reached(it) < written.get(it).highest());
    }

    private long reached(ModelEntity entity) {
      long last = lastNumbers.getOrDefault(entity.id, 0L);
      return query.isOfStates() ? last : Math.max(last, entity.history.mayBeDeletedTo());
    }

    void require(boolean holds, String problem, Object subject) {
      if (!holds) {
        hosts.fail("The reader of " + this + " " + problem + " " + subject + ".");
      }
    }

    @Override
    public String toString() {
      return query.name() + (isLive ? " (live)" : " (current)");
    }
  }

  /** One stream of a projection, on one process. */
  private final class Run {
    final Projection owner;
    final Node process;
    final Map<ModelEntity, Known> before = known();
    final Map<ModelEntity, Long> delivered = new HashMap<>();
    final SharedKillSwitch killSwitch = KillSwitches.shared("query");

    /** The consumer takes the next element when this completes. */
    CompletableFuture<Done> demand = CompletableFuture.completedFuture(Done.done());

    Run(Projection owner, Host host) {
      var after = owner.last();
      this.owner = owner;
      this.process = host.process();
      process.execute(() ->
          owner
              .query
              .opener()
              .open(process.system(), after, owner.isLive)
              .via(killSwitch.flow())
              .mapAsync(1, this::received)
              .runWith(Sink.ignore(), process.system())
              .whenCompleteAsync((done, failure) -> ended(failure), process::execute));
    }

    void cancel() {
      process.execute(killSwitch::shutdown);
      endStall();
    }

    void endStall() {
      process.execute(() -> demand.complete(Done.done()));
    }

    CompletionStage<Done> received(Element element) {
      if (owner.run == this) {
        load.entity(element.id())
            .ifPresentOrElse(
                entity -> deliver(entity, element),
                () -> owner.require(false, "has the unknown", element));
      }
      return demand;
    }

    void deliver(ModelEntity entity, Element element) {
      var known = before.get(entity);
      var isFirst = delivered.put(entity, element.number()) == null;
      owner.require(owner.query.has(entity), "has the foreign", element);
      entity.history.stored(element.number(), element.write());
      if (!owner.isLive && owner.query.isOfStates()) {
        owner.require(isFirst, "has a second state in", element);
        owner.require(
            element.number() >= Math.max(known.highest(), known.erasedTo()),
            "has the replaced",
            element);
        if (element.offset() == owner.last().offset()) {
          return; // It has changed during the query, and the next query has it with its own offset.
        }
      } else if (!owner.isLive) {
        owner.require(element.number() > known.deletedTo(), "has the deleted", element);
      }
      owner.add(entity, element);
    }

    void ended(@Nullable Throwable failure) {
      if (owner.run != this) {
        return;
      }
      owner.run = null;
      if (failure != null) {
        load.failed("The reader of " + owner, failure, false);
        return;
      }
      owner.require(!owner.isLive, "has ended", "by itself");
      owner
          .lacking(before)
          .forEach(it ->
              owner.require(
                  delivered.getOrDefault(it, 0L) >= before.get(it).highest(),
                  "has ended without a write of",
                  it));
      owner.hasReachedEnd = true;
    }
  }

  Projections(Hosts hosts, EntityLoad load) {
    var withEvents = load.entities().stream().filter(it -> it.kind != Kind.STATE).toList();
    this.hosts = hosts;
    this.load = load;
    this.queries =
        List.of(
            ModelQuery.eventsByTag(),
            ModelQuery.allEvents(EntityLoad.OTHER_NAMESPACE),
            ModelQuery.eventsBySlices(Kind.TYPED, 200, 700),
            ModelQuery.eventsOf(hosts.anyOf(withEvents)),
            ModelQuery.changesByTag());
    for (var query : queries) {
      all.add(new Projection(query, true));
      all.add(new Projection(query, false));
    }
  }

  private Map<ModelEntity, Known> known() {
    return load.entities().stream().collect(Collectors.toMap(it -> it, it -> it.history.known()));
  }

  /** Restarts the live readers that have crashed, and now and then a current one. */
  void keepReading() {
    all.stream().filter(it -> it.isLive && it.isIdle()).forEach(Projection::resume);
    var next = hosts.anyOf(all);
    if (next.isIdle()) {
      next.resume();
    }
    hosts.later(Duration.ofSeconds(1), this::keepReading);
  }

  /**
   * Lets the idle current readers and one other reader resume from older offsets.
   *
   * @param mayStall whether some current readers stop after their first element, until {@link
   *     #endStalls}
   */
  void rewind(boolean mayStall) {
    var chosen = hosts.anyOf(all);
    for (var projection : all) {
      if (projection == chosen || !projection.isLive && projection.isIdle()) {
        projection.rewind();
        projection.resume();
        if (mayStall
            && !projection.isLive
            && projection.run != null
            && hosts.random().nextInt(3) > 0) {
          projection.run.demand = new CompletableFuture<>();
        }
      }
    }
  }

  void endStalls() {
    all.stream().filter(it -> it.run != null).forEach(it -> it.run.endStall());
  }

  /** Requires that the live readers get all that is known to be stored now. */
  void awaitCaughtUp() {
    var written = known();
    for (var projection : all) {
      if (projection.isLive) {
        hosts.await(
            "the reader of " + projection + " has all writes",
            CATCH_UP_TIMEOUT,
            () -> projection.lacking(written).findAny().isEmpty());
      }
    }
  }

  /** Requires that each query has exactly what is not deleted, from its beginning. */
  void requireExactRebuilds() {
    for (var query : queries) {
      var rebuilt = new Projection(query, false);
      hosts.repeat(
          "the rebuild of " + query.name() + " has ended",
          () -> {
            if (rebuilt.isIdle()) {
              rebuilt.resume();
            }
          },
          () -> rebuilt.hasReachedEnd);
    }
  }
}
