package io.pekkoraft.internal.transport.tcp;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;

/**
 * The Netty classes for one socket implementation. {@link #best} selects epoll if {@code
 * netty-transport-native-epoll} is available on this system, and otherwise the JDK's NIO.
 */
record Sockets(
    IoHandlerFactory ioHandlers,
    Class<? extends ServerChannel> server,
    Class<? extends Channel> client) {

  private static final long MAX_UNSENT_BYTES = 64 << 10;
  private static final int NIO_SEND_BUFFER_BYTES = 128 << 10;

  static Sockets best() {
    return hasEpoll()
        ? new Sockets(
            EpollIoHandler.newFactory(), EpollServerSocketChannel.class, EpollSocketChannel.class)
        : new Sockets(
            NioIoHandler.newFactory(), NioServerSocketChannel.class, NioSocketChannel.class);
  }

  private static boolean hasEpoll() {
    try {
      return Epoll.isAvailable();
    } catch (NoClassDefFoundError missing) {
      return false;
    }
  }

  EventLoopGroup newLoops(String threadName, int threads) {
    // Tasks may block only if there is a single loop. With several loops, a blocking task would
    // delay the groups on its loop even while the other loops are idle.
    var factory =
        threads == 1
            ? PeerEventLoop.threads(threadName)
            : new DefaultThreadFactory(threadName, true);
    return new MultiThreadIoEventLoopGroup(threads, factory, ioHandlers) {
      @Override
      protected IoEventLoop newChild(Executor thread, IoHandlerFactory io, Object... arguments) {
        return new PeerEventLoop(this, thread, io);
      }
    };
  }

  /**
   * Sets {@code TCP_USER_TIMEOUT}, which closes a connection if sent data is not acknowledged
   * within {@code millis}. Has no effect without epoll. The operating system's timeout then
   * applies, which may be many minutes.
   */
  void setTcpUserTimeout(Bootstrap bootstrap, int millis) {
    if (client != NioSocketChannel.class) { // Epoll's classes may be missing.
      bootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, millis);
    }
  }

  /**
   * Limits the bytes that wait in the operating system, where no heartbeat can overtake them. NIO
   * can limit only the whole buffer, which also limits the bytes per round trip.
   */
  void limitUnsentBytes(Bootstrap bootstrap) {
    if (client == NioSocketChannel.class) {
      bootstrap.option(ChannelOption.SO_SNDBUF, NIO_SEND_BUFFER_BYTES);
    } else {
      bootstrap.option(EpollChannelOption.TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
    }
  }
}
