package io.pekkoraft.internal.ops.metrics;

import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.tls.TlsContexts;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Finds the earliest expiry time among a node's TLS certificates, which are used for connections to
 * other nodes and for HTTPS. {@link MetricsCollector} exports this time as a gauge. Only one thread
 * at a time may use an instance.
 */
final class CertificateExpiry {
  private final ActorSystem<?> system;
  private Optional<TlsContexts> http = Optional.empty();

  CertificateExpiry(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Returns the earliest expiry time in seconds since 1970, or NaN if this method finds no
   * certificate. This method may block while it reads files.
   */
  double epochSeconds() {
    if (http.isEmpty()) {
      http =
          TlsSettings.of(system.settings().config()).filter(TlsSettings::http).map(TlsContexts::of);
    }
    return Stream.of(
            http.map(TlsContexts::expiry),
            RaftNode.find(system).flatMap(RaftNode::certificateExpiry))
        .flatMap(Optional::stream)
        .mapToDouble(Instant::getEpochSecond)
        .min()
        .orElse(Double.NaN);
  }
}
