package io.pekkoraft;

import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.javadsl.RaftProjection;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Provides a sample view (a read model in the event store) with the row keys "1", "2" and so on,
 * and a projection that fills the view. The projection's source just generates numbers, so a test
 * does not have to persist any events.
 */
public final class NumberedView {
  public static final ViewIndex<String, String> EMAIL = ViewIndex.text("email", row -> row);
  public static final View<String> VIEW = View.of("numbered", String.class).withIndex(EMAIL);

  private NumberedView() {}

  /**
   * Starts the projection.
   *
   * @param rows is asked at each start and restart
   */
  public static void fill(ActorSystem<?> system, IntSupplier rows) {
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of(VIEW.name(), "all"),
            new Numbers(rows),
            VIEW,
            (view, number) ->
                view.update(number.toString(), "@example.org", domain -> number + domain));
    system.systemActorOf(ProjectionBehavior.create(projection), VIEW.name(), Props.empty());
  }

  private static final class Numbers extends SourceProvider<Integer, Integer> {
    private final IntSupplier last;

    Numbers(IntSupplier last) {
      this.last = last;
    }

    @Override
    public CompletionStage<Source<Integer, NotUsed>> source(
        Supplier<CompletionStage<Optional<Integer>>> offset) {
      return offset
          .get()
          .thenApply(
              done -> Source.range(done.orElse(0) + 1, last.getAsInt()).concat(Source.never()));
    }

    @Override
    public Integer extractOffset(Integer number) {
      return number;
    }

    @Override
    public long extractCreationTime(Integer number) {
      return 0;
    }
  }
}
