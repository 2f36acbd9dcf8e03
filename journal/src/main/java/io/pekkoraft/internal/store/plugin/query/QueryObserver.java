package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Element;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;

/**
 * A stream attribute through which a projection observes and controls the event store queries
 * inside its source.
 *
 * <p>The application gives the projection its source as an opaque stream, so the projection cannot
 * see which feeds (such as the events of one tag or entity type) the source reads. The projection
 * therefore adds this attribute to the stream. Pekko passes the attribute on to every query inside
 * the stream, and most queries call the methods of this interface. A query for the events of a
 * single persistence id calls only {@link #skipsUnreadable}.
 *
 * <p>A query reads <em>entries</em> from the store. An entry is an event or a change of a durable
 * state in serialized form, or just a persistence id. The query converts the entries into the
 * <em>elements</em> that it emits. An <em>offset</em> is the position of a write in the order of
 * all writes to the event store.
 */
public interface QueryObserver extends Attributes.Attribute {
  /**
   * Called while the stream is being materialized. If several queries are materialized together,
   * for example in a merge, all these calls come before the first call of {@link #starts} or {@link
   * #sharesOf}.
   */
  void opens(FeedQuery query);

  /** Called when a query starts to run, before it emits its first element. */
  void starts();

  /**
   * Returns the slices that the projection instance owns within a query by slices, such as {@code
   * eventsBySlices}, and the offsets up to which these slices have been processed. Each slice of an
   * entity type is normally owned by at most one instance of a projection. The query waits for the
   * result, and omits the entries of other slices and the entries that have been processed.
   */
  CompletionStage<List<Share>> sharesOf(List<Feed> feeds);

  /**
   * Returns, for each feed, an offset that decides which deleted entities the projection never
   * sees. This is normally the offset of the store's latest write at the time when the projection
   * first started to read the feed. The value 0 hides no entity. The query emits nothing until the
   * result is available.
   *
   * <p>If a whole entity was removed (for example with the command {@code delete-entity} or {@code
   * erase}) at or before that offset, the query omits the entity's events from before the removal,
   * and does not call {@link #reachesGap} for the events that the removal has deleted. The store
   * may physically remove deleted events in several steps, so a new projection could otherwise
   * receive the entity's last events without its first ones.
   */
  CompletionStage<Map<Feed, Long>> removedTo(List<Feed> feeds);

  /**
   * Called when the query detects a gap. A gap normally means that events were deleted and
   * physically removed before the query could read them. The query continues when the returned
   * stage completes. This method must not block.
   *
   * @param start the offset after which the query started
   */
  CompletionStage<?> reachesGap(long start);

  /** Called before a query emits an element downstream. */
  void delivers(FeedQuery query, Element<?> element);

  /**
   * Decides whether a query skips an entry that cannot be deserialized, and returns true if so. The
   * query calls this method after it has emitted all earlier entries.
   *
   * @param failure the exception with which the query fails if the entry is not skipped
   * @param isListed true if the setting {@code skip-unreadable} lists the entry
   */
  boolean skipsUnreadable(Entry entry, Throwable failure, boolean isListed);

  /**
   * Called when a live query that is ordered by offset starts. Returns the query to run in its
   * place, which may be the same query or, for example, a variant that stops at the current end of
   * the feed.
   */
  FeedQuery follows(FeedQuery live);

  /**
   * Called with each chunk of entries that a live query ordered by offset has read, before any
   * entries are filtered out. An empty chunk signals that the query has ended, for example because
   * {@link #follows} has replaced it with a finite query.
   */
  void hasRead(List<Entry> chunk);

  /**
   * A stream stage that passes on the elements of a query unchanged. If the stream has a {@link
   * QueryObserver}, the stage notifies it of the query's materialization, its start and each
   * element.
   */
  final class Notifier<T> extends GraphStage<FlowShape<Element<T>, Element<T>>> {
    private final FeedQuery query;
    private final FlowShape<Element<T>, Element<T>> shape =
        FlowShape.of(Inlet.create("query.in"), Outlet.create("query.out"));

    Notifier(FeedQuery query) {
      this.query = query;
    }

    @Override
    public FlowShape<Element<T>, Element<T>> shape() {
      return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
      var observer = attributes.getAttribute(QueryObserver.class);
      observer.ifPresent(it -> it.opens(query));
      return new GraphStageLogic(shape) {
        @Override
        public void preStart() {
          observer.ifPresent(QueryObserver::starts);
        }

        {
          setHandlers(
              shape.in(),
              shape.out(),
              new AbstractInOutHandler() {
                @Override
                public void onPush() {
                  var element = grab(shape.in());
                  observer.ifPresent(it -> it.delivers(query, element));
                  push(shape.out(), element);
                }

                @Override
                public void onPull() {
                  pull(shape.in());
                }
              });
        }
      };
    }
  }
}
