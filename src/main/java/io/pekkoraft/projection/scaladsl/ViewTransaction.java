package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.plugin.view.HandlerCall;
import io.pekkoraft.projection.View;
import scala.Function1;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/**
 * The rows of a view as one call of a {@link ViewHandler} sees them: with the changes of all
 * earlier envelopes, and its own. No method blocks. The keys that one call reads and the rows that
 * it writes must fit one Raft command: 190 KiB with the default of {@code
 * pekko-raft.proposals.max-command-size}.
 *
 * @param <R> the type of the rows
 */
public final class ViewTransaction<R> {
  private final HandlerCall<R> call;

  ViewTransaction(HandlerCall<R> call) {
    this.call = call;
  }

  /**
   * The row with a key. If it is not loaded yet, this ends the handler's call, which is repeated
   * with the row.
   *
   * @throws IllegalStateException if the row can't be deserialized
   */
  public Option<R> get(String key) {
    return OptionConverters.toScala(call.get(key));
  }

  /**
   * Inserts or replaces a row, with its index entries.
   *
   * @throws IllegalArgumentException if the row can't be serialized, or if it, its key or an
   *     indexed value exceeds the limits of a {@link View}
   */
  public void put(String key, R row) {
    call.put(key, row);
  }

  /**
   * Like {@link #get} and then {@link #put}. It is faster for a handler that changes many rows,
   * because they are all loaded together.
   *
   * @param initial takes the place of an absent row, and is passed to {@code change}, which must
   *     not modify it
   */
  public void update(String key, R initial, Function1<R, R> change) {
    call.update(key, initial, change::apply);
  }

  /** Deletes a row with its index entries, if there is one. */
  public void delete(String key) {
    call.delete(key);
  }
}
