package io.pekkoraft.internal.core.transport.tls;

import java.time.Duration;
import java.time.Instant;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates TLS engines from PEM files, and reloads the files periodically so that certificates can
 * be replaced while the node runs.
 *
 * <p>The first call after the reload interval has elapsed reads the files again, so all methods may
 * block. If the new files are invalid, a warning is logged and the previously loaded certificates
 * stay in use. Thread-safe.
 */
public final class TlsContexts {
  private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

  private final Supplier<TlsFiles.Loaded> files;
  private final Duration reloadInterval;
  private final LongSupplier nanoTime;
  private TlsFiles.Loaded current;
  private long readAtNanos;

  /**
   * Loads the PEM files that the settings name, and returns an instance that uses them.
   *
   * @throws IllegalArgumentException if a file is invalid
   */
  public static TlsContexts of(TlsSettings settings) {
    return new TlsContexts(settings::load, settings.reloadInterval(), System::nanoTime);
  }

  TlsContexts(Supplier<TlsFiles.Loaded> files, Duration reloadInterval, LongSupplier nanoTime) {
    this.files = files;
    this.reloadInterval = reloadInterval;
    this.nanoTime = nanoTime;
    this.current = files.get();
    this.readAtNanos = nanoTime.getAsLong();
  }

  /** Creates a server-side engine for one connection. The engine requires a client certificate. */
  public SSLEngine serverEngine() {
    var engine = current().context().createSSLEngine();
    engine.setUseClientMode(false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  SSLEngine clientEngine() {
    var engine = current().context().createSSLEngine();
    engine.setUseClientMode(true);
    return engine;
  }

  /**
   * Returns the earliest time at which the certificate in use, or a certificate of its issuing
   * authorities, expires.
   */
  public Instant expiry() {
    return current().expiry();
  }

  private synchronized TlsFiles.Loaded current() {
    if (nanoTime.getAsLong() - readAtNanos >= reloadInterval.toNanos()) {
      readAtNanos = nanoTime.getAsLong();
      try {
        current = files.get();
      } catch (IllegalArgumentException e) {
        LOG.warn(
            "The TLS certificates can't be reloaded, so the previous ones stay in use. Correct the"
                + " files that pekko-raft.tls names. Cause: {}",
            e.getMessage());
      }
    }
    return current;
  }
}
