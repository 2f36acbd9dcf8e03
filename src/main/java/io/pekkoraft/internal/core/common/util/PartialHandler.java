package io.pekkoraft.internal.core.common.util;

/** A handler that can tell, without running application code, which messages it supports. */
public interface PartialHandler {
  /** Thread-safe. */
  boolean supports(Object message);
}
