package io.pekkoraft.bench.application;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Counts the messages that the library sends from this node to other nodes, by their kind, such as
 * {@code Ping}, {@code PeerDelivery AppendEntries} or {@code ServiceRequest raft-placement}. The
 * messages of Pekko's remoting are not counted. Thread-safe.
 */
final class MessageCounts {
  /** The accessor that tells the messages of one class apart, if the class has one. */
  private static final ClassValue<Optional<Method>> DETAIL =
      new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
          return Stream.of(type.getMethods())
              .filter(method -> method.getName().matches("service|message"))
              .findFirst();
        }
      };

  private final Map<Kind, Long> counts = new ConcurrentHashMap<>();

  private record Kind(Class<?> type, String detail) {
    @Override
    public String toString() {
      return (type.getSimpleName() + " " + detail).trim();
    }
  }

  /** Whether messages of this kind are requests to a peer or a service, which get a reply. */
  static boolean isRequest(String kind) {
    return kind.startsWith("ServiceRequest") || kind.startsWith("ClientRequest");
  }

  void add(Object message) {
    var detail = DETAIL.get(message.getClass()).map(accessor -> detailOf(message, accessor));
    counts.merge(new Kind(message.getClass(), detail.orElse("")), 1L, Long::sum);
  }

  private static String detailOf(Object message, Method accessor) {
    try {
      var detail = accessor.invoke(message);
      return detail instanceof String service ? service : detail.getClass().getSimpleName();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the counts since the previous call. */
  Map<String, Long> drain() {
    var drained = new TreeMap<String, Long>();
    counts.keySet().forEach(kind -> drained.merge(kind.toString(), counts.remove(kind), Long::sum));
    return drained;
  }
}
