package io.pekkoraft.internal.core.common.handler;

import com.typesafe.config.Config;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.MonitorableThreadFactory;

/**
 * The executor of {@code pekko-raft.handler-dispatcher}, which starts a thread whenever none is
 * idle. In Pekko's own pools, enough blocked groups would make all other groups wait. The number of
 * peers bounds the number of threads.
 */
public final class HandlerThreads extends ExecutorServiceConfigurator {
  public HandlerThreads(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    ThreadFactory named =
        threads instanceof MonitorableThreadFactory it
            ? it.withName(it.name() + "-" + id)
            : threads;
    return () -> Executors.newCachedThreadPool(named);
  }
}
