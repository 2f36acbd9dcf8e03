package io.pekkoraft.tls;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.pekko.annotation.InternalApi;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the current TLS context for a node's certificate. When 5 minutes have passed, the next
 * new connection triggers a reload of the PEM files, so that certificates can be replaced while the
 * node runs. If the files can't be read, the previous context stays in use and a warning is logged.
 * Thread-safe.
 */
@InternalApi
public final class TlsContexts {
  private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

  private final Supplier<SSLContext> loadContext;
  private final long reloadAfterNanos;
  private final LongSupplier nanoTime;
  private final Executor reloadExecutor;
  private volatile SSLContext current;

  /**
   * The {@code nanoTime} at which the last reload was triggered, or the files were first read.
   * Guarded by {@code this}.
   */
  private long readAt;

  /**
   * Reads the files. Each later reload runs on the thread that asks for an engine.
   *
   * @throws IllegalArgumentException when the files can't be read
   */
  public static TlsContexts of(TlsSettings settings) {
    return of(settings, Runnable::run);
  }

  /**
   * Reads the files. Each later reload runs on {@code reloadExecutor}.
   *
   * @throws IllegalArgumentException when the files can't be read
   */
  static TlsContexts of(TlsSettings settings, Executor reloadExecutor) {
    return new TlsContexts(
        settings.files()::context,
        TlsSettings.RELOAD_AFTER.toNanos(),
        System::nanoTime,
        reloadExecutor);
  }

  TlsContexts(
      Supplier<SSLContext> loadContext,
      long reloadAfterNanos,
      LongSupplier nanoTime,
      Executor reloadExecutor) {
    this.reloadExecutor = reloadExecutor;
    this.loadContext = loadContext;
    this.reloadAfterNanos = reloadAfterNanos;
    this.nanoTime = nanoTime;
    this.current = loadContext.get();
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
    if (claimReload(nanoTime.getAsLong())) {
      reloadExecutor.execute(this::reload);
    }
    return current;
  }

  /**
   * Returns whether a reload is due, and if so restarts the interval, so that only one caller
   * reloads.
   */
  private synchronized boolean claimReload(long now) {
    var isDue = now - readAt >= reloadAfterNanos;
    readAt = isDue ? now : readAt;
    return isDue;
  }

  private void reload() {
    try {
      current = loadContext.get();
    } catch (IllegalArgumentException e) {
      LOG.warn(
          "The TLS certificates can't be reloaded, so the previous ones stay in use. Correct the"
              + " files that pekko-raft.tls names; the reload is retried every {} s while"
              + " connections are opened. Cause: {}",
          TimeUnit.NANOSECONDS.toSeconds(reloadAfterNanos),
          e.getMessage());
    }
  }
}
