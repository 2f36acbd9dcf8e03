package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.ops.plugin.PluginUsage.Query;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.plugin.PluginServices;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Summarizes, for the cluster status, the persistence queries on this node that read the same feed.
 * A feed is the ordered sequence of entries that a query reads, such as the events of one entity
 * type. Queries by persistence id or by tag are an exception: all queries of one such kind share a
 * summary, whichever id or tag they read.
 *
 * <p>A query with several feeds counts once for each. The lag of a summary is the highest lag among
 * its queries.
 */
public final class QueryUsage {
  /**
   * The maximum number of feeds that a node reports. The limit is needed because an application may
   * have separate feeds for each of its tenants.
   */
  private static final int MAX_FEEDS = 100;

  private static final Set<Feed.Kind> UNNAMED =
      Set.of(Feed.Kind.EVENTS_BY_ID, Feed.Kind.EVENTS_BY_TAG, Feed.Kind.STATES_BY_TAG);

  private QueryUsage() {}

  /**
   * Returns the summaries for this node, in order of decreasing lag, limited to {@link #MAX_FEEDS}
   * entries.
   */
  public static List<Query> of(ActorSystem<?> system) {
    var byName = new TreeMap<String, Query>();
    for (var reader : PluginServices.runningReaders(system)) {
      for (var feed : reader.query().feeds()) {
        var name = nameOf(feed);
        byName.merge(name, new Query(name, 1, reader.lag().toMillis()), QueryUsage::plus);
      }
    }
    return byName.values().stream()
        .sorted(Comparator.comparingLong(Query::lagMillis).reversed())
        .limit(MAX_FEEDS)
        .toList();
  }

  /**
   * Returns the description of a feed in the status. Persistence ids and tags are omitted, because
   * they may identify users and the status can be read over HTTP without authorization.
   */
  private static String nameOf(Feed feed) {
    var kind = feed.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    if (UNNAMED.contains(feed.kind())) {
      return kind;
    }
    var hasAllSlices = feed.equals(new Feed(feed.kind(), feed.name()));
    return (kind + " " + feed.name()).strip()
        + (hasAllSlices ? "" : ", slices " + feed.minSlice() + "-" + feed.maxSlice());
  }

  private static Query plus(Query one, Query other) {
    return new Query(
        one.query(), one.readers() + other.readers(), Math.max(one.lagMillis(), other.lagMillis()));
  }
}
