package io.pekkoraft.internal.core.transport.tcp;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;

/**
 * The threads that read and write the connections of an actor system. If the dispatcher of the
 * peers uses {@link EventLoopExecutorConfigurator}, these threads also run the peers. The threads
 * are reference-counted: they end when each {@link #acquire} has been followed by a {@link
 * #release}.
 */
final class EventLoops {
  private static final Map<ActorSystem.Settings, EventLoops> RUNNING = new HashMap<>();

  /** After the last release, the threads end as soon as no task has arrived for this time. */
  private static final int QUIET_PERIOD_MILLIS = 100;

  /** The maximum time from the last release until the threads end, even if tasks arrive. */
  private static final int MAX_SHUTDOWN_MILLIS = 5000;

  private final ActorSystem.Settings settings;
  private final EventLoopGroup group;
  private final EventLoop[] loops;
  private int referenceCount;

  private EventLoops(ActorSystem.Settings settings) {
    this.settings = settings;
    this.group =
        SocketImplementation.best()
            .newLoops("raft-loop-" + settings.name(), TcpSettings.threads(settings.config()));
    this.loops =
        StreamSupport.stream(group.spliterator(), false)
            .map(EventLoop.class::cast)
            .toArray(EventLoop[]::new);
  }

  /**
   * The threads of an actor system. The caller has to {@link #release} them.
   *
   * @param settings the settings of the actor system, which serve as its identity
   */
  static EventLoops acquire(ActorSystem.Settings settings) {
    synchronized (RUNNING) {
      var loops = RUNNING.computeIfAbsent(settings, EventLoops::new);
      loops.referenceCount++;
      return loops;
    }
  }

  void release() {
    synchronized (RUNNING) {
      referenceCount--;
      if (referenceCount > 0) {
        return;
      }
      RUNNING.remove(settings);
    }
    group.shutdownGracefully(QUIET_PERIOD_MILLIS, MAX_SHUTDOWN_MILLIS, TimeUnit.MILLISECONDS);
  }

  EventLoopGroup group() {
    return group;
  }

  int size() {
    return loops.length;
  }

  /** The loop for a key. The same key always gets the same loop. */
  EventLoop loop(int key) {
    return loops[Math.floorMod(key, loops.length)];
  }

  /** The loop on whose thread the caller runs; on any other thread, the first loop. */
  EventLoop current() {
    for (var loop : loops) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    return loops[0];
  }
}
