package io.pekkoraft.internal.core.transport.outside;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's side of the connection of an outside client. The client names its group in a hello, and
 * then sends requests, which {@link ServedRequests} executes. The node sends its {@link GroupView}
 * on each tick, which also shows that it is alive.
 *
 * <p>The connection is closed if the client breaks the protocol, falls silent or stops reading. All
 * methods except {@link #isIdentified} must be called from one thread at a time.
 */
public final class ServedConnection implements Wire.Receiver {
  public static final Duration TICK = Duration.ofMillis(500);

  /** For how many ticks a client may send nothing, or accept nothing. */
  static final int MAX_IDLE_TICKS = 20;

  /** For how many ticks the bytes of one frame may trickle in. */
  static final int MAX_FRAME_TICKS = 120;

  private final ClientService service;
  private final Wire wire;
  private final Consumer<Throwable> onRejected;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final ByteBudget.Share notices;
  private volatile @Nullable ServedRequests requests;
  private int maxRequestBytes;
  private int ticksSinceBytes;
  private int ticksSinceFrame;
  private boolean isClosed;

  ServedConnection(ClientService service, Wire wire, Consumer<Throwable> onRejected) {
    this.service = service;
    this.wire = wire;
    this.onRejected = onRejected;
    this.reader =
        new FrameReader(this::maxFrameBytes, service.incompleteFrames.newShare(), this::onFrame);
    this.writer = new FrameWriter(wire);
    this.notices = service.notices.newShare();
  }

  /** Returns true once the client has been admitted. */
  public boolean isIdentified() {
    return requests != null;
  }

  private int maxFrameBytes() {
    return Math.clamp((long) maxRequestBytes + ClientFrames.MAX_OVERHEAD_BYTES, 0, 1 << 30);
  }

  @Override
  public void received(ByteBuffer bytes) {
    if (isClosed) {
      return;
    }
    ticksSinceBytes = 0;
    try {
      reader.read(bytes);
    } catch (ProtocolException e) {
      onRejected.accept(e);
      closed("rejected");
      ClientService.refuse(wire, String.valueOf(e.getMessage()));
    }
  }

  private void onFrame(byte type, ByteBuffer content) throws ProtocolException {
    ticksSinceFrame = 0;
    var served = requests;
    if (served == null) {
      onHello(type, content);
    } else if (type != ClientFrames.PING) {
      served.execute(type, ClientFrames.readHeader(content), content);
    }
  }

  private void onHello(byte type, ByteBuffer content) throws ProtocolException {
    if (type != ClientFrames.HELLO || content.getInt() != ClientFrames.VERSION) {
      throw new ProtocolException(
          "The node needs version " + ClientFrames.VERSION + " of the protocol for clients.");
    }
    var group = ClientFrames.readText(content);
    if (!service.tryAddClient()) {
      throw new ProtocolException(
          "The node accepts no further clients (pekko-raft.node.max-clients).");
    }
    var served = new ServedRequests(service, group, writer, this::sendNotice, onRejected);
    requests = served;
    sendView(served.group());
  }

  private void sendView(String group) {
    var served = service.groups.find(group);
    var view = served == null ? GroupView.UNKNOWN : served.view();
    // Never lower the limit, because requests that obey the previous view may be under way.
    maxRequestBytes = Math.max(maxRequestBytes, view.maxRequestBytes());
    sendNotice(ClientFrames.view(view));
  }

  /** Sends a frame that cannot be left out. May be called on any thread. */
  private void sendNotice(ByteBuffer frame) {
    if (!writer.offer(frame, notices)) {
      wire.close();
    }
  }

  /** Must be called once every {@link #TICK}. */
  public void tick() {
    var served = requests;
    if (++ticksSinceBytes > MAX_IDLE_TICKS
        || ++ticksSinceFrame > MAX_FRAME_TICKS
        || writer.tick() > MAX_IDLE_TICKS) {
      wire.close();
    } else if (served != null && !isClosed) {
      sendView(served.group());
    }
  }

  @Override
  public void closed(String reason) {
    if (!isClosed && isIdentified()) {
      service.removeClient();
    }
    isClosed = true;
    reader.discard();
  }
}
