package io.pekkoraft.internal.projection.admin;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Row;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.projection.view.RowCursor;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * Lets an operator read and delete the rows of one table of a view (a read model that a projection
 * keeps in the event store). The application's declaration of the view may not be available, so
 * keys are parsed from text according to the key type that the store has recorded, and rows are
 * shown as JSON.
 *
 * <p>While a view is being rebuilt, it has two builds (sets of offsets and rows). Reads use the
 * build that is served to readers, and a deletion applies to both builds.
 */
public final class StoredTable {
  private static final int DELETE_ATTEMPTS = 20;

  private final StoredProjection stored;
  private final ProjectionState state;
  private final String table;
  private final PayloadCodec codec;
  private final Executor executor;

  /**
   * Creates an accessor for a table of the view that has the given state.
   *
   * @param executor the executor on which the application's serializers run
   * @throws NoSuchElementException if the view has tables, but none with this name
   */
  StoredTable(
      StoredProjection stored,
      ProjectionState state,
      String table,
      PayloadCodec codec,
      Executor executor) {
    this.stored = stored;
    this.state = state;
    this.table = table;
    this.codec = codec;
    this.executor = executor;
    var views = state.live().stream().flatMap(it -> it.view().stream());
    var names = views.flatMap(it -> it.tables().stream()).map(Table::name).distinct().toList();
    if (!names.isEmpty() && !names.contains(table)) {
      var named = names.stream().filter(it -> !it.equals(RowKeys.UNNAMED)).toList();
      throw new NoSuchElementException(
          PrintableText.line(
              "View "
                  + state.name()
                  + (table.isEmpty() ? " has only named tables." : " has no table " + table + ".")
                  + (named.isEmpty() ? " Name none." : " Choose one of " + named + " (--table).")));
    }
  }

  /**
   * Returns the key type of the table in a build, or empty if no release of the application has
   * declared the table in that build.
   */
  private Optional<KeyType> keyTypeIn(ProjectionState build) {
    return build.view().flatMap(it -> it.table(table)).map(it -> KeyType.parse(it.keyType()));
  }

  CompletionStage<RowPage> rows(
      List<String> within, String prefix, Optional<String> after, int limit) {
    if (keyTypeIn(state).isEmpty()) {
      return completedStage(new RowPage(List.of(), Optional.empty()));
    }
    var keyType = keyTypeIn(state).get();
    var parts = keyType.parts().stream().map(ValueType::javaType).toArray(Class<?>[]::new);
    var query =
        View.of("any", Object.class)
            .withKey(parts)
            .byKey()
            .within(keyType.parseFirst(within).toArray());
    if (!prefix.isEmpty()) {
      // The prefix applies to the first part of the key after the parts in `within`. If that part
      // is not text, but a number or an instant for example, it must match completely.
      var all = Stream.concat(within.stream(), Stream.of(prefix)).toList();
      var next = keyType.parseFirst(all).get(within.size());
      query = next instanceof String ? query.startingWith(next) : query.equalTo(next);
    }
    var cursor = RowCursor.of(table, after.map(query::after).orElse(query));
    return stored
        .scan(cursor, Detail.VALUES, limit)
        .thenApplyAsync(
            page ->
                new RowPage(
                    page.rows().stream().map(it -> show(keyType, it)).toList(),
                    cursor.tokenAfter(page)),
            executor);
  }

  CompletionStage<Optional<Row>> row(List<String> key) {
    var keyType = keyTypeIn(state);
    return CompletionStages.mapIfPresent(
            keyType,
            it -> stored.rows(List.of(storedKey(it, key))).thenApply(page -> page.rows().get(0)))
        .thenApplyAsync(
            row -> row.filter(it -> it.value().isPresent()).map(it -> show(keyType.get(), it)),
            executor);
  }

  private String storedKey(KeyType keyType, List<String> key) {
    return RowKeys.of(table, keyType.parseAndEncode(key));
  }

  private CompletionStage<ProjectionRequests.Row> read(long build, String key) {
    return stored
        .read(new ReadRows(stored.name(), build, List.of(key)))
        .thenApply(page -> page.rows().get(0));
  }

  private Row show(KeyType keyType, ProjectionRequests.Row stored) {
    var key = new ViewKey(keyType.decode(RowKeys.keyInTable(stored.key()))).toString();
    var row = stored.value().orElseThrow();
    try {
      var value =
          ApplicationCode.call(() ->
              codec
                  .json(row)
                  .orElseGet(() -> TextNode.valueOf(PrintableText.of(codec.decode(row)))));
      return new Row(key, value, Optional.empty());
    } catch (ApplicationFailure e) {
      return new Row(key, NullNode.getInstance(), Optional.of(e.getMessage()));
    }
  }

  /**
   * Deletes the row with the given key from the served build and from the build that a rebuild is
   * filling. The result is true if the row existed in either build.
   *
   * <p>The table may have a different key type in the two builds. A build whose key type does not
   * fit the given key is left unchanged. To delete the row there too, call this method again with a
   * key of that build's type.
   */
  public CompletionStage<Boolean> delete(List<String> key) {
    var deletions = new ArrayList<CompletionStage<Boolean>>();
    var refusals = new ArrayList<IllegalArgumentException>();
    for (var build : state.live()) {
      try {
        keyTypeIn(build)
            .map(it -> storedKey(it, key))
            .ifPresent(it -> deletions.add(delete(build.header().buildNumber(), it, 1)));
      } catch (IllegalArgumentException otherType) {
        refusals.add(otherType);
      }
    }
    if (deletions.isEmpty() && !refusals.isEmpty()) {
      throw refusals.get(0);
    }
    return CompletionStages.all(deletions).thenApply(existed -> existed.contains(true));
  }

  private CompletionStage<Boolean> delete(long build, String key, int attempt) {
    if (attempt > DELETE_ATTEMPTS) {
      throw new Overloaded(
          "The row keeps changing. Pause projection "
              + stored.name()
              + ", and try to delete the row again.");
    }
    return read(build, key)
        .thenApply(row -> row.value().map(it -> deletion(stored.name(), build, row)))
        .thenCompose(commit -> CompletionStages.mapIfPresent(commit, stored::write))
        .thenCompose(outcome -> {
          if (outcome.isEmpty()) {
            // The row does not exist. After a retry, report it as deleted by this call, because
            // an earlier attempt may have succeeded although its response was lost.
            return completedStage(attempt > 1);
          }
          return switch (outcome.get()) {
            case COMMITTED -> completedStage(true);
            // The build has been discarded, for example because a rebuild has ended, so its
            // rows are gone.
            case INTERRUPTED -> completedStage(false);
            default -> delete(build, key, attempt + 1);
          };
        });
  }

  /**
   * Returns the commit that deletes a row. The commit is conditional on the row's current revision,
   * a number that increases whenever a commit writes the row. A delayed duplicate of the request
   * therefore cannot delete a row that is written later under the same key.
   */
  private static Commit deletion(String name, long build, ProjectionRequests.Row row) {
    var transaction =
        new Transaction(
            Optional.empty(),
            List.of(),
            List.of(RowRead.of(row)),
            List.of(new RowChange(row.key(), Optional.empty(), List.of())),
            new Reservation(0, 0, 0, 0));
    return new Commit(name, build, List.of(), Optional.of(transaction));
  }
}
