package io.pekkoraft.internal.ops.metrics;

import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.tls.TlsContexts;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Finds the first expiry among a node's certificates for other nodes and for HTTP. For one thread
 * at a time.
 */
final class CertificateExpiry {
  private final ActorSystem<?> system;
  private Optional<TlsContexts> http = Optional.empty();

  CertificateExpiry(ActorSystem<?> system) {
    this.system = system;
  }

  /** NaN without a certificate. May block. */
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
