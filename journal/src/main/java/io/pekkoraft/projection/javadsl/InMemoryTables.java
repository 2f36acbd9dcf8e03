package io.pekkoraft.projection.javadsl;

import io.pekkoraft.internal.projection.view.MemoryView;
import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.projection.View;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * An in-memory implementation of the tables of a view (a read model), for testing a {@link
 * ViewHandler} without an event store or a running projection. The tables use the same code as the
 * event store for keys, indexes, queries and limits, and serialize each row. This class is
 * thread-safe.
 *
 * <pre>{@code
 * var tables = InMemoryTables.of(testKit.system(), SHOP);
 * tables.process(Shop::process, new CustomerRenamed("ann", "Ann Lee"));
 * var ann = tables.reader().table(CUSTOMERS).get("ann").toCompletableFuture().join();
 * }</pre>
 *
 * @param <R> the row type of the view's unnamed table, which is the table that {@link
 *     View#of(String, Class)} declares, or {@code Void} if the view has only named tables
 */
public final class InMemoryTables<R> {
  private final MemoryView<R> view;

  private InMemoryTables(MemoryView<R> view) {
    this.view = view;
  }

  /**
   * Creates empty in-memory tables for a view.
   *
   * @param system the actor system that serializes the rows and runs the handler. It needs no
   *     settings of this library, so the system of a plain {@code ActorTestKit} is sufficient
   */
  public static <R> InMemoryTables<R> of(ClassicActorSystemProvider system, View<R> view) {
    return new InMemoryTables<>(new MemoryView<>(system, view));
  }

  /**
   * Passes an envelope to a handler, and blocks until the handler's changes are committed to these
   * tables. As in a real projection, the handler is usually called more than once for the envelope,
   * because it first runs to discover which rows it reads, and runs again when they have been
   * loaded. Only the changes of the last call are committed, so the envelope takes effect once. If
   * the handler throws an exception or its changes cannot be stored, this method rethrows the
   * exception, and the tables are unchanged.
   */
  public <E> void process(ViewHandler<E, R> handler, E envelope) {
    view.commit(call -> handler.process(new ViewTransaction<>(TableCall.of(call)), envelope));
  }

  /**
   * Returns a reader for these tables, for use in assertions and in the code that queries the view.
   * The reader's {@code awaitEvent} and {@code awaitCurrent} methods complete immediately.
   */
  public ViewReader<R> reader() {
    return new ViewReader<>(view.reads());
  }
}
