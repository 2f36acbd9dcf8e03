package io.pekkoraft.internal.core.transport.tls;

import io.pekkoraft.internal.core.common.util.NodeAddress;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/**
 * Provides the TLS engines for the library's own TCP port. A node with remoting uses the TLS of
 * Artery, and any other node uses the files of {@code pekko-raft.tls}. {@code TcpTransport}
 * requests a {@link Handshake} for each connection, which may block.
 */
public final class NodeTls {
  private final TlsEngines engines;
  private final boolean isMutual;

  /**
   * The TLS engine of one connection, together with the check to run after its handshake.
   *
   * @param verifier checks the session after the handshake, and returns an error if the other node
   *     must be rejected
   */
  public record Handshake(SSLEngine engine, Function<SSLSession, Option<Throwable>> verifier) {
    /**
     * Verifies the session after a successful handshake. Returns the reason why the other node must
     * be rejected, or empty if the node is accepted.
     */
    public Optional<Throwable> refusal() {
      return OptionConverters.toJava(verifier.apply(engine.getSession()));
    }
  }

  private NodeTls(TlsEngines engines) {
    this.engines = engines;
    this.isMutual = inbound().engine().getNeedClientAuth();
  }

  /**
   * Returns the TLS support for the library's port, or empty if the node does not use TLS.
   *
   * @param bound the address on which the node listens
   * @throws IllegalArgumentException if the port would have less protection than the settings ask
   *     for, for example because {@code pekko-raft.tls} names certificates that Artery does not use
   */
  public static Optional<NodeTls> of(ExtendedActorSystem system, Address bound) {
    if (!NodeAddress.isOnePort(bound) || system.provider().getDefaultAddress().hasGlobalScope()) {
      return ArteryEngines.of(system, bound).map(NodeTls::new);
    }
    return TlsSettings.of(system.settings().config())
        .filter(TlsSettings::betweenNodes)
        .map(settings -> new NodeTls(new PemEngines(TlsContexts.of(settings))));
  }

  /**
   * Returns true if TLS is mutual, which means that a connecting node must present a certificate.
   */
  public boolean isMutual() {
    return isMutual;
  }

  /** Creates the server-side engine and session check for a connection from another node. */
  public Handshake inbound() {
    return engines.inbound();
  }

  /** Creates the client-side engine and session check for a connection to another node. */
  public Handshake outbound(Address node) {
    return engines.outbound(node);
  }

  /**
   * Returns the earliest expiry time in the certificate chain that this node would present on a new
   * connection, or empty if the chain cannot be obtained from the provider's engines. With a {@link
   * PemEngineProvider}, the certificate of the authority that signed the chain also counts.
   */
  public Optional<Instant> expiry() {
    return engines.expiry();
  }
}
