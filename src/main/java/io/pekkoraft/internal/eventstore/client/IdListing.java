package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListTypes;
import io.pekkoraft.internal.eventstore.IdSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Lists persistence ids across the groups, in the order of {@link ListIds}. */
public final class IdListing {
  private static final int MAX_IDS_PER_REQUEST = 1000;

  private final EventClient client;
  private final Duration timeout;
  private final String prefix;
  private final Predicate<IdSummary> filter;

  /**
   * @param timeout for each request
   * @param prefix with which the ids begin
   */
  public IdListing(
      EventClient client, Duration timeout, String prefix, Predicate<IdSummary> filter) {
    this.client = client;
    this.timeout = timeout;
    this.prefix = prefix;
    this.filter = filter;
  }

  /** The entity types in all groups. */
  public static CompletionStage<SortedSet<String>> types(EventClient client, Duration timeout) {
    return client.inOneLayout(layout -> types(client, layout, timeout));
  }

  private static CompletionStage<SortedSet<String>> types(
      EventClient client, GroupLayout layout, Duration timeout) {
    CompletionStage<SortedSet<String>> all = CompletableFuture.completedStage(new TreeSet<>());
    for (var group : layout.numbers()) {
      var request = new ListTypes(layout.firstSliceOf(group), layout.lastSliceOf(group));
      all =
          all.thenCombine(
              client.ask(layout, request, timeout),
              (types, more) -> {
                types.addAll(more);
                return types;
              });
    }
    return all;
  }

  /**
   * The ids that pass the filter; fewer than {@code limit} only at the end.
   *
   * @param after an id with the prefix, which need not exist; empty to begin with the first
   */
  public CompletionStage<List<IdSummary>> page(Optional<String> after, int limit) {
    return client.inOneLayout(
        layout ->
            fill(
                layout,
                new ArrayList<>(),
                after.map(Slices::sliceOf).orElse(0),
                after.orElse(""),
                limit));
  }

  private CompletionStage<List<IdSummary>> fill(
      GroupLayout layout, List<IdSummary> page, int slice, String after, int limit) {
    if (slice == Slices.COUNT || page.size() == limit) {
      return CompletableFuture.completedStage(page);
    }
    var nextGroup = layout.lastSliceOf(layout.numberOfSlice(slice)) + 1;
    return client
        .ask(layout, new ListIds(slice, nextGroup - 1, prefix, after, MAX_IDS_PER_REQUEST), timeout)
        .thenCompose(
            ids -> {
              ids.stream().filter(filter).limit(limit - page.size()).forEach(page::add);
              if (ids.size() < MAX_IDS_PER_REQUEST) {
                return fill(layout, page, nextGroup, "", limit);
              }
              var last = ids.get(ids.size() - 1).persistenceId();
              return fill(layout, page, Slices.sliceOf(last), last, limit);
            });
  }
}
