package io.pekkoraft.testkit;

import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Feed.Kind;
import io.pekkoraft.internal.eventstore.FeedPage.Entry;
import io.pekkoraft.internal.eventstore.SequenceRange;
import io.pekkoraft.internal.eventstore.reader.FeedQuery;
import io.pekkoraft.internal.eventstore.reader.FeedReader;
import io.pekkoraft.testkit.ModelEntity.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the feeds of an {@link EntityLoad} through random hosts. All readers must agree on each
 * entry's offset, get ascending offsets, and miss nothing that is not deleted.
 */
final class Projections {
  private static final int MAX_REWIND = 30;
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);

  private final Hosts hosts;
  private final EntityLoad load;
  private final SplittableRandom random;
  private final List<Projection> all = new ArrayList<>();
  private final Map<Change, Long> offsets = new HashMap<>();

  /** The consumers that wait for the end of the regrouping. */
  private final List<Runnable> stalled = new ArrayList<>();

  private record Change(String id, boolean isOfState, long number) {}

  /** Keeps its view across crashes. Unless it is live, it makes one query after the other. */
  private final class Projection {
    final Feed feed;
    final boolean isLive;
    final List<Entry> view = new ArrayList<>();
    final Map<String, Long> lastNumbers = new HashMap<>();
    @Nullable Query query;
    int endedQueries;

    Projection(Feed feed, boolean isLive) {
      this.feed = feed;
      this.isLive = isLive;
    }

    /** Continues from an older offset. */
    void rewind() {
      view.subList(Math.max(0, view.size() - random.nextInt(MAX_REWIND)), view.size()).clear();
      lastNumbers.clear();
      view.forEach(entry -> lastNumbers.put(entry.persistenceId(), entry.number()));
    }

    void resume() {
      if (query != null) {
        query.opened.thenAccept(query::close);
      }
      query = hosts.running().isEmpty() ? null : new Query(this, hosts.anyOf(hosts.running()));
      if (query != null) {
        query.opened.thenAccept(query::follow);
      }
    }

    FeedQuery rest() {
      var offset = view.isEmpty() ? 0 : view.get(view.size() - 1).offset();
      var numbers = SequenceRange.ALL.after(lastNumbers.getOrDefault(feed.name(), 0L));
      return feed.kind() == Kind.EVENTS_BY_ID
          ? new FeedQuery(feed, numbers, 0, offset, isLive)
          : FeedQuery.resuming(feed, offset, isLive);
    }

    void add(ModelEntity entity, Entry entry) {
      var change = new Change(entity.id, feed.isOfStates(), entry.number());
      long before = lastNumbers.getOrDefault(entity.id, 0L);
      require(has(entity) && entity.hasWritten(feed, entry), "has a foreign entry", change);
      require(entry.number() > before, "has repeated", change);
      require(
          view.isEmpty() || entry.offset() > view.get(view.size() - 1).offset(),
          "has gone back in the order to",
          change);
      require(
          offsets.computeIfAbsent(change, first -> entry.offset()) == entry.offset(),
          "has another offset than an earlier reader for",
          change);
      require(
          feed.isOfStates() || entry.number() <= Math.max(before, entity.deletedTo()) + 1,
          "has skipped the event before",
          change);
      view.add(entry);
      lastNumbers.put(entity.id, entry.number());
    }

    boolean has(ModelEntity entity) {
      return feed.contains(Slices.sliceOf(entity.id))
          && switch (feed.kind()) {
            case EVENTS_BY_ID -> entity.id.equals(feed.name());
            case EVENTS_BY_TYPE, STATES_BY_TYPE -> entity.id.startsWith(feed.name());
            default -> Namespace.of(feed.name()).contains(entity.id);
          };
    }

    /** An entity of which the view lacks something that is neither deleted nor replaced since. */
    Optional<String> lacks(Map<ModelEntity, Progress> written) {
      return load.entities().stream()
          .filter(entity -> has(entity) && lacks(entity, written.get(entity)))
          .map(entity -> entity.id)
          .findFirst();
    }

    private boolean lacks(ModelEntity entity, Progress written) {
      long last = lastNumbers.getOrDefault(entity.id, 0L);
      return feed.isOfStates()
          ? last < written.revision() && entity.revision() == written.revision()
          : Math.max(last, entity.deletedTo()) < written.highest();
    }

    void require(boolean holds, String problem, Object subject) {
      if (!holds) {
        load.fail("A reader " + problem + " " + subject + ". It reads " + this + ".");
      }
    }

    @Override
    public String toString() {
      return feed + (isLive ? ", live" : ", current");
    }
  }

  private final class Query {
    final Projection owner;
    final Node process;
    final CompletableFuture<FeedReader> opened;
    final Map<ModelEntity, Progress> writtenBefore = acknowledged();
    final Set<String> deliveredIds = new HashSet<>();
    boolean stalls;

    Query(Projection owner, Host host) {
      var rest = owner.rest();
      this.owner = owner;
      this.process = host.process();
      this.opened = host.read(readers -> CompletableFuture.completedStage(readers.open(rest)));
    }

    void close(FeedReader reader) {
      process.execute(reader::close);
    }

    void follow(FeedReader reader) {
      reader
          .next()
          .whenComplete(
              (entries, failure) ->
                  hosts.later(Duration.ZERO, () -> received(reader, entries, failure)));
    }

    void received(FeedReader reader, List<Entry> entries, @Nullable Throwable failure) {
      if (owner.query != this) {
        return;
      }
      if (failure != null) {
        load.failed("The reader of " + owner, Causes.unwrapped(failure));
        owner.query = null;
      } else if (entries.isEmpty()) {
        owner.require(!owner.isLive, "has ended", "by itself");
        owner.lacks(writtenBefore).ifPresent(id -> owner.require(false, "has ended before", id));
        owner.endedQueries++;
        owner.query = null;
      } else {
        entries.forEach(it -> load.entity(it.persistenceId()).ifPresent(of -> deliver(of, it)));
        Runnable next = () -> process.execute(() -> follow(reader));
        if (stalls) {
          stalled.add(next);
        } else {
          hosts.later(Duration.ofMillis(random.nextInt(3)), next);
        }
      }
    }

    void deliver(ModelEntity entity, Entry entry) {
      var isFirst = deliveredIds.add(entity.id);
      owner.require(
          isFirst || owner.isLive || !owner.feed.isOfStates(), "has two states of", entity.id);
      owner.add(entity, entry);
    }
  }

  Projections(Hosts hosts, EntityLoad load) {
    this.hosts = hosts;
    this.load = load;
    this.random = hosts.random();
    var feeds =
        List.of(
            new Feed(Kind.EVENTS_BY_TAG, ModelEntity.TAG),
            new Feed(Kind.ALL_EVENTS, EntityLoad.OTHER_NAMESPACE.prefix()),
            new Feed(Kind.EVENTS_BY_TYPE, "Cart", 200, 700),
            new Feed(Kind.EVENTS_BY_ID, hosts.anyOf(load.entities()).id),
            new Feed(Kind.STATES_BY_TAG, ModelEntity.TAG));
    for (var feed : feeds) {
      all.add(new Projection(feed, true));
      all.add(new Projection(feed, false));
    }
  }

  private Map<ModelEntity, Progress> acknowledged() {
    return load.entities().stream().collect(Collectors.toMap(it -> it, ModelEntity::acknowledged));
  }

  /** Restarts the live readers that have crashed, and now and then a current one. */
  void keepReading() {
    all.stream().filter(it -> it.isLive && isIdle(it)).forEach(Projection::resume);
    var next = hosts.anyOf(all);
    if (isIdle(next)) {
      next.resume();
    }
    hosts.later(Duration.ofSeconds(1), this::keepReading);
  }

  private static boolean isIdle(Projection projection) {
    return projection.query == null || !projection.query.process.isAlive();
  }

  /**
   * Lets the idle current readers and one live reader resume from older offsets.
   *
   * @param mayStall whether some current readers stop after their first entries, until {@link
   *     #endStalls}
   */
  void rewind(boolean mayStall) {
    var chosen = hosts.anyOf(all);
    for (var projection : all) {
      if (projection == chosen || !projection.isLive && isIdle(projection)) {
        projection.rewind();
        projection.resume();
        if (mayStall && !projection.isLive && projection.query != null) {
          projection.query.stalls = random.nextInt(3) > 0;
        }
      }
    }
  }

  void endStalls() {
    all.stream().filter(it -> it.query != null).forEach(it -> it.query.stalls = false);
    stalled.forEach(Runnable::run);
    stalled.clear();
  }

  /** Requires that the live readers get all that is acknowledged now. */
  void awaitCaughtUp() {
    var written = acknowledged();
    for (var projection : all) {
      if (projection.isLive) {
        hosts.await(
            "the reader of " + projection + " has all writes",
            CATCH_UP_TIMEOUT,
            () -> projection.lacks(written).isEmpty());
      }
    }
  }

  /** Requires that a rebuild has exactly what is not deleted. The load must have stopped. */
  void requireExactRebuilds() {
    for (var feed : all.stream().map(it -> it.feed).distinct().toList()) {
      var rebuilt = new Projection(feed, false);
      rebuilt.resume();
      hosts.await("the rebuild of " + feed + " has ended", () -> rebuilt.endedQueries > 0);
      for (var entry : rebuilt.view) {
        var entity = load.entity(entry.persistenceId()).orElseThrow();
        rebuilt.require(
            feed.isOfStates()
                ? entry.number() == entity.revision()
                : entry.number() > entity.deletedTo(),
            "has deleted data of",
            entity.id);
      }
    }
    hosts.runFor(Duration.ZERO); // Reports a failure.
  }
}
