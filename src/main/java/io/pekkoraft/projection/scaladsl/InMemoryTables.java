package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.projection.view.MemoryView;
import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.projection.View;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * The tables of a view in memory, to test a {@link ViewHandler} without a store or a projection. It
 * is the Scala twin of {@link io.pekkoraft.projection.javadsl.InMemoryTables}.
 *
 * @param <R> the type of the rows in the view's unnamed table
 */
public final class InMemoryTables<R> {
  private final MemoryView<R> view;

  private InMemoryTables(MemoryView<R> view) {
    this.view = view;
  }

  /**
   * Creates the empty tables of a view.
   *
   * @param system only serializes the rows and runs the handler. It needs no settings of this
   *     library, so that of a plain {@code ActorTestKit} will do
   */
  public static <R> InMemoryTables<R> of(ClassicActorSystemProvider system, View<R> view) {
    return new InMemoryTables<>(new MemoryView<>(system, view));
  }

  /**
   * Calls a handler as a projection would, so usually more than once, and commits its changes. It
   * blocks until then. If the handler throws or its changes can't be stored, this method throws the
   * same, and the tables stay as they were.
   */
  public <E> void process(ViewHandler<E, R> handler, E envelope) {
    view.commit(call -> handler.process(new ViewTransaction<>(TableCall.of(call)), envelope));
  }

  /**
   * Reads these tables, for assertions and for the code that queries the view. It never has to wait
   * for an event.
   */
  public ViewReader<R> reader() {
    return new ViewReader<>(view.reads());
  }
}
