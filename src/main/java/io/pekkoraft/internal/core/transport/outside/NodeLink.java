package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.core.common.jackson.ActorRefSearch;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.request.ControlMessageFormat;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * One connection of an outside client to a node, from the attempt to open it until it closes. Each
 * request is answered once: by the node, or with an unknown outcome when the connection closes.
 * Thread-safe.
 */
final class NodeLink implements Wire.Receiver {
  /** For how many ticks a node may be silent. It sends its view on every second tick. */
  static final int MAX_SILENT_TICKS = 12;

  /** How many ticks the name lookup, the handshakes and the first view may take together. */
  private static final int MAX_OPENING_TICKS = 40;

  /** A share is a quarter of its budget, so 16 MiB may wait to be sent. */
  private static final long BUDGET_BYTES = 64 << 20;

  private final Endpoint node;
  private final String group;
  private final Runnable onChange;
  private final PekkoCommandCodec decoder;
  private final ControlMessageFormat controls;
  private final FrameReader reader;
  private final ByteBudget.Share unsent = new ByteBudget(BUDGET_BYTES).newShare();
  private final Map<Long, Consumer<StatusReply<?>>> pending = new ConcurrentHashMap<>();
  private final AtomicInteger silentTicks = new AtomicInteger();
  private volatile @Nullable Wire wire;
  private volatile @Nullable FrameWriter writer;
  private volatile @Nullable GroupView view;
  private volatile @Nullable String whyClosed;

  /**
   * Creates a link that waits for its connection.
   *
   * @param onChange called when the view has changed or the connection has closed
   */
  NodeLink(
      Endpoint node,
      String group,
      Serialization serialization,
      int maxFrameBytes,
      Runnable onChange) {
    this.node = node;
    this.group = group;
    this.onChange = onChange;
    this.decoder = new PekkoCommandCodec(serialization);
    this.controls = new ControlMessageFormat(serialization);
    this.reader =
        new FrameReader(
            () -> maxFrameBytes, new ByteBudget(BUDGET_BYTES).newShare(), this::onFrame);
  }

  /** Returns the last view of the node, or null if it has sent none. */
  @Nullable GroupView view() {
    return view;
  }

  /** Returns why the connection has closed, or null if it has not. */
  @Nullable String whyClosed() {
    return whyClosed;
  }

  void opened(Wire opened) {
    var frames = new FrameWriter(opened);
    frames.offer(ClientFrames.hello(group), unsent);
    writer = frames;
    wire = opened;
    if (whyClosed != null) {
      opened.close();
    }
  }

  void send(long number, ByteBuffer frame, Consumer<StatusReply<?>> onReply) {
    pending.put(number, onReply);
    var frames = writer;
    // Checked after the request is registered, so that a concurrent close cannot miss it.
    if (whyClosed != null || frames == null) {
      fail(number, connectionLost());
    } else if (!frames.offer(frame, unsent)) {
      fail(number, new Overloaded("Too many requests are waiting to be sent to " + node + "."));
    }
  }

  void tick() {
    var frames = writer;
    if (silentTicks.incrementAndGet() > (view == null ? MAX_OPENING_TICKS : MAX_SILENT_TICKS)) {
      closed("The node does not answer.");
    } else if (frames != null && view != null) {
      frames.offer(ClientFrames.ping(), unsent);
    }
  }

  @Override
  public void received(ByteBuffer bytes) {
    if (whyClosed != null) {
      return;
    }
    silentTicks.set(0);
    try {
      reader.read(bytes);
    } catch (ProtocolException e) {
      closed(
          e.getMessage()
              + " Check that this is the port of Pekko Raft, and that the node has the same"
              + " pekko-raft.node.tcp.max-frame-size.");
    }
  }

  private void onFrame(byte type, ByteBuffer in) throws ProtocolException {
    switch (type) {
      case ClientFrames.RESULT -> answer(in.getLong(), readResult(in));
      case ClientFrames.REPLY -> answer(in.getLong(), readReply(in));
      case ClientFrames.BUSY -> fail(in.getLong(), busy(in.get() != 0));
      case ClientFrames.VIEW -> onView(ClientFrames.readView(in));
      case ClientFrames.REFUSED -> closed(PrintableText.line(ClientFrames.readText(in)));
      default -> throw new ProtocolException("A frame has the unknown type " + type + ".");
    }
  }

  private void onView(GroupView latest) {
    if (!latest.equals(view)) {
      view = latest;
      onChange.run();
    }
  }

  private StatusReply<?> readResult(ByteBuffer in) {
    var index = LogIndex.of(in.getLong());
    try {
      var result = decoder.decodeResult(Bytes.wrap(ClientFrames.readRest(in)));
      return ActorRefSearch.findsIn(result)
          ? StatusReply.error(
              new ResultLost("The request was executed. " + RequestPayloads.NO_ACTOR_REFS))
          : StatusReply.success(new IndexedResult<>(result, index));
    } catch (ApplicationFailure e) {
      return StatusReply.error(
          new ResultLost(
              "The request was executed, but this client can't deserialize its result: "
                  + e.getMessage()));
    }
  }

  private StatusReply<?> readReply(ByteBuffer in) {
    try {
      return controls.readReply(ClientFrames.readRest(in));
    } catch (IOException e) {
      return StatusReply.error(
          new OutcomeUnknown("The reply of " + node + " can't be read: " + e.getMessage()));
    }
  }

  private RaftException busy(boolean wasExecuted) {
    return wasExecuted
        ? new OutcomeUnknown(node + " had no memory for the reply.")
        : new Overloaded(node + " has no memory for further requests of clients. Try again later.");
  }

  private void fail(long number, RaftException failure) {
    answer(number, StatusReply.error(failure));
  }

  private void answer(long number, StatusReply<?> reply) {
    var onReply = pending.remove(number);
    if (onReply != null) {
      onReply.accept(reply);
    }
  }

  private RaftException connectionLost() {
    return new OutcomeUnknown("The connection to " + node + " has closed. " + whyClosed);
  }

  @Override
  public void closed(String reason) {
    if (whyClosed != null) {
      return;
    }
    whyClosed = reason;
    var open = wire;
    if (open != null) {
      open.close();
    }
    onChange.run();
    var lost = connectionLost();
    List.copyOf(pending.keySet()).stream().sorted().forEach(number -> fail(number, lost));
  }
}
