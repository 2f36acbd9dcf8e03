package io.pekkoraft.internal.core.common.util;

import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The handlers of an application's commands or queries, by type. A handler for the exact class
 * takes precedence; otherwise the handlers for supertypes are tried in the order in which they were
 * added.
 */
public final class HandlersByType<Handler> {
  private final String messageKind;
  private final Map<Class<?>, Handler> handlers;

  /**
   * Creates an empty set of handlers.
   *
   * @param messageKind the word {@code commands} or {@code queries}, for error messages
   */
  public HandlersByType(String messageKind) {
    this(messageKind, new LinkedHashMap<>());
  }

  private HandlersByType(String messageKind, Map<Class<?>, Handler> handlers) {
    this.messageKind = messageKind;
    this.handlers = handlers;
  }

  public HandlersByType<Handler> copy() {
    return new HandlersByType<>(messageKind, new LinkedHashMap<>(handlers));
  }

  /**
   * Adds the handler for messages of the given type.
   *
   * @throws IllegalArgumentException if the type already has a handler
   */
  public void add(Class<?> type, Handler handler) {
    if (handlers.putIfAbsent(type, handler) != null) {
      throw new IllegalArgumentException(
          "The state machine has two handlers for "
              + messageKind
              + " of type "
              + type.getName()
              + ". Remove one.");
    }
  }

  /** Returns the concrete classes among the types and their permitted subclasses. */
  public Stream<Class<?>> knownClasses() {
    return handlers.keySet().stream()
        .flatMap(HandlersByType::withPermittedSubclasses)
        .filter(type -> !Modifier.isAbstract(type.getModifiers()));
  }

  private static Stream<Class<?>> withPermittedSubclasses(Class<?> type) {
    return type.isSealed()
        ? Stream.concat(
            Stream.of(type),
            Stream.of(type.getPermittedSubclasses())
                .flatMap(HandlersByType::withPermittedSubclasses))
        : Stream.of(type);
  }

  public boolean supports(Object message) {
    return handlers.keySet().stream().anyMatch(type -> type.isInstance(message));
  }

  /**
   * Returns the handler for a command or query.
   *
   * @throws IllegalArgumentException if no handler was added for the class of {@code message} or
   *     for one of its supertypes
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
            + messageKind
            + " of type "
            + message.getClass().getName()
            + ". Add one.");
  }
}
