package io.pekkoraft.internal.core.transport.tcp;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.pekkoraft.internal.core.common.settings.TrustedNetwork;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.NodeAddress;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.NodeFormats;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessageSerializer;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.tls.NodeTls;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link NodeTransport} that sends messages over the library's own TCP connections, which use
 * less CPU time than Pekko's Artery remoting. The port on which a node listens follows from its
 * {@link NodeAddress}.
 *
 * <p>Two nodes communicate over two connections, one for each direction. {@link OutboundConnection}
 * is the sending side of a connection, and {@link InboundConnection} is the receiving side. {@link
 * FrameFormat} describes the wire format. The first frame on each connection is a {@link
 * HelloFrame}.
 */
public final class TcpTransport implements NodeTransport {
  private static final Logger LOG = LoggerFactory.getLogger(TcpTransport.class);
  private static final int CONNECT_TIMEOUT_MILLIS = 1000;

  /**
   * An outbound connection is closed if sent data is not acknowledged within this time. This
   * timeout applies only with epoll; see {@link SocketImplementation#setTcpUserTimeout}.
   */
  private static final int TCP_USER_TIMEOUT_MILLIS = 5000;

  private final String self;
  private final boolean isOnePort;
  private final long uid;
  private final TcpSettings settings;
  private final InetSocketAddress bindAddress;
  private final boolean isNetworkTrusted;
  private final Optional<SocketAddress> localAddress;
  private final Optional<NodeTls> tls;
  private final ClientPort clientPort;
  private final FrameFormat format;
  private final Executor blockingExecutor;
  private final SocketImplementation sockets = SocketImplementation.best();
  private final EventLoops loops;

  /**
   * The event loop that binds the port and accepts connections. It has its own thread, because
   * {@link #start} blocks until the port is bound and may itself run on a thread of {@link #loops}.
   */
  private final EventLoopGroup acceptLoop;

  private final ConcurrentMap<Address, OutboundConnection> outbound = new ConcurrentHashMap<>();

  /**
   * All open channels. Once this group is closed, it also closes each channel that is added later.
   */
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final ProcessEndDetector processEndDetector =
      new ProcessEndDetector(node -> this.listener.processEnded(node));
  private final HelloExchange hellos;
  private final ConnectionAdvice advice;
  private volatile Listener listener;

  /**
   * Creates the transport. The port is not bound until {@link #start} is called.
   *
   * @throws IllegalArgumentException if this node's Artery port plus the port offset is out of
   *     range, or if a certificate is invalid
   */
  public TcpTransport(ExtendedActorSystem system, Address self, long uid, TcpSettings settings) {
    this.self = self.toString();
    this.isOnePort = NodeAddress.isOnePort(self);
    this.uid = uid;
    this.hellos = new HelloExchange(this.self);
    this.settings = settings;
    this.advice = new ConnectionAdvice(settings, self);
    settings.port(self); // Throws if the port that other nodes would connect to is out of range.
    this.bindAddress = settings.bindAddress(system.settings().config(), self);
    this.isNetworkTrusted = TrustedNetwork.isDeclared(system.settings().config());
    this.localAddress = TcpSettings.localAddress(system.settings().config());
    this.format = new FrameFormat(new NodeMessageSerializer(system));
    this.blockingExecutor = RaftDispatchers.blocking(Adapter.toTyped(system));
    this.tls = NodeTls.of(system, settings.boundAddress(system.settings().config(), self));
    this.clientPort =
        new ClientPort(
            system, settings, tls, (from, cause) -> this.listener.malformed(from, cause));
    this.loops = EventLoops.acquire(system.settings());
    this.acceptLoop = sockets.newLoops("raft-accept-" + system.name(), 1);
    system.registerOnTermination(this::disconnect);
  }

  @Override
  public void start(Listener listener) {
    // An unresolved address fails below, with the reason.
    if (!isNetworkTrusted && !bindAddress.isUnresolved() && isOpenToAnyone()) {
      disconnect();
      throw OpenPorts.refusal(bindAddress, isOnePort);
    }
    this.listener = listener;
    var bootstrap = new ServerBootstrap();
    tls.map(SessionCheckHandler::acceptor).ifPresent(bootstrap::handler);
    var bindFuture =
        bootstrap
            .group(acceptLoop, loops.group())
            .channel(sockets.server())
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(initializer(this::accept))
            .bind(bindAddress)
            .awaitUninterruptibly();
    if (!bindFuture.isSuccess()) {
      disconnect();
      throw new IllegalStateException(
          "Can't listen on "
              + bindAddress.getHostString()
              + ":"
              + bindAddress.getPort()
              + " for other nodes. "
              + bindAdvice()
              + ": "
              + bindFuture.cause(),
          bindFuture.cause());
    }
    channels.add(bindFuture.channel());
  }

