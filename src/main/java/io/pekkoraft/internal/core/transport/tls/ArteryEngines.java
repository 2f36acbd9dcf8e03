package io.pekkoraft.internal.core.transport.tls;

import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag;

/**
 * The TLS of Pekko's remoting. This class creates the application's {@link SSLEngineProvider} in
 * the same way as Artery, and calls it with Artery's hosts and ports. The library's port and
 * Artery's port therefore use the same keys, trusted authorities and session checks.
 */
@NullMarked
final class ArteryEngines implements TlsEngines {
  private final SSLEngineProvider provider;
  private final String bindHost;
  private final int bindPort;

  private ArteryEngines(SSLEngineProvider provider, String bindHost, int bindPort) {
    this.provider = provider;
    this.bindHost = bindHost;
    this.bindPort = bindPort;
    try {
      inbound();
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

  /** Returns empty if Artery does not use TLS. See {@link NodeTls#of}. */
  static Optional<TlsEngines> of(ExtendedActorSystem system, Address bound) {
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
        .map(it ->
            new ArteryEngines(it, bound.getHost().orElseThrow(), bound.getPort().orElseThrow()));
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

  @Override
  public NodeTls.Handshake inbound() {
    return new NodeTls.Handshake(
        provider.createServerSSLEngine(bindHost, bindPort),
        session -> provider.verifyServerSession(bindHost, session));
  }

  @Override
  public NodeTls.Handshake outbound(Address node) {
    var host = node.getHost().orElseThrow();
    return new NodeTls.Handshake(
        provider.createClientSSLEngine(host, node.getPort().orElseThrow()),
        session -> provider.verifyClientSession(host, session));
  }

  @Override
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
  private @Nullable SSLSession beginHandshake() throws SSLException {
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
