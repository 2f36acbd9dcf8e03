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
 * The content of an HTTP response, received at the pace of its reader. Unlike the stream of the
 * JDK's client, it does not wait forever for a server that has fallen silent.
 */
final class ResponseDownload extends InputStream {
  private final Duration timeout;

  /** Each list of buffers, or the exception that ends the content. */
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

  /** Its body is empty, and is available at once. */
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

  /** The content says where it ends, so a read beyond that throws an {@link EOFException}. */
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
