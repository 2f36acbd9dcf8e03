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

/**
 * Drops the data of a TLS connection until the provider of the engine has verified the session.
 * Closing the connection is not enough, because a refused node may send data together with the last
 * message of the handshake.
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
   * Adds TLS and this check to the pipeline of a connection.
   *
   * @return completes when the other node is accepted, and fails otherwise
   */
  static CompletableFuture<Void> addTo(Channel channel, NodeTls.Handshake tls) {
    var sslHandler = new SslHandler(tls.engine());
    var check = new SessionCheckHandler(tls);
    // The check is added first, because the SslHandler begins the handshake when it is added.
    channel.pipeline().addFirst(check).addFirst(sslHandler);
    // No handshake begins if the channel is closed already.
    channel
        .closeFuture()
        .addListener(
            closed ->
                check.verified.completeExceptionally(
                    new IOException("The connection was closed before the TLS handshake ended.")));
    return check.verified;
  }

  /**
   * The handler of a server's channel that prepares the TLS of each accepted channel. It runs on
   * the accepting thread, which may block.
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

  /** Like {@link #addTo}, for a channel that the {@link #acceptor} has prepared. */
  static CompletableFuture<Void> addToAccepted(Channel channel) {
    return channel.attr(PREPARED).get().thenCompose(tls -> addTo(channel, tls));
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
    } catch (Exception e) { // Scala code also throws checked exceptions.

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
