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

/**
 * Lists the persistence ids of all event groups (the Raft groups that each store a share of the
 * entities) page by page. The ids are in the order that {@link ListIds} defines: first by slice,
 * and then by their UTF-8 bytes.
 */
public final class IdListing {
  private static final int MAX_IDS_PER_REQUEST = 1000;
  private static final int MAX_IDS_PER_STEP = 20_000;

  private final EventClient client;
  private final Duration timeout;
  private final String prefix;
  private final Predicate<IdSummary> filter;

  /**
   * Creates a listing of the ids that start with {@code prefix} and pass {@code filter}.
   *
   * @param timeout the timeout for each request
   * @param prefix the prefix of the ids as they are stored, that is, including their namespace,
   *     which separates the ids of different tenants
   */
  public IdListing(
      EventClient client, Duration timeout, String prefix, Predicate<IdSummary> filter) {
    this.client = client;
    this.timeout = timeout;
    this.prefix = prefix;
    this.filter = filter;
  }

  /**
   * Creates a listing of the ids in a namespace whose local names (the names without the namespace)
   * start with {@code prefix}. The pages contain qualified ids, which include the namespace.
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

  /**
   * Returns the sorted names of the application's namespaces that have a persistence id in any
   * event group. The default namespace is not listed. See {@link ListNamespaces}.
   */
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
   * Returns the next {@code limit} ids that pass the filter. A page has fewer ids only at the end
   * of the listing.
   *
   * @param after the id after which the page starts, or empty for the first page. The id must start
   *     with the prefix of the listing, but does not have to exist
   */
  public CompletionStage<List<IdSummary>> page(Optional<String> after, int limit) {
    return read(after, limit, Long.MAX_VALUE).thenApply(Step::ids);
  }

  /**
   * One page that {@link IdListing#step} has read.
   *
   * @param ids the ids that passed the filter. The list may be empty even though more ids follow
   * @param next the id after which the next page starts, or empty if the listing is known to have
   *     ended. It is the last id that was examined, which may not have passed the filter
   */
  public record Step(List<IdSummary> ids, Optional<String> next) {
    public List<String> localIds() {
      return ids.stream().map(id -> Namespace.local(id.persistenceId())).toList();
    }
  }

  /**
   * Reads a page like {@link #page}, but also stops after it has examined a limited number of ids.
   * The call therefore stays short even if the filter rejects millions of ids, such as the ids of
   * deleted entities.
   *
   * @throws IllegalArgumentException if {@code after} does not start with the prefix of this
   *     listing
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
        .thenCompose(ids -> {
          ids.stream().filter(filter).limit(limit - page.size()).forEach(page::add);
          if (ids.size() < MAX_IDS_PER_REQUEST) {
            return fill(page, nextGroup, "", limit, maxRead);
          }
          var last = ids.get(ids.size() - 1).persistenceId();
          return fill(page, Slices.sliceOf(last), last, limit, maxRead - ids.size());
        });
  }
}
