package io.pekkoraft.internal.store.plugin.query;

import com.typesafe.config.ConfigUtil;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.SkipList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stream stage that handles the entries of a query which a serializer or an event adapter cannot
 * read. An entry is a stored event or a revision of a durable state. The stage either skips an
 * unreadable entry or fails the query.
 *
 * <p>An ordinary query skips the entry if the setting {@code skip-unreadable} lists it. If a
 * projection runs the query, the projection's {@link QueryObserver} decides instead, because the
 * projection must record the skip, and because an operator may have told it to skip the entry.
 */
final class UnreadableEntries<T>
    extends GraphStage<FlowShape<UnreadableEntries.Decoded<T>, List<T>>> {
  private static final Logger LOG = LoggerFactory.getLogger(FeedSources.class);

  private final SkipList skipList;
  private final FlowShape<Decoded<T>, List<T>> shape =
      FlowShape.of(Inlet.create("decoded.in"), Outlet.create("decoded.out"));

  /**
   * The outcome of deserializing one entry.
   *
   * @param values the deserialized values, or an empty list if {@code failure} is set. There can be
   *     several, because an event adapter may split an event
   */
  record Decoded<T>(Entry entry, List<T> values, @Nullable Throwable failure) {}

  UnreadableEntries(SkipList skipList) {
    this.skipList = skipList;
  }

  @Override
  public FlowShape<Decoded<T>, List<T>> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    var observer = attributes.getAttribute(QueryObserver.class);
    return new GraphStageLogic(shape) {
      {
        setHandlers(
            shape.in(),
            shape.out(),
            new AbstractInOutHandler() {
              @Override
              public void onPush() {
                var decoded = grab(shape.in());
                if (decoded.failure() != null) {
                  skipOrThrow(decoded.entry(), decoded.failure(), observer);
                }
                push(shape.out(), decoded.values());
              }

              @Override
              public void onPull() {
                pull(shape.in());
              }
            });
      }
    };
  }

  /**
   * Returns normally if the unreadable entry is to be skipped, and throws otherwise. A query may
   * read the entries of many persistence ids, so the exception identifies the entry.
   */
  private void skipOrThrow(Entry entry, Throwable cause, Optional<QueryObserver> observer) {
    var name = SkipList.nameOf(entry.persistenceId(), entry.number());
    var isListed = skipList.names().contains(name);
    var failure =
        new IllegalStateException(
            "Event or revision "
                + entry.number()
                + " of "
                + entry.persistenceId()
                + " can't be deserialized on this node: "
                + cause
                + ". Deploy a serializer or adapter that reads it. To skip it instead, "
                + (observer.isPresent() ? "use `pekko-raft ctl skip`, or " : "")
                + "add "
                + ConfigUtil.quoteString(name)
                + " to "
                + skipList.setting()
                + ", and restart the node. Do not advance the stored offset: the reader may not"
                + " have processed the entries before this one.",
            cause);
    if (!observer.map(it -> it.skipsUnreadable(entry, failure, isListed)).orElse(isListed)) {
      throw failure;
    } else if (isListed) {
      LOG.warn(
          "A query skips {}, which can't be deserialized and is in {}.", name, skipList.setting());
    }
  }
}
