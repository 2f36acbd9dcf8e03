package io.pekkoraft.internal.core.common.pekko;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Propagates the OpenTelemetry context from a request to its reply.
 *
 * <p>The OpenTelemetry Java agent follows actor messages and executor tasks, but it cannot follow a
 * request through this library's connections and batches. Without this class, a reply would have no
 * context, or the context of another request in the same batch, including the baggage of that
 * request's user.
 *
 * <p>The library does not depend on OpenTelemetry, and calls it by reflection. If OpenTelemetry is
 * absent, this class does nothing.
 */
public final class TraceContext {
  /**
   * The names under which OpenTelemetry's {@code Context} class is looked up, in order. The Java
   * agent's shaded copy comes first, because an application that runs with the agent does not need
   * to have the OpenTelemetry API.
   */
  private static final List<String> CLASS_NAMES =
      List.of(
          "io.opentelemetry.javaagent.shaded.io.opentelemetry.context.Context",
          "io.opentelemetry.context.Context");

  private static final Optional<Api> API =
      CLASS_NAMES.stream().flatMap(name -> find(name).stream()).findFirst();

  private record Api(Method current, Method wrapConsumer) {}

  private TraceContext() {}

  private static Optional<Api> find(String className) {
    try {
      var context = Class.forName(className);
      return Optional.of(
          new Api(
              context.getMethod("current"), context.getMethod("wrapConsumer", BiConsumer.class)));
    } catch (ReflectiveOperationException | LinkageError absent) {
      return Optional.empty();
    }
  }

  /**
   * Wraps a callback so that it runs in the OpenTelemetry context that is current now, regardless
   * of which thread calls it.
   */
  @SuppressWarnings("unchecked") // The wrapper has the type of the callback.
  public static <R> BiConsumer<R, Throwable> wrap(BiConsumer<R, Throwable> callback) {
    if (API.isEmpty()) {
      return callback;
    }
    try {
      var context = API.get().current().invoke(null);
      return (BiConsumer<R, Throwable>) API.get().wrapConsumer().invoke(context, callback);
    } catch (ReflectiveOperationException e) {
      // Continue without the context, because a tracing error must not fail a write.
      return callback;
    }
  }
}
