package io.pekkoraft.internal.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.pekkoraft.tls.NodeTls;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Drops the data of a TLS connection until the handshake has shown that the other node belongs to
 * this cluster. Data of another cluster's node may arrive together with the end of the handshake.
 */
final class ClusterCheckHandler extends ChannelInboundHandlerAdapter {
  private final SslHandler handler;
  private final CompletableFuture<Void> verified = new CompletableFuture<>();

  private ClusterCheckHandler(SslHandler handler) {
    this.handler = handler;
  }

  /**
   * Encrypts a connection.
   *
   * @return completes when the other node is known to belong to this cluster, and fails if it does
   *     not
   */
  static CompletableFuture<Void> addTo(Channel channel, SSLEngine engine) {
    var handler = new SslHandler(engine);
    var check = new ClusterCheckHandler(handler);
    // The check is added first, because the SslHandler begins the handshake when it is added.
    channel.pipeline().addFirst(check).addFirst(handler);
    // No handshake begins if the channel is closed already.
    channel
        .closeFuture()
        .addListener(
            closed ->
                check.verified.completeExceptionally(
                    new IOException("The connection was closed before the TLS handshake ended.")));
    return check.verified;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        checkCluster();
      } else {
        verified.completeExceptionally(handshake.cause());
      }
    }
    context.fireUserEventTriggered(event);
  }

  private void checkCluster() {
    try {
      NodeTls.requireSameCluster(handler.engine().getSession());
      verified.complete(null);
    } catch (SSLException | RuntimeException e) {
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
