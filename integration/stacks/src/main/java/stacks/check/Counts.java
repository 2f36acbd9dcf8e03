package stacks.check;

import static stacks.check.Scenario.await;
import static stacks.check.Scenario.expect;

import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.javadsl.ViewReader;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * A view of the number of events of each counter. Without Pekko Projection it is readable, and
 * empty.
 */
public final class Counts {
  public record Row(int events) implements Counter.Message {}

  private static final ViewIndex<Row, Number> EVENTS = ViewIndex.number("events", Row::events);
  public static final View<Row> VIEW = View.of("counts", Row.class).withIndex(EVENTS);

  private static final boolean HAS_PROJECTION =
      Counts.class.getResource("/org/apache/pekko/projection/Projection.class") != null;

  /** Reads the view on a single node that lacks Pekko Projection. */
  public static void main(String[] arguments) {
    expect("Pekko Projection on the class path", false, HAS_PROJECTION);
    var node = ActorSystem.create(Behaviors.empty(), "reader");
    try {
      awaitRows(node, 0, new Row(1));
    } finally {
      node.terminate();
    }
  }

  static void startProjection(ActorSystem<?> node, String tag) throws ReflectiveOperationException {
    if (HAS_PROJECTION) {
      Class.forName("stacks.projection.CountsProjection")
          .getMethod("start", ActorSystem.class, String.class)
          .invoke(null, node, tag);
    }
  }

  /** Waits until the index has a row that many times, and expects no other rows. */
  static void awaitRows(ActorSystem<?> node, int count, Row row) {
    var reader = ViewReader.of(node, VIEW);
    var expected = HAS_PROJECTION ? count : 0;
    var query = VIEW.by(EVENTS).equalTo(row.events());
    await(
        Patterns.retry(
            () ->
                reader
                    .page(query, 100)
                    .thenApply(
                        page -> {
                          expect("the number of " + row, expected, page.rows().size());
                          return page;
                        }),
            600,
            Duration.ofMillis(100),
            node));
    expect(
        "all rows", expected, await(reader.stream(VIEW.byKey()).runWith(Sink.seq(), node)).size());
    expect("an absent row", Optional.empty(), await(reader.get("absent")));
  }
}
