package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Calls the internal classes of the library that the benchmark needs. It uses reflection, because
 * the same node must run on the builds that are compared, and version 0.3.0 had these classes in
 * other packages.
 */
final class Internals {
  private Internals() {}

  /**
   * @param layer the package that contains {@code name} since version 0.4.0
   */
  private static Class<?> find(String layer, String name) throws ClassNotFoundException {
    try {
      return Class.forName("io.pekkoraft.internal." + layer + "." + name);
    } catch (ClassNotFoundException olderBuild) {
      return Class.forName("io.pekkoraft.internal." + name);
    }
  }

  /** The status of the cluster, as {@code ctl status} gets it. */
  static JsonNode clusterStatus(ActorSystem<?> system) throws ReflectiveOperationException {
    var monitorClass = find("ops", "status.ClusterMonitor");
    var monitor = monitorClass.getMethod("get", ActorSystem.class).invoke(null, system);
    var status = (CompletionStage<?>) monitorClass.getMethod("status").invoke(monitor);
    return (JsonNode)
        find("ops", "adminapi.AdminJson")
            .getMethod("tree", Object.class)
            .invoke(null, status.toCompletableFuture().join());
  }

  /**
   * A setup that gives a node its usual connections, and passes each {@code NodeMessage} that the
   * node sends to the observer, on any thread.
   */
  static Setup observedTransport(Consumer<Object> observer) throws ReflectiveOperationException {
    var transportClass = find("core", "transport.NodeTransport");
    var newTransport =
        find("core", "transport.node.RaftNode")
            .getDeclaredMethod("newTransport", ExtendedActorSystem.class);
    newTransport.setAccessible(true);
    Function<ExtendedActorSystem, Object> factory =
        system -> {
          try {
            return Proxy.newProxyInstance(
                transportClass.getClassLoader(),
                new Class<?>[] {transportClass},
                observing(newTransport.invoke(null, system), observer));
          } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("The node's transport can't be created.", e);
          }
        };
    return (Setup)
        find("core", "transport.node.RaftNode$TransportSetup")
            .getConstructor(Function.class)
            .newInstance(factory);
  }

  private static InvocationHandler observing(Object transport, Consumer<Object> observer) {
    return (proxy, method, arguments) -> {
      if (method.getName().equals("send")) {
        observer.accept(arguments[1]);
      }
      try {
        return method.invoke(transport, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    };
  }
}
