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
 * A backup as {@link BackupFrame}s. Each chunk is fetched when the reader asks for it, so the
 * reader sets the pace for all nodes. A failure becomes the last frame. For one thread at a time.
 */
final class BackupStream extends InputStream {
  private static final Logger LOG = LoggerFactory.getLogger(BackupStream.class);

  /** A snapshot, or a node that has died, may take minutes. The connection must not look idle. */
  private static final Duration WAITING_INTERVAL = Duration.ofSeconds(1);

  private static final int MAX_RESTARTS = 2;

  private final Supplier<CompletableFuture<BackupSource>> opener;

  /** The attempt to take the snapshots; null before the first read, and after a restart. */
  private @Nullable CompletableFuture<BackupSource> opening;

  /** The result of {@code opening}; null until it is complete. */
  private @Nullable BackupSource source;

  /** The part of the current frame that is not read yet. */
  private ByteBuffer frame = ByteBuffer.allocate(0);

  /** The files that have not ended yet; the first is the current one. */
  private final Deque<String> files = new ArrayDeque<>();

  /** The request for the next chunk, while it is not answered. */
  private @Nullable CompletableFuture<Bytes> reading;

  private int restarts;
  private boolean hasEnded;
  private volatile boolean isClosed;

  /**
   * @param open begins an attempt, which gives up when its argument returns true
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
    hasEnded = files.isEmpty(); // A cluster without the journal may have no machine group yet.
    return new BackupFrame(Kind.MANIFEST, manifest);
  }

  /** Returns null if the result does not come in time. */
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
      LOG.warn("The backup begins again: {}", ExceptionCauses.reasonOf(e));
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
   * Begins the backup again after a failed read. The replica has probably died or is damaged, so
   * its group gets another leader, from which the next attempt reads.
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
