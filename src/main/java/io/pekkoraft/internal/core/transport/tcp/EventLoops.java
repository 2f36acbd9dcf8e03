package io.pekkoraft.internal.core.transport.tcp;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;

/**
 * The Netty event loop threads that read and write the library's connections in one actor system.
 * If the dispatcher of the Raft peers uses {@link EventLoopExecutorConfigurator}, these threads
 * also run the peers.
 *
 * <p>Because the transport and the dispatcher share the threads, the threads are reference-counted:
 * they stop when each {@link #acquire} has been matched by a {@link #release}.
 */
final class EventLoops {
  private static final Map<ActorSystem.Settings, EventLoops> RUNNING = new HashMap<>();

  /**
   * After the last release, the threads stop as soon as no task has been submitted for this many
   * milliseconds.
   */
  private static final int QUIET_PERIOD_MILLIS = 100;

  /**
   * The maximum time from the last release until the threads stop, even if tasks are still being
   * submitted.
   */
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
   * Returns the event loops of an actor system, and creates them if necessary. The caller must
   * {@link #release} them.
   *
   * @param settings the settings object of the actor system, which is used as the key that
   *     identifies the system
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

  /** Returns the event loop for a key. The same key always maps to the same loop. */
  EventLoop loop(int key) {
    return loops[Math.floorMod(key, loops.length)];
  }

  /**
   * Returns the event loop on whose thread the caller runs, or the first loop if the caller runs on
   * any other thread.
   */
  EventLoop current() {
    for (var loop : loops) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    return loops[0];
  }
}
