package io.pekkoraft.internal.projection.view;

import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Row;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Implements the application's reads of a view (a set of tables in the event store that a
 * projection fills). The projection changes rows in atomic writes, called <em>commits</em>. The
 * view readers of the Java and Scala APIs delegate to this class. It is thread-safe.
 *
 * <p>A single request to the event store is limited in size and duration, so a large result is read
 * in several <em>parts</em>. Each part shows the view at one instant, but the projection continues
 * to commit between the parts. A result with several parts may therefore contain only some of the
 * rows that an ordinary commit has changed.
 *
 * <p>The API promises more for a <em>large change</em>, which is a commit to the view that does not
 * fit in one Raft command: {@link #page}, {@link #count} and {@link #getAll} see all of it or none
 * of it. They start over if a large change happens between two parts. {@link #stream} cannot start
 * over, because it has already emitted its earlier parts.
 *
 * <p>The event store returns rows as bytes and this class deserializes them, so the application's
 * serializers never run on the threads that read the store.
 *
 * @param <R> the row type of the table that {@link #get} and {@link #getAll} read
 */
public final class ViewReads<R> {
  /**
   * The maximum number of rows in a page or in one part of a stream, and the maximum number of
   * distinct keys in a call of {@link #getAll}.
   */
  private static final int MAX_ROWS = 10_000;

  /**
   * The maximum number of rows in the first part of a stream, unless the query continues from an
   * earlier page. The first part is small because the consumer may need only the first few rows.
   */
  private static final int FIRST_PART_ROWS = 64;

  /**
   * The maximum number of rows that one request counts. Counting this many rows occupies a thread
   * of the event store for about 50 ms.
   */
  private static final int MAX_COUNT_OF_PART = 100_000;

  private static final int MAX_KEYS_OF_PART = 2048;
  private static final int MAX_ATTEMPTS = 10;

  private final ClassicActorSystemProvider system;

  private final StoredProjection stored;
  private final ViewCodec codec;
  private final Optional<ViewTable<R>> table;

  /**
   * Implements the methods that wait for the view to catch up. Empty for a {@link MemoryView}, the
   * in-memory substitute for tests. A test applies events to such a view synchronously, so there is
   * nothing to wait for.
   */
  private final Optional<ViewWaits> waits;

  private final Namespace namespace;

  ViewReads(
      ClassicActorSystemProvider system,
      StoredProjection stored,
      ViewCodec codec,
      Optional<ViewTable<R>> table,
      Optional<ViewWaits> waits,
      Namespace namespace) {
    this.system = system;

    this.stored = stored;
    this.codec = codec;
    this.table = table;
    this.waits = waits;
    this.namespace = namespace;
  }

  public static <R> ViewReads<R> of(
      ClassicActorSystemProvider system, View<R> view, String journalPluginId) {
    var stored = StoredProjection.of(PluginStore.get(system), view.name());
    var codec = new ViewCodec(PluginStore.get(system), view);
    var waits = new ViewWaits(system, stored, journalPluginId);
    var namespace = PluginStore.of(system, journalPluginId).namespace();
    return new ViewReads<>(system, stored, codec, Optional.empty(), Optional.of(waits), namespace);
  }

  public <T> ViewReads<T> table(ViewTable<T> other) {
    codec.of(other);
    return new ViewReads<>(system, stored, codec, Optional.of(other), waits, namespace);
  }

  public CompletionStage<Done> awaitEvent(String persistenceId, long sequenceNr, Duration timeout) {
    return await(it -> it.awaitEvent(persistenceId, sequenceNr, timeout));
  }

  public CompletionStage<Done> awaitCurrent(Collection<String> sources, Duration timeout) {
    return await(it -> it.awaitCurrent(sources, timeout));
  }

  private CompletionStage<Done> await(Function<ViewWaits, CompletionStage<Done>> wait) {
    return waits.map(wait).orElseGet(() -> CompletableFuture.completedFuture(Done.done()));
  }

  public CompletionStage<Optional<R>> get(Object key) {
    var rows = codec.of(table);
    return codec
        .values
        .forCaller(stored.rows(List.of(rows.storedKey(key))).thenCompose(this::admit))
        .thenApply(page -> checked(page, rows).rows().get(0))
        .thenApply(row -> row.value().map(value -> rows.decode(row.key(), value)));
  }

  public <K> CompletionStage<Map<K, R>> getAll(Collection<K> keys) {
    var rows = codec.of(table);
    var distinct = keys.stream().distinct().toList();
    var storedKeys = distinct.stream().map(rows::storedKey).toList();
    if (distinct.size() > MAX_ROWS) {
      throw new IllegalArgumentException(
          "getAll takes at most " + MAX_ROWS + " keys, but has got " + distinct.size() + ".");
    }
    return whole(rows, parts -> readAll(parts, storedKeys), 1)
        .thenApply(parts -> {
          var found = new LinkedHashMap<K, R>();
          var key = distinct.iterator();
          for (var row : parts.rows) {
            var own = key.next();
            row.value().ifPresent(value -> found.put(own, rows.decode(row.key(), value)));
          }
          return found;
        });
  }

  private CompletionStage<Parts> readAll(Parts parts, List<String> keys) {
    var read = parts.rows.size();
    var next = keys.subList(read, Math.min(keys.size(), read + MAX_KEYS_OF_PART));
    return next.isEmpty()
        ? CompletableFuture.completedStage(parts)
        : stored
            .rows(next)
            .thenCompose(this::admit)
            .thenCompose(part -> readAll(parts.add(part), keys));
  }

  /**
   * Reads one page of a query.
   *
   * @param result a function that builds the result from the rows and from the token of the next
   *     page, which is empty after the last page
   */
  public <T, P> CompletionStage<P> page(
      ViewQuery<T, ?> query, int limit, BiFunction<List<ViewRow<T>>, Optional<String>, P> result) {
    if (limit < 1 || limit > MAX_ROWS) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "The limit of a page must be from 1 to "
                  + MAX_ROWS
                  + ", but was "
                  + limit
                  + ". Use a stream for more rows."));
    }
    var rows = codec.of(query.parts().table());
    return whole(rows, parts -> scan(parts, RowCursor.of(query), Detail.VALUES, limit), 1)
        .thenApply(parts ->
            result.apply(parts.rows.stream().map(it -> decode(rows, it)).toList(), parts.token));
  }

  public CompletionStage<Long> count(ViewQuery<?, ?> query) {
    var rows = codec.of(query.parts().table());
    return whole(rows, parts -> scan(parts, RowCursor.of(query), Detail.COUNT, Long.MAX_VALUE), 1)
        .thenApply(parts -> parts.count);
  }

  private CompletionStage<Parts> scan(Parts parts, RowCursor cursor, Detail detail, long limit) {
    return stored
        .scan(cursor, detail, (int) Math.min(MAX_COUNT_OF_PART, limit - parts.count))
        .thenCompose(this::admit)
        .thenCompose(part -> {
          var rest = cursor.after(part);
          if (parts.add(part).count < limit && rest.isPresent()) {
            return scan(parts, rest.get(), detail, limit);
          }
          parts.token = cursor.tokenAfter(part);
          return CompletableFuture.completedStage(parts);
        });
  }

  /** Accumulates the responses of the event store that together make up one result. */
  private final class Parts {
    final RowCodec<?> table;
    final List<Row> rows = new ArrayList<>();
    long count;
    Optional<String> token = Optional.empty();
    OptionalLong largeChange = OptionalLong.empty();

    /**
     * True if two of the parts disagree about which large change (a commit that does not fit in one
     * Raft command) was the latest, normally because such a change happened between the two parts.
     * The result must then be read again.
     */
    boolean isTorn;

    Parts(RowCodec<?> table) {
      this.table = table;
    }

    Parts add(RowPage part) {
      var latest = checked(part, table).source().largeChange();
      isTorn |= latest != largeChange.orElse(latest);
      largeChange = OptionalLong.of(latest);
      rows.addAll(part.rows());
      count += part.count();
      return this;
    }
  }

  /**
   * Reads all parts of a result. If a large change (a commit that does not fit in one Raft command)
   * happens between two parts, the read starts over, so that the result never contains only some of
   * that change. After {@link #MAX_ATTEMPTS} attempts, the read fails with {@link Overloaded}.
   */
  private CompletionStage<Parts> whole(
      RowCodec<?> rows, Function<Parts, CompletionStage<Parts>> read, int attempt) {
    if (attempt > MAX_ATTEMPTS) {
      throw new Overloaded(
          "Large changes of " + rows + " keep interrupting this read. Read fewer rows at once.");
    }
    return codec
        .values
        .forCaller(CompletableFuture.completedStage(new Parts(rows)).thenCompose(read))
        .thenCompose(parts ->
            parts.isTorn
                ? whole(rows, read, attempt + 1)
                : CompletableFuture.completedStage(parts));
  }

  public <T> Source<ViewRow<T>, NotUsed> stream(ViewQuery<T, ?> query) {
    var rows = codec.of(query.parts().table());
    return Source.single(query)
        .flatMapConcat(it ->
            Source.unfoldAsync(
                Optional.of(RowCursor.of(it)),
                rest -> CompletionStages.mapIfPresent(rest, cursor -> part(rows, cursor))))
        .mapConcat(part -> part)
        .map(row -> decode(rows, row));
  }

  private CompletionStage<Pair<Optional<RowCursor>, List<Row>>> part(
      RowCodec<?> rows, RowCursor cursor) {
    return stored
        .scan(cursor, Detail.VALUES, cursor.clearedIn().isEmpty() ? FIRST_PART_ROWS : MAX_ROWS)
        .thenCompose(this::admit)
        .thenApply(part -> Pair.create(cursor.after(part), checked(part, rows).rows()));
  }

  private CompletionStage<RowPage> admit(RowPage page) {
    return ViewNamespaces.get(system).admit(page, stored, namespace);
  }

  private static <T> ViewRow<T> decode(RowCodec<T> rows, Row row) {
    return rows.rowOf(row.key(), row.value().orElseThrow());
  }

  /**
   * Checks the reader's declaration of a table against the stored table, and returns {@code page}.
   * This method throws if the key types differ. If the table does not exist, the method reports the
   * table to {@link UnfilledTables}, which may log a warning. Without this check, a reader with a
   * wrong table name or key type would silently find no rows.
   */
  private RowPage checked(RowPage page, RowCodec<?> rows) {
    var keyType = page.source().keyType();
    if (keyType.isEmpty()) {
      UnfilledTables.get(system).report(rows.toString());
    } else if (!keyType.get().equals(rows.table.keyType())) {
      throw new IllegalStateException(
          "The keys of "
              + rows
              + " have the type "
              + keyType.get()
              + ", but this reader declares "
              + rows.table.keyType()
              + ". Declare the same key type as the projection. If a rebuild is changing the key"
              + " type, wait until the rebuild has finished.");
    }
    return page;
  }
}
