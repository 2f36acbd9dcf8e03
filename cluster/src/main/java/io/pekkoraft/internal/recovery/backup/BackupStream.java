package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.recovery.backup.BackupFrame.Kind;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An input stream that takes a backup, and encodes it as {@link BackupFrame}s for a {@link
 * BackupWriter}.
 *
 * <p>The stream requests each chunk from the {@link BackupSource} only when the reader asks for it,
 * so the reader sets the pace. A failure is not thrown, but is sent as the last frame. The stream
 * must be used by only one thread at a time.
 */
final class BackupStream extends InputStream {
  private static final Logger LOG = LoggerFactory.getLogger(BackupStream.class);

  /**
   * How long the stream waits for data before it sends a {@code WAITING} frame. Taking a snapshot
   * or waiting for a failed node may take minutes, during which the connection must not look idle.
   */
  private static final Duration WAITING_INTERVAL = Duration.ofSeconds(1);

  private static final int MAX_RESTARTS = 2;

  private final Supplier<CompletableFuture<BackupSource>> opener;

  /**
   * The attempt to collect the content of the backup: snapshots of the application's state
   * machines, and checkpoints (point-in-time copies of the files) of the event store's databases.
   * Null before the first read, and after a restart until the next read.
   */
  private @Nullable CompletableFuture<BackupSource> opening;

  /** The result of {@code opening}; null until that future has completed. */
  private @Nullable BackupSource source;

  /** The part of the current frame that has not been read yet. */
  private ByteBuffer frame = ByteBuffer.allocate(0);

  /**
   * The files that have not been sent completely. The first element is the file that is currently
   * being sent.
   */
  private final Deque<String> files = new ArrayDeque<>();

  /** The pending request for the next chunk; null if no request is in flight. */
  private @Nullable CompletableFuture<Bytes> reading;

  private int restarts;
  private boolean hasEnded;
  private volatile boolean isClosed;

  /**
   * Creates a stream whose backup starts at the first read.
   *
   * @param open starts an attempt to open a {@link BackupSource}. Its argument is a cancellation
   *     check, and the attempt stops retrying when that check returns true
   */
  BackupStream(
      ActorSystem<?> system, Function<BooleanSupplier, CompletableFuture<BackupSource>> open) {
    this.opener =
        () ->
            open.apply(() -> isClosed || system.getWhenTerminated().toCompletableFuture().isDone());
  }

  @Override
  public int read() {
    return fill() ? Byte.toUnsignedInt(frame.get()) : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) {
    if (length > 0 && !fill()) {
      return -1;
    }
    var count = Math.min(length, frame.remaining());
    frame.get(target, offset, count);
    return count;
  }

  private boolean fill() {
    if (!frame.hasRemaining() && !hasEnded && !isClosed) {
      try {
        frame = (source == null ? open() : nextOfFile()).encode();
      } catch (RuntimeException e) {
        hasEnded = true;
        var message = "The backup has failed: " + ExceptionCauses.reasonOf(e);
        LOG.warn("{}", message);
        frame =
            BackupFrame.failure(message + " See `pekko-raft ctl status`, and try again.").encode();
      }
    }
    return frame.hasRemaining();
  }

  private BackupFrame open() {
    if (opening == null) {
      opening = opener.get();
    }
    source = awaitBriefly(opening);
    if (source == null) {
      return BackupFrame.of(Kind.WAITING);
    }
    files.addAll(source.files());
    var manifest = source.next(files.remove()).join();
    // There may be no data files. Without the event store, a backup contains only the Raft groups
    // of the application's own state machines, and the application may not have created any yet.
    hasEnded = files.isEmpty();
    return new BackupFrame(Kind.MANIFEST, manifest);
  }

  /**
   * Waits for {@code result} for at most {@link #WAITING_INTERVAL}. Returns null if the future has
   * not completed by then.
   */
  private static <T> @Nullable T awaitBriefly(CompletableFuture<T> result) {
    return result
        .copy()
        .completeOnTimeout(null, WAITING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  private BackupFrame nextOfFile() {
    Bytes content;
    try {
      reading = reading == null ? source.next(files.element()) : reading;
      content = awaitBriefly(reading);
    } catch (RuntimeException e) {
      if (++restarts > MAX_RESTARTS) {
        throw e;
      }
      LOG.warn(
          "The backup restarts from the beginning, because a file could not be read: {}",
          ExceptionCauses.reasonOf(e));
      return restart();
    }
    if (content == null) {
      return BackupFrame.of(Kind.WAITING);
    }
    reading = null;
    if (content.size() > 0) {
      return new BackupFrame(Kind.DATA, content);
    }
    files.remove();
    hasEnded = files.isEmpty();
    return BackupFrame.of(Kind.END_OF_FILE);
  }

  /**
   * Restarts the backup after a failed read. A backup reads the checkpoint of each Raft group of
   * the event store from the group's leader, so the likely cause is that a leader has crashed or
   * has corrupt data. In that case the group normally elects another leader, from which the next
   * attempt reads.
   */
  private BackupFrame restart() {
    source.close();
    source = null;
    opening = null;
    reading = null;
    files.clear();
    return BackupFrame.of(Kind.RESTART);
  }

  @Override
  public void close() {
    if (!isClosed && opening != null) {
      opening.thenAccept(BackupSource::close);
    }
    isClosed = true;
  }
}
