package io.pekkoraft.internal.core.transport.tcp;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.transport.outside.Dialer;
import io.pekkoraft.internal.core.transport.outside.Endpoint;
import io.pekkoraft.internal.core.transport.outside.Wire;
import io.pekkoraft.internal.core.transport.tls.ClientTls;
import io.pekkoraft.internal.core.transport.tls.NodeTls;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.NullMarked;

/** Opens the TCP connections of an outside client. It listens on no port. Thread-safe. */
@NullMarked
public final class ClientDialer implements Dialer {
  private static final int CONNECT_TIMEOUT_MILLIS = 3000;
  private static final ExtensionKey<Loops> LOOPS = new ExtensionKey<>(Loops::of);

  private final SocketImplementation sockets = SocketImplementation.best();
  private final Optional<Supplier<NodeTls.Handshake>> tls;
  private final EventLoops loops;
  private final Executor blockingExecutor;

  /** The event loops of an actor system. When they stop, they close their connections. */
  private record Loops(EventLoops loops) implements Extension {
    static Loops of(ActorSystem<?> system) {
      var loops = EventLoops.acquire(system.classicSystem().settings());
      system.getWhenTerminated().thenRun(loops::release);
      return new Loops(loops);
    }
  }

  /**
   * Creates a dialer with the TLS settings of the actor system.
   *
   * @throws IllegalArgumentException if a TLS file is invalid
   */
  public ClientDialer(ActorSystem<?> system) {
    this.tls = ClientTls.ofClient(system.settings().config());
    this.loops = LOOPS.apply(system).loops();
    this.blockingExecutor = RaftDispatchers.blocking(system);
  }

  @Override
  public void dial(Endpoint node, Consumer<Wire> onOpen, Wire.Receiver receiver) {
    // The name is looked up for each attempt, because the node's IP address may have changed.
    CompletableFuture.runAsync(() -> connect(node, onOpen, receiver), blockingExecutor)
        .exceptionally(failure -> {
          receiver.closed(describe(failure));
          return null;
        });
  }

  private void connect(Endpoint node, Consumer<Wire> onOpen, Wire.Receiver receiver) {
    var address = new InetSocketAddress(node.host(), node.port());
    if (address.isUnresolved()) {
      receiver.closed("The host name can't be resolved.");
      return;
    }
    var handshake = tls.map(Supplier::get);
    new Bootstrap()
        .group(loops.group())
        .channel(sockets.client())
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .handler(new Handler(receiver))
        .connect(address)
        .addListener((ChannelFuture attempt) -> {
          if (attempt.isSuccess()) {
            open(attempt.channel(), handshake, onOpen, receiver);
          } else {
            receiver.closed(describe(attempt.cause()));
          }
        });
  }

  private static void open(
      Channel channel,
      Optional<NodeTls.Handshake> handshake,
      Consumer<Wire> onOpen,
      Wire.Receiver receiver) {
    var kind = handshake.isPresent() ? ChannelWire.TLS_CLIENT : ChannelWire.PLAIN_CLIENT;
    var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {kind}), channel.voidPromise());
    handshake
        .map(it -> SessionCheckHandler.addTo(channel, it))
        .orElse(CompletableFuture.completedFuture(null))
        .thenRun(() -> onOpen.accept(new ChannelWire(channel)))
        .exceptionally(failure -> {
          receiver.closed(describe(failure) + " Check pekko-raft.tls on both sides.");
          var _ = channel.close();
          return null;
        });
  }

  private static String describe(Throwable failure) {
    return PrintableText.line(ExceptionCauses.unwrapped(failure).toString()) + ".";
  }

  private static final class Handler extends SimpleChannelInboundHandler<ByteBuf> {
    private final Wire.Receiver receiver;

    Handler(Wire.Receiver receiver) {
      this.receiver = receiver;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      receiver.received(bytes.nioBuffer());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      receiver.closed(
          "The node has closed the connection. If this persists, check its log, its release, and"
              + " that pekko-raft.tls.client-authority there has signed this client's"
              + " certificate.");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      receiver.closed(describe(failure));
      var _ = context.close();
    }
  }
}
