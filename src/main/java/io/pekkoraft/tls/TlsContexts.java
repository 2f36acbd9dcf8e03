package io.pekkoraft.tls;

import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the current TLS context for a node's certificate. The first new connection after {@code
 * pekko-raft.tls.reload-after} has passed causes the PEM files to be read again, so that
 * certificates can be replaced while the node runs. If the files can't be read, the previous
 * context stays in use and a warning is logged.
 */
public final class TlsContexts {
  private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

  private final Supplier<SSLContext> files;
  private final long reloadNanos;
  private final LongSupplier nanoTime;
  private final Executor reader;
  private volatile SSLContext current;

  /** When the files were last read, by {@code nanoTime}. Guarded by {@code this}. */
  private long readAt;

  /**
   * @throws IllegalArgumentException when the files can't be read
   */
  public static TlsContexts of(TlsSettings settings) {
    return of(settings, Runnable::run);
  }

  /**
   * @param reader runs each reload
   * @throws IllegalArgumentException when the files can't be read
   */
  static TlsContexts of(TlsSettings settings, Executor reader) {
    return new TlsContexts(
        settings.files()::context, settings.reloadAfter().toNanos(), System::nanoTime, reader);
  }

  TlsContexts(
      Supplier<SSLContext> files, long reloadNanos, LongSupplier nanoTime, Executor reader) {
    this.reader = reader;
    this.files = files;
    this.reloadNanos = reloadNanos;
    this.nanoTime = nanoTime;
    this.current = files.get();
    this.readAt = nanoTime.getAsLong();
  }

  /** A TLS engine for one connection. It requires a client certificate. */
  public SSLEngine serverEngine() {
    var engine = current().createSSLEngine();
    engine.setUseClientMode(false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  SSLContext current() {
    if (isDue(nanoTime.getAsLong())) {
      reader.execute(this::reload);
    }
    return current;
  }

  private synchronized boolean isDue(long now) {
    var isDue = now - readAt >= reloadNanos;
    readAt = isDue ? now : readAt;
    return isDue;
  }

  private void reload() {
    try {
      current = files.get();
    } catch (IllegalArgumentException e) {
      LOG.warn(
          "The certificates can't be reloaded; the previous ones stay in use: {}", e.getMessage());
    }
  }
}
