package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.outside.ClientAccess;
import io.pekkoraft.internal.core.transport.outside.ClientService;
import io.pekkoraft.internal.core.transport.tls.ClientTls;
import io.pekkoraft.internal.core.transport.tls.NodeTls;
import java.net.ProtocolException;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets outside clients share a node's port. The first byte of a connection selects either the
 * pipeline for nodes or the pipeline for clients. The two have no handler and no trusted authority
 * in common.
 *
 * <p>Anyone can open a connection, so the connections that have not identified themselves are
 * limited in time and number. The oldest is closed first, which lets a node in during a flood.
 */
@NullMarked
final class ClientPort {
  static final int MAX_UNIDENTIFIED = 512;
  private static final int IDENTIFY_SECONDS = 5;
  private static final String MAX_CLIENTS = "pekko-raft.node.max-clients";

  private final ClientService service;
  private final Optional<Supplier<NodeTls.Handshake>> tls;
  private final boolean nodesUseTls;
  private final BiConsumer<String, Throwable> onRejected;
  private final EventExecutorGroup threads;

  /** The open connections that may not have identified themselves yet, the oldest first. */
  private final SequencedSet<Channel> recent = new LinkedHashSet<>();

  ClientPort(
      ExtendedActorSystem system,
      TcpSettings settings,
      Optional<NodeTls> betweenNodes,
      BiConsumer<String, Throwable> onRejected) {
    var config = system.settings().config();
    var maxClients = config.getInt(MAX_CLIENTS);
    if (maxClients < 0) {
      throw new IllegalArgumentException(
          MAX_CLIENTS + " = " + maxClients + ": it must not be negative.");
    }
    this.service =
        new ClientService(
            SerializationExtension.get(system),
            ClientAccess.get(Adapter.toTyped(system)),
            new ClientService.Limits(
                maxClients,
                settings.maxFrameBytes() - NodeTransport.MAX_OVERHEAD_BYTES,
                Runtime.getRuntime().maxMemory() / 8));
    this.tls = ClientTls.ofNode(config, betweenNodes);
    this.nodesUseTls = betweenNodes.isPresent();
    this.onRejected = onRejected;
    // A thread starts when it is first needed.
    this.threads =
        new DefaultEventExecutorGroup(
            TcpSettings.threads(config),
            new DefaultThreadFactory("raft-clients-" + system.name(), true));
  }

  /** Takes over a new connection, and passes it to {@code asNode} unless a client is calling. */
  void accept(ChannelPipeline pipeline, Consumer<ChannelPipeline> asNode) {
    var channel = pipeline.channel();
    var timer =
        channel
            .eventLoop()
            .schedule(() -> closeUnlessIdentified(channel), IDENTIFY_SECONDS, TimeUnit.SECONDS);
    var oldest = remember(channel);
    if (oldest != null) {
      ChannelWire.runOn(oldest.eventLoop(), () -> closeUnlessIdentified(oldest));
    }
    channel
        .closeFuture()
        .addListener(_ -> {
          timer.cancel(false);
          forget(channel);
        });
    pipeline.addLast(new FirstByte(asNode));
  }

  private synchronized @Nullable Channel remember(Channel channel) {
    recent.add(channel);
    return recent.size() > MAX_UNIDENTIFIED ? recent.removeFirst() : null;
  }

  private synchronized void forget(Channel channel) {
    recent.remove(channel);
  }

  private void closeUnlessIdentified(Channel channel) {
    forget(channel);
    var node = channel.pipeline().get(InboundConnection.class);
    var client = channel.pipeline().get(ClientHandler.class);
    if (!(node != null && node.hasReceivedHello()) && !(client != null && client.isIdentified())) {
      new ChannelWire(channel).close();
    }
  }

  private final class FirstByte extends ChannelInboundHandlerAdapter {
    private final Consumer<ChannelPipeline> asNode;

    FirstByte(Consumer<ChannelPipeline> asNode) {
      this.asNode = asNode;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      var bytes = (ByteBuf) message;
      var first = bytes.getByte(bytes.readerIndex());
      var pipeline = context.pipeline();
      if (first == ChannelWire.PLAIN_CLIENT || first == ChannelWire.TLS_CLIENT) {
        context.channel().config().setAutoRead(false);
        pipeline.replace(this, null, new Discard());
        acceptClient(context.channel(), first == ChannelWire.TLS_CLIENT, bytes.skipBytes(1));
      } else {
        pipeline.remove(this);
        asNode.accept(pipeline);
        pipeline.fireChannelRead(bytes); // From the head, where the TLS handler now is.
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      var _ = context.close();
    }
  }

  /** Drops what arrives on a connection that is refused, or that breaks while it is set up. */
  private static final class Discard extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ((ByteBuf) message).release();
      var _ = context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      var _ = context.close();
    }
  }

  private void acceptClient(Channel channel, boolean usesTls, ByteBuf rest) {
    var sender = "the client at " + channel.remoteAddress();
    Consumer<Throwable> reject = failure -> onRejected.accept(sender, failure);
    var thread = threads.next();
    if (usesTls ? tls.isEmpty() : nodesUseTls) {
      var reason =
          tls.isPresent()
              ? "The node requires TLS. Set the client's certificate in pekko-raft.tls."
              : "The node has no pekko-raft.tls.client-authority, which clients need with TLS.";
      rest.release();
      reject.accept(new ProtocolException(reason));
      ClientService.refuse(new ChannelWire(channel), reason);
    } else if (!usesTls) {
      serve(channel, Optional.empty(), rest, thread, reject);
    } else {
      CompletableFuture.supplyAsync(tls.orElseThrow(), thread)
          .thenAcceptAsync(
              handshake -> serve(channel, Optional.of(handshake), rest, thread, reject),
              channel.eventLoop())
          .exceptionally(failure -> {
            reject.accept(ExceptionCauses.unwrapped(failure));
            var _ = channel.close();
            return null;
          });
    }
  }

  private void serve(
      Channel channel,
      Optional<NodeTls.Handshake> handshake,
      ByteBuf rest,
      EventExecutor thread,
      Consumer<Throwable> reject) {
    if (!channel.isOpen()) {
      rest.release();
      return;
    }
    var connection = service.accept(new ChannelWire(channel), reject);
    var pipeline = channel.pipeline();
    pipeline.replace(Discard.class, null, new ClientHandler(connection, thread, reject));
    // The engine requires a certificate of the clients' authority, and passes no data on before.
    handshake.ifPresent(
        it -> pipeline.addFirst(new SslHandler(it.engine(), whileOpen(channel, thread))));
    pipeline.fireChannelRead(rest).fireChannelReadComplete();
  }

  /**
   * Returns the executor for the computations of a node's TLS handshake. Anyone can cause them, so
   * they must not run on the event loop, where they would delay heartbeats.
   */
  Executor handshakesOf(Channel channel) {
    return whileOpen(channel, threads.next());
  }

  /** Skips the work for closed connections, which would otherwise pile up during a flood. */
  private static Executor whileOpen(Channel channel, Executor thread) {
    return task ->
        thread.execute(() -> {
          if (channel.isOpen()) {
            task.run();
          }
        });
  }

  void close() {
    var _ = threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
