package io.pekkoraft.internal.core.transport.tcp;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.pekkoraft.internal.core.transport.tls.NodeTls;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A Netty handler that drops the inbound data of a TLS connection until the application's {@code
 * SSLEngineProvider} (Pekko Artery's extension point for TLS) has verified the TLS session. The
 * provider can reject a node after a successful handshake, for example because the node's
 * certificate belongs to another cluster. Closing the connection at that point is not enough,
 * because the rejected node may have sent data together with the last message of the handshake.
 */
final class SessionCheckHandler extends ChannelInboundHandlerAdapter {
  private static final AttributeKey<CompletableFuture<NodeTls.Handshake>> PREPARED =
      AttributeKey.valueOf(SessionCheckHandler.class, "prepared");

  private final NodeTls.Handshake tls;
  private final CompletableFuture<Void> verified = new CompletableFuture<>();

  private SessionCheckHandler(NodeTls.Handshake tls) {
    this.tls = tls;
  }

  /**
   * Adds a TLS handler and this session check to the pipeline of a connection.
   *
   * @return a future that completes when the other node's session has been verified. The future
   *     fails if the handshake or the verification fails, or if the connection is closed first
   */
  static CompletableFuture<Void> addTo(Channel channel, NodeTls.Handshake tls) {
    return addTo(channel, tls, new SslHandler(tls.engine()));
  }

  private static CompletableFuture<Void> addTo(
      Channel channel, NodeTls.Handshake tls, SslHandler sslHandler) {
    var check = new SessionCheckHandler(tls);
    // The SslHandler starts the handshake as soon as it is added, so the check must already be in
    // place. In the resulting pipeline, inbound data passes the SslHandler and then the check.
    channel.pipeline().addFirst(check).addFirst(sslHandler);
    // Fail the future when the channel closes, because an already closed channel starts no
    // handshake and so would never report a result.
    channel
        .closeFuture()
        .addListener(closed ->
            check.verified.completeExceptionally(
                new IOException("The connection was closed before the TLS handshake ended.")));
    return check.verified;
  }

  /**
   * Returns a handler for the server channel that creates the TLS engine for each accepted
   * connection. Creating an engine may block, so this is done on the thread that accepts
   * connections, where blocking is allowed.
   */
  static ChannelHandler acceptor(NodeTls tls) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object accepted) {
        var channel = (Channel) accepted;
        try {
          channel.attr(PREPARED).set(completedFuture(tls.inbound()));
        } catch (Exception e) {
          channel.attr(PREPARED).set(failedFuture(e));
        }
        context.fireChannelRead(channel);
      }
    };
  }

  /**
   * Adds TLS and the session check like {@link #addTo}, using the TLS engine that the {@link
   * #acceptor} has created for this inbound channel.
   *
   * @param handshakes runs the computations of the handshake
   */
  static CompletableFuture<Void> addToAccepted(Channel channel, Executor handshakes) {
    return channel
        .attr(PREPARED)
        .get()
        .thenCompose(tls -> addTo(channel, tls, new SslHandler(tls.engine(), handshakes)));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        checkSession();
      } else {
        verified.completeExceptionally(handshake.cause());
      }
    }
    context.fireUserEventTriggered(event);
  }

  private void checkSession() {
    try {
      tls.refusal().ifPresentOrElse(verified::completeExceptionally, () -> verified.complete(null));
      // The SSLEngineProvider may be written in Scala, and can then throw undeclared checked
      // exceptions.
    } catch (Exception e) {

      verified.completeExceptionally(e);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object data) {
    if (verified.isDone() && !verified.isCompletedExceptionally()) {
      context.fireChannelRead(data);
    } else {
      ReferenceCountUtil.release(data);
    }
  }
}
