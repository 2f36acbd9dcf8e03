package io.pekkoraft.internal.projection.admin;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Row;
import io.pekkoraft.internal.projection.admin.ProjectionApi.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Reads the state, the skipped events and the view rows of a projection for an operator. A view is
 * a set of tables in the event store that a projection fills. The reader also works on a node that
 * does not have the application's classes. {@code ProjectionAdmin} and the HTTP routes use this
 * class.
 *
 * <p>A returned stage fails with a {@link NoSuchElementException} if the projection, view or table
 * is known not to exist. This class is thread-safe.
 */
public final class ProjectionReader {
  /** The maximum number of rows that can be requested in one call of {@link #rows}. */
  public static final int MAX_PAGE_SIZE = 1000;

  private final ActorSystem<?> system;
  private final EventClient client;
  private final ProjectionMonitor monitor;
  private final Duration timeout;
  private final Executor callbacks;
  private final PayloadCodec codec;

  public ProjectionReader(ActorSystem<?> system, EventClient client, ProjectionMonitor monitor) {
    this.system = system;
    this.client = client;
    this.monitor = monitor;
    this.timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
  }

  /**
   * Returns the events that a projection has skipped (passed without processing them) since it was
   * created or rebuilt, oldest first. The stored list holds at most 1000 events. If the list has
   * overflowed, the projection's status reports {@code Gap.MISSED}.
   */
  public CompletionStage<List<SkippedEvent>> skipped(String name) {
    return forCaller(existing(name).thenCompose(skipsOf(name)::list));
  }

  /**
   * Returns a page of the rows of a table, in key order. A page may contain fewer than {@code
   * limit} rows if it reaches about 128 KiB.
   *
   * @param table the name of the table, or the empty string for a table that the application has
   *     declared without a name
   * @param within for a key that consists of several parts, the values of its first parts. Only
   *     rows with these values are returned. A number or an instant is written as in {@code 42} or
   *     {@code 2027-01-31T12:00:00Z}
   * @param prefix the prefix of the key, or of the key part that follows {@code within}. If that
   *     key or part is a number or an instant, the prefix must be its whole value. The empty string
   *     matches all rows
   * @param after the token from the previous page, or empty for the first page
   * @param limit the maximum number of rows, from 1 to {@link #MAX_PAGE_SIZE}
   * @return a stage that fails with an {@link IllegalArgumentException} if the key parts do not
   *     match the key type of the table or if the token is malformed, and with an {@link
   *     IllegalStateException} if the view has been dropped and created again since the first page
   *     was read
   * @throws IllegalArgumentException if the limit is out of range
   */
  public CompletionStage<RowPage> rows(
      String name,
      String table,
      List<String> within,
      String prefix,
      Optional<String> after,
      int limit) {
    if (limit < 1 || limit > MAX_PAGE_SIZE) {
      throw new IllegalArgumentException(
          "limit must be from 1 to " + MAX_PAGE_SIZE + ", but was " + limit + ".");
    }
    return forCaller(tableOf(name, table).thenCompose(it -> it.rows(within, prefix, after, limit)));
  }

  /**
   * Returns the row with the given key in a table, or empty if there is no such row.
   *
   * @param key all parts of the key, in the format described for {@link #rows}
   */
  public CompletionStage<Optional<Row>> row(String name, String table, List<String> key) {
    return forCaller(tableOf(name, table).thenCompose(it -> it.row(key)));
  }

  public ProjectionSkips skipsOf(String name) {
    return new ProjectionSkips(system, monitor, stored(name));
  }

  public CompletionStage<StoredTable> tableOf(String name, String table) {
    return withView(name)
        .thenApply(state -> new StoredTable(stored(name), state, table, codec, callbacks));
  }

  public CompletionStage<ProjectionState> existing(String name) {
    return stored(name)
        .state(Optional.empty())
        .thenApply(state -> {
          if (!state.header().exists()) {
            throw notFound("There is no projection " + name);
          }
          return state;
        });
  }

  /**
   * Returns the state of a projection, and fails if the store has recorded an instance of it but no
   * view. After a projection has been reset to process all events again, the store learns whether
   * there is a view only when an instance (the part of a projection that has one {@code
   * ProjectionId}) starts. This method therefore does not fail if no instance is recorded.
   */
  public CompletionStage<ProjectionState> withView(String name) {
    return existing(name)
        .thenApply(state -> {
          if (state.view().isEmpty() && !state.instances().isEmpty()) {
            throw notFound("Projection " + name + " has no view");
          }
          return state;
        });
  }

  public static NoSuchElementException notFound(String fact) {
    return new NoSuchElementException(
        PrintableText.line(fact) + ". `pekko-raft ctl projections` lists those that exist.");
  }

  public StoredProjection stored(String name) {
    return new StoredProjection(
        Objects.requireNonNull(name, "name must not be null"), client, timeout);
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }
}
