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
 * Learns which queries of this store a stream runs. A projection gets its source from the
 * application, as an opaque stream. It adds this attribute, which the stream passes on to the
 * queries inside it.
 */
public interface QueryObserver extends Attributes.Attribute {
  /**
   * Called while the stream is materialized. For queries that a source combines, all these calls
   * come before the first call of {@link #starts} or {@link #sharesOf}.
   */
  void opens(FeedQuery query);

  /** Called when a query starts to run, before its first element. */
  void starts();

  /**
   * The slices of a query by slices that are the reader's, and how far they are processed. The
   * query waits for the answer, and leaves all other entries out.
   */
  CompletionStage<List<Share>> sharesOf(List<Feed> feeds);

  /**
   * For each feed, the offset up to which the reader ignores removed entities. The query reads
   * nothing until it has the answer.
   */
  CompletionStage<Map<Feed, Long>> removedTo(List<Feed> feeds);

  /**
   * Called when events that a query has yet to read were swept. The query goes on when the stage
   * completes. It must not block.
   *
   * @param start the offset after which the query has begun
   */
  CompletionStage<?> reachesGap(long start);

  /** Called before each element is passed on. */
  void delivers(FeedQuery query, Element<?> element);

  /**
   * Whether the query skips an entry that can't be deserialized. It asks when all entries before it
   * are passed on.
   *
   * @param failure with which the query fails otherwise
   * @param isListed whether the setting {@code skip-unreadable} names the entry
   */
  boolean skipsUnreadable(Entry entry, Throwable failure, boolean isListed);

  /** Called when a live query in the one order begins. The result is run in its place. */
  FeedQuery follows(FeedQuery live);

  /** Gets what such a query has read, before anything is dropped; no entries at its end. */
  void hasRead(List<Entry> chunk);

  /** Passes the elements of a query on, and tells the observer, if there is one. */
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
