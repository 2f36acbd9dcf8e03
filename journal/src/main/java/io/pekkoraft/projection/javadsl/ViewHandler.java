package io.pekkoraft.projection.javadsl;

/**
 * The function with which a projection updates the rows of its view (a read model in the event
 * store) for one envelope. The changes are committed exactly once, together with the envelope's
 * offset.
 *
 * <p><b>The handler itself usually runs more than once for an envelope,</b> like the function in a
 * compare-and-set loop. It runs first to discover which rows it reads, and runs again when those
 * rows have been loaded. It also runs again if another instance of the projection (for example, the
 * instance for another tag or range of slices) has changed those rows. The handler must therefore
 * depend only on its arguments, and have no side effects. To send messages or call services, use a
 * projection {@linkplain RaftProjection#atLeastOnce without a view}.
 *
 * @param <E> the type of the envelopes
 * @param <R> the type of the rows
 */
@FunctionalInterface
public interface ViewHandler<E, R> {
  /**
   * Reads and changes the rows of the view for one envelope. If this method throws an exception, or
   * its changes are invalid or too large to store, the changes are discarded, and the projection's
   * recovery strategy normally applies.
   *
   * @param rows the transaction through which the handler accesses the rows. It may be used only
   *     during this call, and only on the calling thread
   */
  void process(ViewTransaction<R> rows, E envelope) throws Exception;
}
