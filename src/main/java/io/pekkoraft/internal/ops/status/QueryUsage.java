package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.ops.adminapi.ReaderLag;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.plugin.PluginServices;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;

/** The running queries of this node that read the same feed. */
record QueryUsage(String query, int readers, long lagMillis) {
  /** An application may have a namespace for each tenant. */
  private static final int MAX_FEEDS = 100;

  private static final Set<Feed.Kind> UNNAMED =
      Set.of(Feed.Kind.EVENTS_BY_ID, Feed.Kind.EVENTS_BY_TAG, Feed.Kind.STATES_BY_TAG);

  /** The feeds with the most lag. */
  static List<QueryUsage> of(ActorSystem<?> system) {
    var byName = new TreeMap<String, QueryUsage>();
    for (var reader : PluginServices.runningReaders(system)) {
      for (var feed : reader.query().feeds()) {
        var name = nameOf(feed);
        byName.merge(name, new QueryUsage(name, 1, reader.lag().toMillis()), QueryUsage::plus);
      }
    }
    return byName.values().stream()
        .sorted(Comparator.comparingLong(QueryUsage::lagMillis).reversed())
        .limit(MAX_FEEDS)
        .toList();
  }

  /** The status needs no token, so it names no persistence id and no tag: both may name users. */
  private static String nameOf(Feed feed) {
    var kind = feed.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    if (UNNAMED.contains(feed.kind())) {
      return kind;
    }
    var hasAllSlices = feed.equals(new Feed(feed.kind(), feed.name()));
    return (kind + " " + feed.name()).strip()
        + (hasAllSlices ? "" : ", slices " + feed.minSlice() + "-" + feed.maxSlice());
  }

  private QueryUsage plus(QueryUsage other) {
    return new QueryUsage(query, readers + other.readers, Math.max(lagMillis, other.lagMillis));
  }

  ReaderLag on(String node) {
    return new ReaderLag(node, query, readers, lagMillis);
  }
}
