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
 * Reads a projection's state, skipped events and rows for an operator, also on a node that lacks
 * its classes. A stage fails with a {@link NoSuchElementException} if there is no such projection,
 * view or table. Thread-safe.
 */
public final class ProjectionReader {
  /** The maximum {@code limit} of a page. */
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
   * The events that a projection has skipped since it was created or rebuilt, oldest first. Only
   * the first 1000 are listed. After more, the status says that the projection is incomplete.
   */
  public CompletionStage<List<SkippedEvent>> skipped(String name) {
    return forCaller(existing(name).thenCompose(skipsOf(name)::list));
  }

  /**
   * A page of the rows of a table, in the order of their keys. A page also ends at about 128 KiB.
   *
   * @param table its name; empty for the view's unnamed table
   * @param within the first parts of a compound key. A number or an instant is written as in {@code
   *     42} or {@code 2027-01-31T12:00:00Z}
   * @param prefix of the keys, or of the part after those; empty for all rows
   * @param after the token of the previous page; empty for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}
   * @return fails with an {@link IllegalArgumentException} if the parts don't fit the table's keys
   *     or the token is malformed, and with an {@link IllegalStateException} if the view was
   *     dropped since the first page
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
   * The row with a key in a table, if there is one.
   *
   * @param key all its parts, written as for {@link #rows}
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
        .thenApply(
            state -> {
              if (!state.header().exists()) {
                throw notFound("There is no projection " + name);
              }
              return state;
            });
  }

  /** After a rebuild, the store learns of the view only when an instance starts. */
  public CompletionStage<ProjectionState> withView(String name) {
    return existing(name)
        .thenApply(
            state -> {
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
