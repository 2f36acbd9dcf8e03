package io.pekkoraft.tool.cli;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * An input stream over the body of an HTTP response, which {@link Endpoints#download} uses for
 * backups and exports. Data is requested from the server only as fast as the stream is read. Unlike
 * the stream of the JDK's HTTP client, this stream fails after a timeout if the server stops
 * sending, instead of waiting forever.
 */
final class ResponseDownload extends InputStream {
  private final Duration timeout;

  /**
   * The received data that has not been moved to {@link #unread} yet. Each element is a completed
   * future with a list of buffers, or a failed future that marks the end of the body or a broken
   * connection.
   */
  private final BlockingQueue<CompletableFuture<List<ByteBuffer>>> received =
      new LinkedBlockingQueue<>();

  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private final Deque<ByteBuffer> unread = new ArrayDeque<>();
  private volatile boolean hasBegun;

  ResponseDownload(Duration timeout) {
    this.timeout = timeout;
  }

  boolean hasBegun() {
    return hasBegun;
  }

  /**
   * Returns the subscriber that passes the response body to this stream. The subscriber immediately
   * reports an empty array as its body, so that {@code HttpClient.send} returns without waiting for
   * the download to finish.
   */
  BodySubscriber<byte[]> subscriber() {
    hasBegun = true;
    return new BodySubscriber<>() {
      @Override
      public CompletionStage<byte[]> getBody() {
        return CompletableFuture.completedStage(new byte[0]);
      }

      @Override
      public void onSubscribe(Flow.Subscription granted) {
        subscription.complete(granted);
        granted.request(16);
      }

      @Override
      public void onNext(List<ByteBuffer> buffers) {
        received.add(CompletableFuture.completedFuture(buffers));
      }

      @Override
      public void onError(Throwable failure) {
        received.add(
            CompletableFuture.failedFuture(new IOException("the connection has closed", failure)));
      }

      @Override
      public void onComplete() {
        received.add(CompletableFuture.failedFuture(new EOFException()));
      }
    };
  }

  @Override
  public int read() throws IOException {
    return Byte.toUnsignedInt(nextBuffer().get());
  }

  /**
   * Reads the next bytes of the body. At the end of the body, this method throws an {@link
   * EOFException} instead of returning -1. The downloaded format marks its own end, so a reader
   * does not need to read beyond the end of a complete download.
   */
  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    var buffer = nextBuffer();
    var count = Math.min(length, buffer.remaining());
    buffer.get(target, offset, count);
    return count;
  }

  private ByteBuffer nextBuffer() throws IOException {
    while (unread.isEmpty() || !unread.peek().hasRemaining()) {
      if (unread.poll() == null) {
        unread.addAll(receive());
      }
    }
    return unread.peek();
  }

  private List<ByteBuffer> receive() throws IOException {
    try {
      var next = received.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
      if (next == null) {
        throw new IOException("nothing has arrived for " + timeout.toSeconds() + " s");
      }
      subscription.thenAccept(granted -> granted.request(1));
      return next.get();
    } catch (ExecutionException e) {
      throw (IOException) e.getCause();
    } catch (InterruptedException e) {
      throw new InterruptedIOException("interrupted");
    }
  }

  @Override
  public void close() {
    subscription.thenAccept(Flow.Subscription::cancel);
  }
}
