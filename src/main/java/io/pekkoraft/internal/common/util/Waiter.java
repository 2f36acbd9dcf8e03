package io.pekkoraft.internal.common.util;

import java.util.function.BooleanSupplier;

/** Lets a long task wait, and tells its owner what for. */
@FunctionalInterface
public interface Waiter {
  /**
   * Blocks until the condition holds, or throws to end the task.
   *
   * @param subject continues "It waits for"
   */
  void until(String subject, BooleanSupplier condition);
}
