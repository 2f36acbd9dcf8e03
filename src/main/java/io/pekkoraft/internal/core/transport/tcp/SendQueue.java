package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The frames that wait for one connection, and the order in which they leave. Urgent frames, such
 * as heartbeats and votes, leave first, unless earlier frames of their {@link MessageStream} wait.
 * The lanes take turns. A large frame leaves in {@link FrameAssembler}, between which small frames
 * pass. Thread-safe.
 */
final class SendQueue {
  /** Beyond this total, the queue accepts only urgent frames, and frames for short lanes. */
  static final int SOFT_LIMIT_BYTES = 8 << 20;

  private static final int HARD_LIMIT_BYTES = 2 * SOFT_LIMIT_BYTES;
  private static final int SHORT_LANE_BYTES = 256 << 10;
  private static final int MAX_URGENT_BYTES = 4 << 20;

  private final Backlog urgent = new Backlog(MessageStream.CONTROL);
  private final Map<MessageStream, Backlog> backlogs = new HashMap<>();

  // Each of the backlogs is in one of these queues, by the size of its first frame.
  private final Deque<Backlog> small = new ArrayDeque<>();
  private final Deque<Backlog> large = new ArrayDeque<>();

  private long backlogBytes;
  private long smallBytesSinceFragment;
  private boolean isClosed;

  private static final class Backlog {
    private final MessageStream lane;
    private final Deque<ByteBuf> frames = new ArrayDeque<>();
    private long bytes;

    /** Whether a frame was dropped, so that further data would only waste the link. */
    private boolean hasGap;

    private Backlog(MessageStream lane) {
      this.lane = lane;
    }
  }

  /** Whether a frame may be added. A contiguous lane counts a refused frame as dropped. */
  synchronized boolean admit(MessageStream lane, boolean isUrgent) {
    var backlog = backlogs.get(lane);
    if (isUrgent && backlog == null) {
      return urgent.bytes < MAX_URGENT_BYTES;
    }
    if (isUrgent || backlog == null) {
      return backlogBytes < HARD_LIMIT_BYTES;
    }
    var limit = backlog.bytes < SHORT_LANE_BYTES ? HARD_LIMIT_BYTES : SOFT_LIMIT_BYTES;
    var isAdmitted = !backlog.hasGap && backlogBytes < limit;
    backlog.hasGap = !isAdmitted && lane.isContiguous();
    return isAdmitted;
  }

  /** Takes over a frame that was admitted. */
  synchronized void add(MessageStream lane, boolean isUrgent, ByteBuf frame) {
    if (isClosed) {
      frame.release();
      return;
    }
    var backlog =
        isUrgent
            ? backlogs.getOrDefault(lane, urgent)
            : backlogs.computeIfAbsent(lane, Backlog::new);
    backlog.frames.addLast(frame);
    backlog.bytes += frame.readableBytes();
    if (backlog != urgent) {
      backlogBytes += frame.readableBytes();
      if (backlog.frames.size() == 1) {
        queueUp(backlog);
      }
    }
  }

  /** Removes the next frame, which the caller has to release; null if there is none. */
  synchronized @Nullable ByteBuf poll() {
    if (!urgent.frames.isEmpty()) {
      urgent.bytes -= urgent.frames.getFirst().readableBytes();
      return urgent.frames.removeFirst();
    }
    if (!small.isEmpty()
        && (large.isEmpty() || smallBytesSinceFragment < FrameAssembler.MAX_BYTES)) {
      return takeSmallFrame();
    }
    return large.isEmpty() ? null : takeFragment();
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

  private ByteBuf takeFragment() {
    var backlog = large.getFirst();
    var frame = backlog.frames.getFirst();
    var size = Math.min(frame.readableBytes(), FrameAssembler.MAX_BYTES);
    var fragment = FrameFormat.write(FrameAssembler.TYPE, frame.readSlice(size));
    backlog.bytes -= size;
    backlogBytes -= size;
    smallBytesSinceFragment = 0;
    if (!frame.isReadable()) {
      backlog.frames.removeFirst().release();
      queueUp(large.removeFirst());
    }
    return fragment;
  }

  private void queueUp(Backlog backlog) {
    if (backlog.frames.isEmpty()) {
      backlogs.remove(backlog.lane);
    } else {
      (backlog.frames.getFirst().readableBytes() > FrameAssembler.MAX_BYTES ? large : small)
          .addLast(backlog);
    }
  }

  /** Drops all frames, also those that are added later. */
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
