package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListNamespaces;
import io.pekkoraft.internal.eventstore.IdSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  /**
   * Lists the ids of a namespace whose local names begin with a prefix. Pages have qualified ids.
   */
  public static IdListing of(
      EventClient client,
      Duration timeout,
      Namespace namespace,
      String prefix,
      Predicate<IdSummary> filter) {
    Predicate<String> matches =
        id -> namespace.contains(id) && Namespace.local(id).startsWith(prefix);
    return new IdListing(
        client,
        timeout,
        namespace.prefix(prefix),
        filter.and(id -> matches.test(id.persistenceId())));
  }

  /** The result of {@link ListNamespaces} over all groups, sorted. */
  public static CompletionStage<List<String>> namespaces(EventClient client, Duration timeout) {
    return client
        .inOneLayout(
            layout ->
                Stages.all(
                    layout.numbers().stream()
                        .map(
                            it ->
                                new ListNamespaces(layout.firstSliceOf(it), layout.lastSliceOf(it)))
                        .map(request -> client.ask(layout, request, timeout))
                        .toList()))
        .thenApply(groups -> groups.stream().flatMap(List::stream).distinct().sorted().toList());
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
