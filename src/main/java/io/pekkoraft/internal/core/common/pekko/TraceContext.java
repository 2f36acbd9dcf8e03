package io.pekkoraft.internal.core.common.pekko;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Carries OpenTelemetry's context from a request to its reply. The Java agent follows messages and
 * tasks, but neither our connections nor our batches. So without this class, a reply would have no
 * context, or that of another request in its batch, with that user's baggage.
 *
 * <p>The library does not depend on OpenTelemetry. Without it, this class does nothing.
 */
public final class TraceContext {
  /** The agent's copy comes first, because an application with the agent need not have the API. */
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

  /** Makes a callback run in the context that is current now, whichever thread calls it. */
  @SuppressWarnings("unchecked") // The wrapper has the type of the callback.
  public static <R> BiConsumer<R, Throwable> wrap(BiConsumer<R, Throwable> callback) {
    if (API.isEmpty()) {
      return callback;
    }
    try {
      var context = API.get().current().invoke(null);
      return (BiConsumer<R, Throwable>) API.get().wrapConsumer().invoke(context, callback);
    } catch (ReflectiveOperationException e) {
      return callback; // A fault of tracing must not fail a write.
    }
  }
}
