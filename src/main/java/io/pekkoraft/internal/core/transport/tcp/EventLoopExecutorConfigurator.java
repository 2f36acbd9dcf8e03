package io.pekkoraft.internal.core.transport.tcp;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.pekko.MailboxLookup;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.lang.Thread.UncaughtExceptionHandler;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.MonitorableThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Pekko executor that runs the actors of a dispatcher on the {@link EventLoops}, the Netty
 * threads that also serve the connections between nodes. {@code pekko-raft-node.conf} selects this
 * executor for the dispatcher of the Raft peers, so that fewer messages are handed from one thread
 * to another.
 *
 * <p>An actor and its children on the same dispatcher run on the same thread, so that messages
 * between a peer and the child actor that persists its Raft log do not wake another thread. An
 * actor that blocks delays everything else on its thread, so the executor logs a warning about slow
 * actors, at most once a minute.
 */
public final class EventLoopExecutorConfigurator extends ExecutorServiceConfigurator {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoopExecutorConfigurator.class);

  /** An actor counts as slow if one run of its mailbox takes longer than this. */
  private static final long MAX_RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final DispatcherPrerequisites prerequisites;

  /**
   * Creates the configurator. Pekko calls this constructor through reflection when a dispatcher's
   * configuration names this class as its executor.
   */
  public EventLoopExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    OptionalDependency.NETTY.requireFor("The event loops of pekko-raft.dispatcher");
    this.prerequisites = prerequisites;
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    var onFatalError = ((MonitorableThreadFactory) threads).exceptionHandler();
    return () -> new EventLoopExecutor(EventLoops.acquire(prerequisites.settings()), onFatalError);
  }

  private static final class EventLoopExecutor extends AbstractExecutorService {
    private final EventLoops loops;
    private final UncaughtExceptionHandler onFatalError;
    private final AtomicBoolean isShutdown = new AtomicBoolean();

    /**
     * The time of the last warning about a slow actor, according to {@link System#nanoTime}. The
     * initial value is the time at which this executor was created, which suppresses warnings in
     * the first minute. Actors can be slow during that time because the JVM is still loading their
     * classes.
     */
    private final AtomicLong lastWarningNanos = new AtomicLong(System.nanoTime());

    private EventLoopExecutor(EventLoops loops, UncaughtExceptionHandler onFatalError) {
      this.loops = loops;
      this.onFatalError = onFatalError;
    }

    @Override
    public void execute(Runnable task) {
      var loop =
          loops.size() > 1 && MailboxLookup.isMailbox(task)
              ? loops.loop(MailboxLookup.loopKey(task))
              : loops.current();
      loop.execute(() -> run(task));
    }

    /**
     * Runs a task, and passes a fatal error, such as an {@code OutOfMemoryError}, to Pekko. The
     * event loop itself would only log the error and continue.
     */
    private void run(Runnable task) {
      var startNanos = System.nanoTime();
      try {
        task.run();
      } catch (Throwable fatal) {
        onFatalError.uncaughtException(Thread.currentThread(), fatal);
      }
      if (MailboxLookup.isMailbox(task)) {
        warnIfSlow(task, startNanos);
      }
    }

    private void warnIfSlow(Runnable mailbox, long startNanos) {
      var endNanos = System.nanoTime();
      var last = lastWarningNanos.get();
      if (endNanos - startNanos > MAX_RUN_NANOS
          && endNanos - last > WARNING_INTERVAL_NANOS
          && lastWarningNanos.compareAndSet(last, endNanos)) {
        LOG.warn(
            "The actor {} kept an event loop thread busy for {} ms, which can delay other groups."
                + " Possible causes are a slow serializer, a callback that blocks, or a pause of"
                + " the JVM. If the cause can't be removed, set pekko-raft.dispatcher.executor ="
                + " fork-join-executor",
            MailboxLookup.actorPath(mailbox),
            TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos));
      }
    }

    @Override
    public void shutdown() {
      if (isShutdown.compareAndSet(false, true)) {
        loops.release();
      }
    }

    @Override
    public List<Runnable> shutdownNow() {
      shutdown();
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return isShutdown.get();
    }

    @Override
    public boolean isTerminated() {
      return isShutdown.get();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return true;
    }
  }
}
