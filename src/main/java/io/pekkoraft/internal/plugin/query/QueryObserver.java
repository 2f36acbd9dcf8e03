package io.pekkoraft.internal.plugin.query;

import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.plugin.query.Feeds.Element;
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
  /** Called before the query's first element. */
  void reads(Feed feed);

  /**
   * Called before an element whose offset must not be stored: a query from that offset would
   * deliver the element again. That concerns some parts of an event that an adapter splits.
   */
  void isNoPlaceToResume(Object offset);

  /** Called before each element, with about the size of its entry on the heap. */
  void delivers(int bytes);

  /** Passes the elements of a query on, and tells the observer, if there is one. */
  final class Notifier<T> extends GraphStage<FlowShape<Element<T>, Element<T>>> {
    private final Feed feed;
    private final FlowShape<Element<T>, Element<T>> shape =
        FlowShape.of(Inlet.create("query.in"), Outlet.create("query.out"));

    Notifier(Feed feed) {
      this.feed = feed;
    }

    @Override
    public FlowShape<Element<T>, Element<T>> shape() {
      return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
      var observer = attributes.getAttribute(QueryObserver.class);
      observer.ifPresent(it -> it.reads(feed));
      return new GraphStageLogic(shape) {
        {
          setHandlers(
              shape.in(),
              shape.out(),
              new AbstractInOutHandler() {
                @Override
                public void onPush() {
                  var element = grab(shape.in());
                  observer.ifPresent(it -> it.delivers(element.entry().bytes()));
                  if (!element.isPlaceToResume()) {
                    observer.ifPresent(it -> it.isNoPlaceToResume(element.offset()));
                  }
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
