package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.util.concurrent.CompletableFuture.completedStage;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.RaftStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.FlowWithContext;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests how projections handle sources that split, reorder or repeat envelopes. In these tests, an
 * envelope is a string that starts with its offset: for example, "2b" has the offset 2.
 */
@FullTier
class UnfitSourcesTest extends ProjectionFixture {
  private static final List<LongFunction<Object>> OFFSET_TYPES =
      List.of(Offset::sequence, UnfitSourcesTest::partition);

  private final List<String> seen = new CopyOnWriteArrayList<>();

  private static Object partition(long offset) {
    return new MergeableOffset<>(
        scala.collection.immutable.Map.from(CollectionConverters.asScala(Map.of("p", offset))));
  }

  /** Delivers all of its envelopes at each start, whatever offset is stored. */
  private static SourceProvider<Object, String> source(
      LongFunction<Object> offsetOf, Source<String, NotUsed> envelopes) {
    return new SourceProvider<>() {
      @Override
      public CompletionStage<Source<String, NotUsed>> source(
          Supplier<CompletionStage<Optional<Object>>> offset) {
        return completedStage(envelopes.concat(Source.never()));
      }

      @Override
      public Object extractOffset(String envelope) {
        return offsetOf.apply(envelope.charAt(0) - '0');
      }

      @Override
      public long extractCreationTime(String envelope) {
        return 0;
      }
    };
  }

  private static Source<String, NotUsed> of(String... envelopes) {
    return Source.from(List.of(envelopes));
  }

  private <T> Handler<T> recording() {
    return Handler.fromFunction(it -> {
      seen.add(it.toString());
      return completedStage(Done.done());
    });
  }

  private Projection<String> view(SourceProvider<Object, String> source) {
    return RaftProjection.exactlyOnce(
            id, source, View.of(name, Long.class), (rows, it) -> rows.update(it, 0L, n -> n + 1))
        .withRestartBackoff(LONG, LONG, 0, 0);
  }

  private Optional<Long> count(String envelope) throws Exception {
    return await(ViewReader.of(system, View.of(name, Long.class)).get(envelope));
  }

  private boolean isIncomplete() throws Exception {
    return await(RaftStore.get(system).projections().status(name)).isIncomplete();
  }

  private void drop() throws Exception {
    stopAll();
    clear(/* drops= */ true);
  }

  @Test
  @DisplayName("no handler gets a part of a split event, and no offset passes the event")
  void split() throws Exception {
    for (var type : OFFSET_TYPES) {
      var source = source(type, of("2").mapConcat(it -> List.of(it + "a", it + "b")));
      for (var projection :
          List.of(
              view(source),
              RaftProjection.atLeastOnce(id, source, this::recording).withSaveOffset(1, LONG),
              RaftProjection.groupedWithin(id, source, this::recording).withGroup(1, LONG))) {
        spawn(projection);

        assertThat(awaitFailure()).contains("Split a record in the handler");
        assertThat(seen).isEmpty();
        assertThat(offsets()).isEmpty();
        assertThat(isIncomplete()).isFalse();
        drop();
      }
    }
  }

  @Test
  @DisplayName("an offset that has overtaken another is not stored, although its handler has run")
  void overtakenBeforeCommit() throws Exception {
    for (var type : OFFSET_TYPES) {
      var late = new CompletableFuture<String>();
      var source = source(type, of("2").concat(Source.completionStage(late)));
      spawn(
          RaftProjection.atLeastOnce(id, source, this::recording)
              .withSaveOffset(100, LONG)
              .withRestartBackoff(LONG, LONG, 0, 0));
      awaitValue(() -> seen, it -> it.contains("2"));

      late.complete("1");

      assertThat(awaitFailure()).contains("mapAsyncUnordered");
      assertThat(offsets()).isEmpty();
      assertThat(isIncomplete()).isFalse();
      drop();
      seen.clear();
    }
  }

  @Test
  @DisplayName("a view whose offset has passed a late envelope says that it is incomplete")
  void overtakenByCommit() throws Exception {
    for (var type : OFFSET_TYPES) {
      var late = new CompletableFuture<String>();
      spawn(view(source(type, of("2").concat(Source.completionStage(late)))));
      awaitValue(() -> count("2"), Optional::isPresent);

      late.complete("1");

      assertThat(awaitFailure()).contains("mapAsyncUnordered", "then rebuild the projection");
      assertThat(isIncomplete()).isTrue();
      drop();
    }
  }

  @Test
  @DisplayName("a view does not count again what a source that ignores its offset repeats")
  void ignoredOffset() throws Exception {
    var projection = view(source(Offset::sequence, of("1", "2")));
    spawn(projection);
    awaitOffset(Offset.sequence(2));
    stopAll();

    spawn(projection);

    assertThat(awaitFailure()).contains("take effect twice");
    assertThat(count("1")).contains(1L);
    assertThat(isIncomplete()).isFalse();
  }

  @Test
  @DisplayName("a flow that duplicates an envelope fails before the offset is stored")
  void duplicatingFlow() throws Exception {
    var flow =
        FlowWithContext.<String, ProjectionContext>create()
            .mapConcat(it -> List.of(Done.done(), Done.done()));

    spawn(
        RaftProjection.atLeastOnceFlow(id, source(Offset::sequence, of("1")), flow)
            .withSaveOffset(100, LONG));

    assertThat(awaitFailure()).contains("must not reorder or duplicate");
    assertThat(offsets()).isEmpty();
  }
}
