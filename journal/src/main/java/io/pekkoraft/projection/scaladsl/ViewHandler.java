package io.pekkoraft.projection.scaladsl;

/**
 * The function with which a projection updates the rows of its view (a read model in the event
 * store) for one envelope. The handler usually runs more than once for an envelope, so it must have
 * no side effects. See {@link io.pekkoraft.projection.javadsl.ViewHandler} for details.
 *
 * @param <E> the type of the envelopes
 * @param <R> the type of the rows
 */
@FunctionalInterface
public interface ViewHandler<E, R> {
  /**
   * Reads and changes the rows of the view for one envelope. If this method throws an exception,
   * its changes are discarded, and the projection's recovery strategy normally applies.
   *
   * @param rows the transaction through which the handler accesses the rows. It may be used only
   *     during this call, and only on the calling thread
   */
  void process(ViewTransaction<R> rows, E envelope) throws Exception;
}
