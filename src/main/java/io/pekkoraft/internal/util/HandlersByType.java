package io.pekkoraft.internal.util;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The handlers of an application's commands or queries, by type. A handler for the exact class
 * takes precedence; otherwise the first added handler for a supertype is used.
 */
public final class HandlersByType<Handler> {
  private final String kind;
  private final Map<Class<?>, Handler> handlers;

  /**
   * @param kind {@code commands} or {@code queries}, for error messages
   */
  public HandlersByType(String kind) {
    this(kind, new LinkedHashMap<>());
  }

  private HandlersByType(String kind, Map<Class<?>, Handler> handlers) {
    this.kind = kind;
    this.handlers = handlers;
  }

  public HandlersByType<Handler> copy() {
    return new HandlersByType<>(kind, new LinkedHashMap<>(handlers));
  }

  /**
   * @throws IllegalArgumentException if the type has a handler already
   */
  public void add(Class<?> type, Handler handler) {
    if (handlers.putIfAbsent(type, handler) != null) {
      throw new IllegalArgumentException(
          "The state machine has two handlers for "
              + kind
              + " of type "
              + type.getName()
              + ". Remove one.");
    }
  }

  /**
   * @throws IllegalArgumentException if no handler was added for the type of {@code message}
   */
  public Handler of(Object message) {
    var exact = handlers.get(message.getClass());
    if (exact != null) {
      return exact;
    }
    for (var candidate : handlers.entrySet()) {
      if (candidate.getKey().isInstance(message)) {
        return candidate.getValue();
      }
    }
    throw new IllegalArgumentException(
        "The state machine has no handler for "
            + kind
            + " of type "
            + message.getClass().getName()
            + ". Add one.");
  }
}