  private String bindAdvice() {
    if (!(bindAddress.getAddress() instanceof InetAddress host) || !OpenPorts.isOwn(host)) {
      return "The host is not an address of this machine. Correct it or, behind NAT, set "
          + (isOnePort ? "pekko-raft.node.tcp.bind-hostname" : "pekko.remote.artery.bind.hostname");
    }
    return isOnePort
        ? "If another process uses the port, stop that process or change pekko-raft.node.tcp.port"
        : "This port is the Artery port plus pekko-raft.node.tcp.port-offset. If another process"
            + " uses it, change the Artery port, or the offset on all nodes";
  }

  @Override
  public boolean isOpenToAnyone() {
    return OpenPorts.isOpen(bindAddress, tls);
  }

  @Override
  public Optional<Instant> certificateExpiry() {
    return tls.flatMap(NodeTls::expiry);
  }

  @Override
  public void disconnect() {
    if (!isClosed.compareAndSet(false, true)) {
      return;
    }
    outbound.values().forEach(OutboundConnection::close);
    channels.close().addListener(closed -> clientPort.close());
    acceptLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    loops.release();
  }

  private static ChannelInitializer<Channel> initializer(Consumer<ChannelPipeline> setup) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        setup.accept(channel.pipeline());
      }
    };
  }

  private void accept(ChannelPipeline pipeline) {
    channels.add(pipeline.channel());
    clientPort.accept(pipeline, this::setUpInbound);
  }

  private void setUpInbound(ChannelPipeline pipeline) {
    var connection =
        new InboundConnection(
            self,
            format,
            new FrameAssembler(settings.maxFrameBytes()),
            listener,
            processEndDetector,
            hellos);
    pipeline.addLast(
        new FrameDecoder(settings.maxFrameBytes(), connection::hasReceivedHello), connection);
    if (tls.isPresent()) {
      SessionCheckHandler.addToAccepted(
              pipeline.channel(), clientPort.handshakesOf(pipeline.channel()))
          .exceptionally(
              failure -> rejectInbound(pipeline.channel(), ExceptionCauses.unwrapped(failure)));
    }
  }

  private Void rejectInbound(Channel channel, Throwable failure) {
    listener.malformed(String.valueOf(channel.remoteAddress()), failure);
    channel.close();
    return null;
  }

  @Override
  public void send(Address node, NodeMessage message, int bytes) {
    var connection = outbound.get(node);
    if (connection == null) {
      connection = outbound.computeIfAbsent(node, this::newConnection);
    }
    if (message instanceof NodeMessage.Pong) {
      connection.skipBackoff();
    }
    var stream = MessageStream.of(message, bytes);
    var isUrgent = bytes == 0 || stream == MessageStream.CONTROL;
    if (connection.isReady(stream, isUrgent)) {
      connection.send(stream, isUrgent, format.write(message));
    } else {
      listener.notSent(node, message);
    }
  }

  /**
   * Returns true if there is a connection to the node and its send queue would accept a request.
   * This method is meant for tests.
   */
  boolean isReady(Address node) {
    var connection = outbound.get(node);
    return connection != null && connection.isReady(MessageStream.REQUESTS, false);
  }

  @Override
  public boolean isConnected(Address node) {
    var connection = outbound.get(node);
    return connection != null && connection.isConnected();
  }

  private OutboundConnection newConnection(Address node) {
    var newConnection =
        new OutboundConnection(
            connection -> connect(node, connection),
            reason -> warnUnreachable(node, reason),
            System::nanoTime);
    if (isClosed.get()) {
      newConnection.close();
    }
    return newConnection;
  }

  /**
   * Starts a connection attempt. The host name is resolved again for each attempt, because a
   * restarted node may have a different IP address.
   */
  private void connect(Address node, OutboundConnection connection) {
    CompletableFuture.runAsync(() -> resolveAndConnect(node, connection), blockingExecutor)
        .exceptionally(failure -> {
          onConnectFailed(node, connection, ExceptionCauses.unwrapped(failure));
          return null;
        });
  }

  private void resolveAndConnect(Address node, OutboundConnection connection) {
    var socketAddress = new InetSocketAddress(node.host().get(), settings.port(node));
    var handshake = tls.map(it -> it.outbound(node));
    var bootstrap = new Bootstrap();
    sockets.limitUnsentBytes(bootstrap);
    sockets.setTcpUserTimeout(bootstrap, TCP_USER_TIMEOUT_MILLIS);
    bootstrap
        .group(loops.group())
        .channel(sockets.client())
        // Disable Netty's resolver, because the host name was already looked up above. If that
        // lookup has failed, the resolver would repeat it and block the event loop.
        .disableResolver()
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .handler(initializer(this::setUpOutbound))
        .connect(socketAddress, localAddress.orElse(null))
        .addListener((ChannelFuture connectFuture) -> {
          if (!connectFuture.isSuccess()) {
            onConnectFailed(node, connection, connectFuture.cause());
            return;
          }
          var channel = connectFuture.channel();
          try {
            handshake.ifPresentOrElse(
                it -> secure(node, channel, it, connection),
                () -> sendHello(node, channel, connection));
          } catch (RuntimeException | LinkageError e) {
            channel.close();
            onConnectFailed(node, connection, e);
          }
        });
  }

  /**
   * Sets up the pipeline of an outbound connection. The pipeline needs no decoder, because the
   * other node sends no messages on this connection.
   */
  private void setUpOutbound(ChannelPipeline pipeline) {
    channels.add(pipeline.channel());
    pipeline.addLast(
        new ChannelInboundHandlerAdapter() {
          @Override
          public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            LOG.debug(
                "The connection to {} failed and is closed",
                context.channel().remoteAddress(),
                failure);
            context.close();
          }
        });
  }

  /**
   * Performs the TLS handshake, and sends the {@link HelloFrame} once the TLS session with the
   * other node has been verified.
   */
  private void secure(
      Address node, Channel channel, NodeTls.Handshake handshake, OutboundConnection connection) {
    SessionCheckHandler.addTo(channel, handshake)
        .whenComplete((done, failure) -> {
          if (failure == null) {
            sendHello(node, channel, connection);
          } else {
            channel.close();
            onConnectFailed(node, connection, failure);
          }
        });
  }

  private void sendHello(Address node, Channel channel, OutboundConnection connection) {
    channel
        .writeAndFlush(hellos.frameFor(node))
        .addListener((ChannelFuture writeFuture) -> {
          if (writeFuture.isSuccess()) {
            processEndDetector.outboundConnected(node);
            connection.connected(channel);
          } else {
            channel.close();
            onConnectFailed(node, connection, writeFuture.cause());
          }
        });
  }

  private void onConnectFailed(Address node, OutboundConnection connection, Throwable failure) {
    LOG.debug("Can't connect to node {}", node, failure);
    var isRefused =
        failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    if (isRefused) {
      processEndDetector.outboundRefused(node);
    }
    // A node that has not started yet refuses connections, and opens none of its own.
    connection.failed(failure.toString(), !isRefused || processEndDetector.hasInbound(node));
  }

  private void warnUnreachable(Address node, String reason) {
    LOG.warn(
        "Can't reach the peers on {}. {} This node keeps trying.",
        node,
        advice.about(node, Optional.of(reason), processEndDetector.hasInbound(node)));
  }

  @Override
  public String whyUnreachable(Address node) {
    var connection = Optional.ofNullable(outbound.get(node));
    var failure = connection.flatMap(OutboundConnection::failure);
    return failure.isEmpty() && !isConnected(node)
        ? "This node has no connection to it yet. Check that it is running."
        : advice.about(node, failure, processEndDetector.hasInbound(node));
  }

  @Override
  public void advertise(int activeFormat) {
    hellos.advertise(activeFormat, outbound);
  }

  @Override
  public Optional<NodeFormats> formatsOf(Address node) {
    return hellos.of(node);
  }

  @Override
  public void reconnect(Address node) {
    Optional.ofNullable(outbound.get(node)).ifPresent(OutboundConnection::reset);
  }

  @Override
  public String self() {
    return self;
  }

  @Override
  public long uid() {
    return uid;
  }

  @Override
  public int maxFrameBytes() {
    return settings.maxFrameBytes();
  }
}
