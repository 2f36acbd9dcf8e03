package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the frames that are waiting to be sent over one connection, and decides the order in which
 * they are sent. All Raft groups share the connection, so with a plain FIFO queue, a large snapshot
 * of one group could delay the heartbeats of other groups long enough to cause elections.
 *
 * <p>Each frame belongs to a {@link MessageStream}, and the frames of a stream keep their order.
 * For example, each group has one stream for its snapshots and one for its log replication. The
 * scheduling rules are:
 *
 * <ul>
 *   <li>Urgent frames, such as heartbeats and votes, are sent first, unless earlier frames of their
 *       stream are still waiting.
 *   <li>The streams with waiting frames take turns.
 *   <li>A large frame is split into fragments, and small frames of other streams are sent between
 *       the fragments. {@link FrameAssembler} reassembles the frame on the receiving node. On a
 *       fast link, only frames above {@link #MAX_WHOLE_BYTES} are split.
 * </ul>
 *
 * <p>The size of the queue is limited, so the caller must call {@link #admit} before it adds a
 * frame. Thread-safe.
 */
final class SendQueue {
  /**
   * The total number of bytes in the streams' backlogs beyond which the queue accepts only urgent
   * frames, and frames of streams whose backlog is smaller than {@link #SHORT_LANE_BYTES}.
   */
  static final int SOFT_LIMIT_BYTES = 8 << 20;

  private static final int HARD_LIMIT_BYTES = 2 * SOFT_LIMIT_BYTES;
  private static final int SHORT_LANE_BYTES = 256 << 10;
  private static final int MAX_URGENT_BYTES = 4 << 20;

  /**
   * The largest frame that a fast link carries unsplit, which saves a copy and a checksum on each
   * side. A full batch of log entries fits.
   */
  static final int MAX_WHOLE_BYTES = 160 << 10;

  private final Backlog urgent = new Backlog(MessageStream.CONTROL);
  private final Map<MessageStream, Backlog> backlogs = new HashMap<>();

  // Each entry of the backlogs map is in exactly one of these two queues, depending on whether its
  // first frame is sent whole (small) or in fragments (large).
  private final Deque<Backlog> small = new ArrayDeque<>();
  private final Deque<Backlog> large = new ArrayDeque<>();

  private long backlogBytes;
  private long smallBytesSinceFragment;
  private boolean isClosed;

  private static final class Backlog {
    private final MessageStream stream;
    private final Deque<ByteBuf> frames = new ArrayDeque<>();
    private long bytes;

    /**
     * True if {@link #admit} has rejected a non-urgent frame of this stream and the receiver cannot
     * use data that follows a gap. Further non-urgent frames are then rejected until the backlog is
     * empty, because they would only waste bandwidth.
     */
    private boolean hasGap;

    private Backlog(MessageStream stream) {
      this.stream = stream;
    }
  }

  /**
   * Returns true if the queue accepts a frame of the given stream. The queue accepts a frame if it
   * has room, with one exception. The receiver of a {@linkplain MessageStream#isContiguous
   * contiguous} stream cannot use data that follows a dropped frame. If a non-urgent frame of such
   * a stream is rejected while earlier non-urgent frames of the stream are waiting, the following
   * non-urgent frames are therefore also rejected until the stream's backlog of waiting frames is
   * empty.
   */
  synchronized boolean admit(MessageStream stream, boolean isUrgent) {
    var backlog = backlogs.get(stream);
    if (isUrgent && backlog == null) {
      return urgent.bytes < MAX_URGENT_BYTES;
    }
    if (isUrgent || backlog == null) {
      return backlogBytes < HARD_LIMIT_BYTES;
    }
    var limit = backlog.bytes < SHORT_LANE_BYTES ? HARD_LIMIT_BYTES : SOFT_LIMIT_BYTES;
    var isAdmitted = !backlog.hasGap && backlogBytes < limit;
    backlog.hasGap = !isAdmitted && stream.isContiguous();
    return isAdmitted;
  }

  /**
   * Adds a frame for which {@link #admit} has returned true. The queue takes ownership of the
   * buffer.
   */
  synchronized void add(MessageStream stream, boolean isUrgent, ByteBuf frame) {
    if (isClosed) {
      frame.release();
      return;
    }
    var backlog =
        isUrgent
            ? backlogs.getOrDefault(stream, urgent)
            : backlogs.computeIfAbsent(stream, Backlog::new);
    backlog.frames.addLast(frame);
    backlog.bytes += frame.readableBytes();
    if (backlog != urgent) {
      backlogBytes += frame.readableBytes();
      if (backlog.frames.size() == 1) {
        queueUp(backlog);
      }
    }
  }

  /**
   * Removes and returns the next frame or fragment to send, or returns null if the queue is empty.
   * The caller must release the buffer.
   *
   * @param isLinkFast whether frames of up to {@link #MAX_WHOLE_BYTES} may be sent unsplit
   */
  synchronized @Nullable ByteBuf poll(boolean isLinkFast) {
    if (!urgent.frames.isEmpty()) {
      urgent.bytes -= urgent.frames.getFirst().readableBytes();
      return urgent.frames.removeFirst();
    }
    if (!small.isEmpty()
        && (large.isEmpty() || smallBytesSinceFragment < FrameAssembler.MAX_BYTES)) {
      return takeSmallFrame();
    }
    return large.isEmpty() ? null : takeFragment(isLinkFast);
  }

  private ByteBuf takeSmallFrame() {
    var backlog = small.removeFirst();
    var frame = backlog.frames.removeFirst();
    backlog.bytes -= frame.readableBytes();
    backlogBytes -= frame.readableBytes();
    smallBytesSinceFragment += frame.readableBytes();
    queueUp(backlog);
    return frame;
  }

  private ByteBuf takeFragment(boolean isLinkFast) {
    var backlog = large.getFirst();
    var frame = backlog.frames.getFirst();
    var size = frame.readableBytes();
    ByteBuf fragment;
    if (isLinkFast && frame.readerIndex() == 0 && size <= MAX_WHOLE_BYTES) {
      fragment = frame.readRetainedSlice(size);
    } else {
      size = Math.min(size, FrameAssembler.MAX_BYTES);
      fragment = FrameFormat.write(FrameAssembler.TYPE, frame.readSlice(size));
    }
    backlog.bytes -= size;
    backlogBytes -= size;
    // After an unsplit frame, the small frames get as large a turn.
    smallBytesSinceFragment = Math.min(0, FrameAssembler.MAX_BYTES - size);
    if (!frame.isReadable()) {
      backlog.frames.removeFirst().release();
      queueUp(large.removeFirst());
    }
    return fragment;
  }

  private void queueUp(Backlog backlog) {
    if (backlog.frames.isEmpty()) {
      backlogs.remove(backlog.stream);
    } else {
      (backlog.frames.getFirst().readableBytes() > FrameAssembler.MAX_BYTES ? large : small)
          .addLast(backlog);
    }
  }

  /** Releases all queued frames. Frames that are added after this call are dropped as well. */
  synchronized void close() {
    isClosed = true;
    urgent.frames.forEach(ByteBuf::release);
    urgent.frames.clear();
    backlogs.values().forEach(backlog -> backlog.frames.forEach(ByteBuf::release));
    backlogs.clear();
    small.clear();
    large.clear();
  }
}
