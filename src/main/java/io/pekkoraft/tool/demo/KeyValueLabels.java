package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.KeyValue.IdempotentWrite;
import io.pekkoraft.tool.demo.KeyValue.Put;
import io.pekkoraft.tool.demo.KeyValue.Remove;
import java.util.Optional;

/**
 * Labels of {@link KeyValue} commands for the dashboard. A label shows the key, never the value.
 */
public final class KeyValueLabels {
  private KeyValueLabels() {}

  /**
   * Returns the label of a command; empty for an object that is not a command of {@link KeyValue}.
   */
  public static Optional<String> of(Object command) {
    if (command instanceof Put put) {
      return Optional.of("put " + put.key() + " (" + put.value().length + " B)");
    }
    if (command instanceof Remove remove) {
      return Optional.of("remove " + remove.key());
    }
    return command instanceof IdempotentWrite idempotentWrite
        ? of(idempotentWrite.command())
        : Optional.empty();
  }
}
