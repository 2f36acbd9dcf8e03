package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.util.concurrent.ScheduledFuture;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeTransport.Listener;
import java.io.IOException;
import java.io.NotSerializableException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler for a TCP connection that another node has opened. It verifies and decodes the
 * frames, and passes the messages to the transport's listener.
 *
 * <p>The first frame must be a {@link HelloFrame}, which identifies the sender. The connection is
 * closed if a frame is corrupt, or if a message names a different sender. A message that is intact
 * but cannot be deserialized is reported and skipped.
 */
final class InboundConnection extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(InboundConnection.class);

  /** How long a new connection may stay open before its {@link HelloFrame} arrives. */
  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(5);

  private final String self;
  private final FrameFormat format;
  private final FrameAssembler fragments;
  private final Listener listener;
  private final ProcessEndDetector processEndDetector;
  private final HelloExchange hellos;

  /** The address of the sending node, or null until its {@link HelloFrame} has arrived. */
  private String from;

  private ScheduledFuture<?> helloTimer;

  InboundConnection(
      String self,
      FrameFormat format,
      FrameAssembler fragments,
      Listener listener,
      ProcessEndDetector processEndDetector,
      HelloExchange hellos) {
    this.self = self;
    this.format = format;
    this.fragments = fragments;
    this.listener = listener;
    this.hellos = hellos;
    this.processEndDetector = processEndDetector;
  }

  boolean hasReceivedHello() {
    return from != null;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    helloTimer =
        context
            .executor()
            .schedule((Runnable) context::close, HELLO_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    helloTimer.cancel(false);
    fragments.close();
    if (from != null) {
      processEndDetector.inboundClosed(from);
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) throws IOException {
    FrameFormat.requireIntact(frame);
    var type = frame.readUnsignedByte();
    if (from == null) {
      from = readHello(type, frame);
      helloTimer.cancel(false);
      processEndDetector.inboundOpened(from);
    } else if (type == HelloFrame.TYPE) {
      readHello(type, frame);
    } else if (type == FrameAssembler.TYPE) {
      readFragment(frame, context);
    } else {
      readMessage(type, frame, context);
    }
  }

  private void readFragment(ByteBuf content, ChannelHandlerContext context) throws IOException {
    var frame = fragments.add(content);
    if (frame != null) {
      try {
        FrameFormat.requireIntact(frame);
        readMessage(frame.readUnsignedByte(), frame, context);
      } finally {
        frame.release();
      }
    }
  }

  private void readMessage(int type, ByteBuf frame, ChannelHandlerContext context)
      throws IOException {
    NodeMessage message;
    try {
      message = format.read(type, from, frame);
    } catch (NotSerializableException e) {
      listener.malformed(from, e);
      return;
    }
    if (!message.from().equals(from)) {
      throw new ProtocolException(
          "The node sent a message in the name of "
              + PrintableText.line(message.from())
              + ". Check which programs can connect to "
              + context.channel().localAddress()
              + ", or turn TLS on.");
    }
    listener.received(message);
  }

  private String readHello(int type, ByteBuf content) throws IOException {
    if (type != HelloFrame.TYPE) {
      throw new ProtocolException(
          "The first frame is not a hello. The sender is probably not a node of Pekko Raft.");
    }
    var hello = HelloFrame.read(ByteBufUtil.getBytes(content));
    if (!hello.to().equals(self)) {
      throw new ProtocolException(
          "The node tries to reach "
              + PrintableText.line(hello.to())
              + ", but this is "
              + self
              + ". Correct the address of this node in the settings of the other node, or"
              + " the settings of its own address on this node.");
    }
    // Reject control characters, because the address will appear in log lines.
    if (!PrintableText.isPrintable(hello.from())) {
      throw new ProtocolException(
          "The node's address "
              + PrintableText.line(hello.from())
              + " has control characters. Correct the address in the settings of that node.");
    }
    if (from != null && !from.equals(hello.from())) {
      throw new ProtocolException("The node sent a hello in the name of " + hello.from() + ".");
    }
    hellos.record(hello);
    return hello.from();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    var sender = from == null ? String.valueOf(context.channel().remoteAddress()) : from;
    if (failure instanceof ProtocolException || failure instanceof DecoderException) {
      listener.malformed(sender, failure);
    } else { // The connection may have been reset, for example, because the other node has stopped.
      LOG.debug("The connection from {} failed and is closed", sender, failure);
    }
    context.close();
  }
}
