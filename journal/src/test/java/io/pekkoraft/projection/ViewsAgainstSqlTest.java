package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Postgres;
import io.pekkoraft.projection.RandomTables.Change;
import io.pekkoraft.projection.RandomTables.Item;
import io.pekkoraft.projection.RandomTables.Select;
import io.pekkoraft.projection.javadsl.InMemoryTables;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.projection.javadsl.ViewTransaction;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Runs the same random operations against a view in the event store, the in-memory implementation
 * of its tables, and PostgreSQL, whose results serve as the reference. {@code -Dviews.seed} sets
 * the random seed, and {@code -Dviews.rounds} sets the number of rounds of operations.
 */
@FullTier
class ViewsAgainstSqlTest extends ProjectionFixture {
  private static final int ENVELOPES_PER_ROUND = 250;

  /** What each query of a handler has returned, by its envelope and its place in that. */
  private static final ViewTable<String> SEEN =
      ViewTable.of("seen", String.class).withKey(Long.class, Integer.class);

  private final RandomTables tables = new RandomTables(Long.getLong("views.seed", 1));
  private final List<List<Change>> envelopes = new ArrayList<>();
  private final List<ViewRow<String>> seenBySql = new ArrayList<>();

  private void process(ViewTransaction<Void> rows, long envelope) {
    var changes = envelopes.get((int) envelope - 1);
    for (var at = 0; at < changes.size(); at++) {
      rows.table(SEEN).put(ViewKey.of(envelope, at), changes.get(at).inView().apply(rows));
    }
  }

  @Test
  @DisplayName("handlers and readers get the same rows, order and counts from all three")
  void sameResults() throws Exception {
    var view =
        View.of(name)
            .withTable(RandomTables.SIMPLE)
            .withTable(RandomTables.COMPOUND)
            .withTable(SEEN);
    var inMemory = InMemoryTables.of(system, view);
    try (var postgres = Postgres.start();
        var sql = DriverManager.getConnection(postgres.url())) {
      RandomTables.create(sql);
      for (var round = 0; round < Integer.getInteger("views.rounds", 4); round++) {
        for (var i = 0; i < ENVELOPES_PER_ROUND; i++) {
          var changes = tables.anyChanges();
          envelopes.add(changes);
          for (var at = 0; at < changes.size(); at++) {
            seenBySql.add(
                new ViewRow<>(
                    ViewKey.of(envelopes.size(), at), changes.get(at).inSql().apply(sql)));
          }
          inMemory.process(this::process, (long) envelopes.size());
        }
        // The projection takes many envelopes into one transaction, and the tables in memory one.
        spawn(RaftProjection.exactlyOnce(id, new Numbers(envelopes.size()), view, this::process));
        awaitOffset((long) envelopes.size());
        stopAll();

        for (var reader : List.of(ViewReader.of(system, view), inMemory.reader())) {
          assertThat(streamed(reader, SEEN.byKey())).containsExactlyElementsOf(seenBySql);
          for (var i = 0; i < 60; i++) {
            var select = tables.anySelect();
            compare(reader, select, select.rowsIn(sql));
          }
          for (var table : List.of(RandomTables.SIMPLE, RandomTables.COMPOUND)) {
            compareKeys(reader.table(table), table, RandomTables.all(table).rowsIn(sql));
          }
        }
      }
    }
    assertThat(seenBySql.stream().filter(it -> it.value().contains("], ViewRow")))
        .as("queries of handlers with several rows")
        .hasSizeGreaterThan(50);
  }

  private static void compare(ViewReader<Void> reader, Select select, List<ViewRow<Item>> expected)
      throws Exception {
    assertThat(streamed(reader, select.query())).as(select.sql()).isEqualTo(expected);
    assertThat(await(reader.count(select.query()))).as(select.sql()).isEqualTo(expected.size());
    var page = await(reader.page(select.query(), 3));
    var paged = new ArrayList<>(page.rows());
    while (page.nextPageToken().isPresent()) {
      page = await(reader.page(select.query().after(page.nextPageToken().get()), 3));
      paged.addAll(page.rows());
    }
    assertThat(paged).as(select.sql()).isEqualTo(expected);
  }

  private void compareKeys(ViewReader<Item> reader, ViewTable<Item> table, List<ViewRow<Item>> all)
      throws Exception {
    var keys = Stream.generate(() -> tables.anyKey(table)).limit(200).distinct().toList();
    var expected =
        keys.stream()
            .flatMap(key -> all.stream().filter(it -> it.compoundKey().equals(key)))
            .toList();

    assertThat(await(reader.getAll(keys)).entrySet())
        .map(it -> new ViewRow<>(it.getKey(), it.getValue()))
        .isEqualTo(expected);
  }

  private static <R> List<ViewRow<R>> streamed(ViewReader<?> reader, ViewQuery<R, ?> query)
      throws Exception {
    return await(reader.stream(query).runWith(Sink.seq(), system));
  }
}
