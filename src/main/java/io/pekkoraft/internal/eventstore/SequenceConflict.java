package io.pekkoraft.internal.eventstore;

/**
 * A request was based on an outdated sequence number or revision, because another writer has
 * changed or deleted the entity. The request had no effect.
 */
public final class SequenceConflict extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public SequenceConflict(String message) {
    super(message, null, false, false);
  }
}
