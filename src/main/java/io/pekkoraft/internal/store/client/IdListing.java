package io.pekkoraft.internal.store.client;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.IdSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Lists persistence ids across the groups, in the order of {@link ListIds}. */
public final class IdListing {
  private static final int MAX_IDS_PER_REQUEST = 1000;
  private static final int MAX_IDS_PER_STEP = 20_000;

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
    var layout = client.layout();
    return CompletionStages.all(
            layout.numbers().stream()
                .map(it -> new ListNamespaces(layout.firstSliceOf(it), layout.lastSliceOf(it)))
                .map(request -> client.ask(request, timeout))
                .toList())
        .thenApply(groups -> groups.stream().flatMap(List::stream).distinct().sorted().toList());
  }

  /**
   * The ids that pass the filter; fewer than {@code limit} only at the end.
   *
   * @param after an id with the prefix, which need not exist; empty to begin with the first
   */
  public CompletionStage<List<IdSummary>> page(Optional<String> after, int limit) {
    return read(after, limit, Long.MAX_VALUE).thenApply(Step::ids);
  }

  /**
   * @param ids may be empty although more follow
   * @param next the last id that was read, which need not pass the filter; empty at the end
   */
  public record Step(List<IdSummary> ids, Optional<String> next) {
    public List<String> localIds() {
      return ids.stream().map(id -> Namespace.local(id.persistenceId())).toList();
    }
  }

  /**
   * Like {@link #page}, but it also ends after some work. So an HTTP request is answered in time,
   * even among millions of tombstones.
   *
   * @throws IllegalArgumentException if {@code after} is of another listing
   */
  public CompletionStage<Step> step(Optional<String> after, int limit) {
    if (!after.orElse(prefix).startsWith(prefix)) {
      throw new IllegalArgumentException("\"after\" must be the \"next\" of the previous page.");
    }
    return read(after, limit, MAX_IDS_PER_STEP);
  }

  private CompletionStage<Step> read(Optional<String> after, int limit, long maxRead) {
    int slice = after.map(Slices::sliceOf).orElse(0);
    return fill(new ArrayList<>(), slice, after.orElse(""), limit, maxRead);
  }

  private CompletionStage<Step> fill(
      List<IdSummary> page, int slice, String after, int limit, long maxRead) {
    if (page.size() == limit) {
      return completedStage(new Step(page, Optional.of(page.get(limit - 1).persistenceId())));
    } else if (slice == Slices.COUNT) {
      return completedStage(new Step(page, Optional.empty()));
    } else if (maxRead <= 0) {
      return completedStage(new Step(page, Optional.of(after)));
    }
    var layout = client.layout();
    var nextGroup = layout.lastSliceOf(layout.numberOfSlice(slice)) + 1;
    return client
        .ask(new ListIds(slice, nextGroup - 1, prefix, after, MAX_IDS_PER_REQUEST), timeout)
        .thenCompose(
            ids -> {
              ids.stream().filter(filter).limit(limit - page.size()).forEach(page::add);
              if (ids.size() < MAX_IDS_PER_REQUEST) {
                return fill(page, nextGroup, "", limit, maxRead);
              }
              var last = ids.get(ids.size() - 1).persistenceId();
              return fill(page, Slices.sliceOf(last), last, limit, maxRead - ids.size());
            });
  }
}
