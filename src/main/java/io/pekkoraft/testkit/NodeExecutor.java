package io.pekkoraft.testkit;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/**
 * The executor behind the dispatchers of a simulated {@link Node}, as configured in {@code
 * simulation.conf}. It runs their tasks in the single-threaded event loop of the simulation instead
 * of on a thread pool. A task on a blocking dispatcher ({@code blocks = on}) is first delayed by
 * the duration of a file operation on the node's disk.
 */
final class NodeExecutor extends ExecutorServiceConfigurator {
  private final Node node;
  private final boolean isBlocking;

  /**
   * Creates the executor for the node whose code is currently running. Pekko calls this constructor
   * by reflection.
   */
  public NodeExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    isBlocking = config.hasPath("blocks");
    node =
        Objects.requireNonNull(World.currentNode(), "NodeExecutor works only in a simulated node.");
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    return () -> new Service(node, isBlocking);
  }

  private static final class Service extends AbstractExecutorService {
    private final Node node;
    private final boolean isBlocking;
    private boolean isShutdown;

    private Service(Node node, boolean isBlocking) {
      this.node = node;
      this.isBlocking = isBlocking;
    }

    @Override
    public void execute(Runnable command) {
      if (isBlocking) {
        node.disk().runBlocking(node, command);
      } else {
        node.execute(command);
      }
    }

    @Override
    public void shutdown() {
      isShutdown = true;
    }

    @Override
    public List<Runnable> shutdownNow() {
      isShutdown = true;
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return isShutdown;
    }

    @Override
    public boolean isTerminated() {
      return isShutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return true;
    }
  }
}
