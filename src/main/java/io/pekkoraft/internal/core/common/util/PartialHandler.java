package io.pekkoraft.internal.core.common.util;

import java.util.stream.Stream;

/** A handler that can tell, without running application code, which messages it supports. */
public interface PartialHandler {
  /** Thread-safe. */
  boolean supports(Object message);

  /** Returns the concrete classes that are known to be supported. Thread-safe. */
  default Stream<Class<?>> knownClasses() {
    return Stream.empty();
  }
}
