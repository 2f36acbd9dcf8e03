package io.pekkoraft.internal.core.transport.tls;

import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;
import scala.reflect.ClassTag;

/**
 * Provides the TLS engines for the library's own TCP port, based on the TLS configuration of
 * Pekko's Artery remoting. {@code TcpTransport} requests a {@link Handshake} for each connection.
 *
 * <p>This class creates the application's {@link SSLEngineProvider} in the same way as Artery, and
 * calls it with Artery's hosts and ports. The library's port and Artery's port therefore use the
 * same keys, trusted authorities and session checks. A provider may block when it creates an
 * engine.
 */
public final class NodeTls {
  private final SSLEngineProvider provider;
  private final String bindHost;
  private final int bindPort;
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

  private NodeTls(SSLEngineProvider provider, String bindHost, int bindPort) {
    this.provider = provider;
    this.bindHost = bindHost;
    this.bindPort = bindPort;
    try {
      this.isMutual = inbound().engine().getNeedClientAuth();
      // The SSLEngineProvider may be written in Scala, and can then throw undeclared checked
      // exceptions.
    } catch (Exception e) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "The port of Pekko Raft can't use the TLS of Artery. Correct the keys and settings of"
                  + " %s: %s",
              provider.getClass().getName(),
              e),
          e);
    }
  }

  /**
   * Returns the TLS support for the library's port, or empty if Artery does not use TLS.
   *
   * @param bound the address on which Artery listens
   * @throws IllegalArgumentException if the port would have less protection than the settings ask
   *     for, for example because {@code pekko-raft.tls} names certificates that Artery does not use
   */
  public static Optional<NodeTls> of(ExtendedActorSystem system, Address bound) {
    if (bound.protocol().contains(".ssl.")) {
      throw new IllegalArgumentException(
          "The port of Pekko Raft can't use the TLS of classic remoting. Switch to Artery, with"
              + " pekko.remote.artery.transport = tls-tcp.");
    }
    var config = system.settings().config();
    var provider =
        config.getString("pekko.remote.artery.transport").equalsIgnoreCase("tls-tcp")
            ? providerOf(system)
            : null;
    if (TlsSettings.of(config).filter(TlsSettings::betweenNodes).isPresent()
        && !(provider instanceof PemEngineProvider)) {
      throw new IllegalArgumentException(
          "pekko-raft.tls names certificates, but Artery would not use TLS with them. Add include"
              + " classpath(\"pekko-raft-tls\") to the configuration. If the certificates are only"
              + " for HTTP, set pekko-raft.tls.between-nodes = off.");
    }
    return Optional.ofNullable(provider)
        .map(it -> new NodeTls(it, bound.getHost().orElseThrow(), bound.getPort().orElseThrow()));
  }

  private static SSLEngineProvider providerOf(ExtendedActorSystem system) {
    var setup = system.settings().setup().get(SSLEngineProviderSetup.class);
    if (setup.isPresent()) {
      return Objects.requireNonNull(setup.get().sslEngineProvider().apply(system));
    }
    var arguments = List.of(new Tuple2<Class<?>, Object>(ActorSystem.class, system));
    return system
        .dynamicAccess()
        .<SSLEngineProvider>createInstanceFor(
            system.settings().config().getString("pekko.remote.artery.ssl.ssl-engine-provider"),
            CollectionConverters.asScala(arguments).toList(),
            ClassTag.apply(SSLEngineProvider.class))
        .get();
  }

  /**
   * Returns true if TLS is mutual, which means that a connecting node must present a certificate.
   */
  public boolean isMutual() {
    return isMutual;
  }

  /** Creates the server-side engine and session check for a connection from another node. */
  public Handshake inbound() {
    return new Handshake(
        provider.createServerSSLEngine(bindHost, bindPort),
        session -> provider.verifyServerSession(bindHost, session));
  }

  /** Creates the client-side engine and session check for a connection to another node. */
  public Handshake outbound(Address node) {
    var host = node.getHost().orElseThrow();
    return new Handshake(
        provider.createClientSSLEngine(host, node.getPort().orElseThrow()),
        session -> provider.verifyClientSession(host, session));
  }

  /**
   * Returns the earliest expiry time in the certificate chain that this node would present on a new
   * connection, or empty if the chain cannot be obtained from the provider's engines. With a {@link
   * PemEngineProvider}, the certificate of the authority that signed the chain also counts.
   */
  public Optional<Instant> expiry() {
    if (provider instanceof PemEngineProvider pem) {
      return Optional.of(pem.expiry());
    }
    try {
      return Optional.ofNullable(beginHandshake()).map(SSLSession::getLocalCertificates).stream()
          .flatMap(Stream::of)
          .map(each -> ((X509Certificate) each).getNotAfter().toInstant())
          .min(Instant::compareTo);
    } catch (Exception e) {
      LoggerFactory.getLogger(NodeTls.class).debug("The expiry of the certificate is unknown", e);
      return Optional.empty();
    }
  }

  /**
   * Starts a handshake between a client engine and a server engine in memory, and returns the
   * server's handshake session. This is needed to read this node's certificates, because a server
   * engine selects its certificate only after it has received a ClientHello.
   */
  private SSLSession beginHandshake() throws SSLException {
    var client = provider.createClientSSLEngine(bindHost, bindPort);
    var server = inbound().engine();
    var hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    server.unwrap(
        hello.flip(), ByteBuffer.allocate(server.getSession().getApplicationBufferSize()));
    for (var task = server.getDelegatedTask(); task != null; task = server.getDelegatedTask()) {
      task.run();
    }
    return server.getHandshakeSession();
  }
}
