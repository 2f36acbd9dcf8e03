package io.pekkoraft.projection.scaladsl;

/**
 * Changes the rows of a view for one envelope. It runs more than once for an envelope, so it must
 * have no other effect: see {@link io.pekkoraft.projection.javadsl.ViewHandler}.
 *
 * @param <E> the type of the envelopes
 * @param <R> the type of the rows
 */
@FunctionalInterface
public interface ViewHandler<E, R> {
  /**
   * Reads and changes rows.
   *
   * @param rows valid only during this call, on its thread
   */
  void process(ViewTransaction<R> rows, E envelope) throws Exception;
}
