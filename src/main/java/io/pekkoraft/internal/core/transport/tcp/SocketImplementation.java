package io.pekkoraft.internal.core.transport.tcp;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultithreadEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.timeout.IdleState;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.RejectedExecutionHandler;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The Netty channel classes, event loops and socket options of one socket implementation. {@link
 * #best} selects epoll if {@code netty-transport-native-epoll} is available on this system, and
 * otherwise the JDK's NIO.
 *
 * <p>This record also hides the differences between Netty 4.1 and 4.2. The application chooses the
 * version, but the library is compiled against 4.1, so classes that exist only in 4.2 are accessed
 * through reflection.
 */
record SocketImplementation(
    Class<? extends ServerChannel> server, Class<? extends Channel> client) {

  private static final long MAX_UNSENT_BYTES = 64 << 10;
  private static final int NIO_SEND_BUFFER_BYTES = 128 << 10;
  private static final long MAX_TASK_MILLIS = 1;

  private static final boolean IS_NETTY_4_2 = hasClass("io.netty.channel.IoHandler");

  /**
   * Returns the epoll implementation if it is available, and otherwise the NIO implementation.
   *
   * @throws IllegalStateException if the application mixes core modules of Netty 4.1 and 4.2
   */
  static SocketImplementation best() {
    requireOneRelease();
    return hasEpoll()
        ? new SocketImplementation(EpollServerSocketChannel.class, EpollSocketChannel.class)
        : new SocketImplementation(NioServerSocketChannel.class, NioSocketChannel.class);
  }

  private static void requireOneRelease() {
    var versions =
        Stream.<Class<?>>of(AttributeKey.class, ByteBuf.class, Channel.class, IdleState.class)
            .map(type -> type.getPackage().getImplementationVersion())
            .filter(Objects::nonNull)
            .distinct()
            .toList();
    if (versions.stream().map(version -> version.startsWith("4.1.")).distinct().count() > 1) {
      throw new IllegalStateException(
          String.format(
              Locale.ROOT,
              "The application mixes modules of Netty %s. Pekko Raft runs on 4.1 and on 4.2, but"
                  + " the modules must match. Declare netty-handler without a version, under the"
                  + " BOM of Spring Boot or io.netty:netty-bom.",
              versions));
    }
  }

  /**
   * Returns true if the epoll module is present, matches the Netty version (4.1 or 4.2), and works
   * on this system. The version is checked because another library may have added the epoll module
   * of 4.1 to an application that uses Netty 4.2, or the reverse.
   */
  private static boolean hasEpoll() {
    return hasClass("io.netty.channel.epoll.Epoll")
        && hasClass("io.netty.channel.epoll.EpollIoHandler") == IS_NETTY_4_2
        && isOf41(UnixChannel.class) == isOf41(Channel.class)
        && Epoll.isAvailable()
        && hasMatchingNativeLibrary();
  }

  /**
   * Returns true if epoll's native library has the functions that the module {@code
   * netty-transport-native-unix-common} calls. An older library may lack some of them. Netty
   * reports such a library as available, but every connection then fails.
   */
  private static boolean hasMatchingNativeLibrary() {
    try {
      Class.forName("io.netty.channel.unix.Errors", true, Channel.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }

  private static boolean isOf41(Class<?> type) {
    return String.valueOf(type.getPackage().getImplementationVersion()).startsWith("4.1.");
  }

  private static boolean hasClass(String name) {
    return Channel.class.getResource("/" + name.replace('.', '/') + ".class") != null;
  }

  private boolean isEpoll() {
    // Compare with the NIO class, because the epoll classes may be missing from the class path.
    return client != NioSocketChannel.class;
  }

  /**
   * Creates event loops that alternate between running their tasks and network I/O. A task that
   * blocks stalls everything else on its loop.
   */
  @SuppressWarnings("deprecation") // The event loop groups are deprecated only in Netty 4.2.
  EventLoopGroup newLoops(String threadName, int threads) {
    var factory = new DefaultThreadFactory(threadName, true);
    if (IS_NETTY_4_2) {
      return new MultithreadEventLoopGroup(threads, factory) {
        @Override
        protected EventLoop newChild(Executor thread, Object... unused)
            throws ReflectiveOperationException {
          return newLoopOf42(thread);
        }
      };
    }
    if (isEpoll()) {
      return new EpollEventLoopGroup(threads, factory);
    }
    return new NioEventLoopGroup(threads, factory);
  }

  /**
   * Creates a Netty 4.2 event loop that normally returns to network I/O after running tasks for
   * about {@link #MAX_TASK_MILLIS}. By default, such a loop runs tasks for up to 1 s before it
   * reads from the network. This library can run the actors of its Raft peers as tasks on these
   * loops, so busy actors could delay heartbeats beyond the election timeout. The shorter time is
   * passed to the loop's constructor so that it does not affect the application's own event loops.
   */
  private EventLoop newLoopOf42(Executor thread) throws ReflectiveOperationException {
    var handler = channelClass(isEpoll() ? "epoll.EpollIoHandler" : "nio.NioIoHandler");
    var handlers = handler.getMethod("newFactory").invoke(null);
    var constructor =
        channelClass("SingleThreadIoEventLoop")
            .getConstructor(
                channelClass("IoEventLoopGroup"),
                Executor.class,
                channelClass("IoHandlerFactory"),
                int.class,
                RejectedExecutionHandler.class,
                long.class);
    var reject = RejectedExecutionHandlers.reject();
    return (EventLoop)
        constructor.newInstance(null, thread, handlers, Integer.MAX_VALUE, reject, MAX_TASK_MILLIS);
  }

  private static Class<?> channelClass(String name) throws ClassNotFoundException {
    return Class.forName(Channel.class.getPackageName() + "." + name);
  }

  /**
   * Sets {@code TCP_USER_TIMEOUT}, which closes a connection if sent data is not acknowledged
   * within {@code millis}. Has no effect without epoll. The operating system's timeout then
   * applies, which may be many minutes.
   */
  void setTcpUserTimeout(Bootstrap bootstrap, int millis) {
    if (isEpoll()) {
      bootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, millis);
    }
  }

  /**
   * Limits the number of unsent bytes in the operating system's socket buffer, because a heartbeat
   * cannot overtake the bytes in that buffer. With epoll, only the unsent bytes are limited. NIO
   * can only limit the size of the whole send buffer, which also limits the number of bytes sent
   * per round trip.
   */
  void limitUnsentBytes(Bootstrap bootstrap) {
    if (!isEpoll()) {
      bootstrap.option(ChannelOption.SO_SNDBUF, NIO_SEND_BUFFER_BYTES);
    } else {
      bootstrap.option(EpollChannelOption.TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }
  }
}
