package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Limits the duration of each call to a storage. A call to a lost NFS server blocks forever and
 * ignores interrupts, so each call runs on another thread, which the caller abandons at the
 * timeout. An abandoned call may still take effect. Thread-safe.
 */
final class CallTimeout {
  /** Runs each call on the caller's thread without a limit, for a local disk. */
  static final CallTimeout NONE = new CallTimeout(null, Duration.ZERO);

  /** Keeps abandoned calls from using up the threads of the process during a long outage. */
  static final int MAX_THREADS = 64;

  /** The least that a download reads in one call, because each call switches threads. */
  private static final int READ_BYTES = 64 << 10;

  private final @Nullable ExecutorService threads;
  private final Duration timeout;

  interface Call<T> {
    T run() throws IOException;
  }

  interface Action {
    void run() throws IOException;
  }

  private CallTimeout(@Nullable ExecutorService threads, Duration timeout) {
    this.threads = threads;
    this.timeout = timeout;
  }

  /** Uses platform threads, because a blocked file operation would also block a carrier thread. */
  static CallTimeout forFiles(Duration timeout) {
    return on(Thread.ofPlatform().daemon().name("pekko-raft.storage").factory(), timeout);
  }

  /**
   * Uses virtual threads, because an interrupt of such a thread closes the socket on which it is
   * blocked. The AWS SDK aborts a request by interrupting its thread and closing the connection,
   * and closing a TLS connection waits for a blocked writer.
   */
  static CallTimeout forSockets(Duration timeout) {
    return on(Thread.ofVirtual().name("pekko-raft.storage").factory(), timeout);
  }

  private static CallTimeout on(ThreadFactory factory, Duration timeout) {
    return new CallTimeout(
        new ThreadPoolExecutor(
            0, MAX_THREADS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), factory),
        timeout);
  }

  <T> T call(Call<T> call) throws IOException {
    if (threads == null) {
      return call.run();
    }
    Future<T> result;
    try {
      result = threads.submit(call::run);
    } catch (RejectedExecutionException e) {
      throw new IOException(MAX_THREADS + " earlier requests are still waiting for a reply", e);
    }
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw new IOException(e);
      }
    } catch (TimeoutException e) {
      result.cancel(true);
      throw new IOException("no reply within " + SettingsReader.text(timeout), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      result.cancel(true);
      throw new InterruptedIOException("interrupted");
    }
  }

  void run(Action action) throws IOException {
    call(() -> {
      action.run();
      return true;
    });
  }

  /** Applies the timeout to each read of a download, and to closing it. */
  InputStream limit(InputStream download) {
    return threads == null ? download : new BufferedInputStream(new Limited(download), READ_BYTES);
  }

  private final class Limited extends InputStream {
    private final InputStream download;

    Limited(InputStream download) {
      this.download = download;
    }

    @Override
    public int read() throws IOException {
      return call(download::read);
    }

    @Override
    public int read(byte[] target, int offset, int size) throws IOException {
      return call(() -> download.read(target, offset, size));
    }

    @Override
    public void close() throws IOException {
      run(download::close);
    }
  }
}
