package io.pekkoraft.internal.transport.tcp;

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
 * this cluster. Closing the connection is not enough, because a node of another cluster may send
 * data together with the last message of the handshake.
 */
final class ClusterCheckHandler extends ChannelInboundHandlerAdapter {
  private final SslHandler sslHandler;
  private final CompletableFuture<Void> verified = new CompletableFuture<>();

  private ClusterCheckHandler(SslHandler sslHandler) {
    this.sslHandler = sslHandler;
  }

  /**
   * Adds TLS and this check to the pipeline of a connection.
   *
   * @return completes when the other node is known to belong to this cluster, and fails if the node
   *     belongs to another cluster or the handshake fails
   */
  static CompletableFuture<Void> addTo(Channel channel, SSLEngine engine) {
    var sslHandler = new SslHandler(engine);
    var check = new ClusterCheckHandler(sslHandler);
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
      NodeTls.requireSameCluster(sslHandler.engine().getSession());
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
