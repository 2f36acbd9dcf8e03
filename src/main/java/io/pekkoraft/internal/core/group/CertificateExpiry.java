package io.pekkoraft.internal.core.group;

import com.typesafe.config.Config;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.tls.TlsContexts;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Finds the earliest expiry time among a node's TLS certificates, which are used for connections to
 * other nodes and for HTTPS. An expired certificate fails only new connections, so without a
 * warning it would be noticed at the next restart or network fault. Thread-safe.
 */
public final class CertificateExpiry implements Extension {
  private static final ExtensionKey<CertificateExpiry> ID =
      new ExtensionKey<>(CertificateExpiry::new);

  /** The same period as in the alert {@code RaftCertificateExpiring}. */
  private static final Duration WARNING_PERIOD = Duration.ofDays(7);

  /** How long a report of problems waits for the certificates' files. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(1);

  private static final String TRANSPORT = "pekko.remote.artery.transport";
  private static final String ADVICE =
      "Replace the certificate's files, or those of its authority. Once it has expired, new"
          + " connections to and from the node fail.";

  private final ActorSystem<?> system;
  private final boolean usesTls;
  private Optional<TlsContexts> http = Optional.empty();

  private CertificateExpiry(ActorSystem<?> system) {
    Config config = system.settings().config();
    this.system = system;
    this.usesTls =
        !config.getString("pekko-raft.tls.certificate").isBlank()
            || (config.hasPath(TRANSPORT)
                && config.getString(TRANSPORT).equalsIgnoreCase("tls-tcp"));
  }

  public static CertificateExpiry get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns the earliest expiry time, or empty if the node has no certificate. */
  public CompletableFuture<Optional<Instant>> earliest() {
    return usesTls
        ? CompletableFuture.supplyAsync(this::read, RaftDispatchers.blocking(system))
        : CompletableFuture.completedFuture(Optional.empty());
  }

  private synchronized Optional<Instant> read() {
    if (http.isEmpty()) {
      try {
        http =
            TlsSettings.of(system.settings().config())
                .filter(TlsSettings::http)
                .map(TlsContexts::of);
      } catch (IllegalArgumentException _) {
        // The files are unusable now, for example expired. The transport still knows its own.
      }
    }
    return Stream.of(
            http.map(TlsContexts::expiry),
            RaftNode.find(system).flatMap(RaftNode::certificateExpiry))
        .flatMap(Optional::stream)
        .min(Comparator.naturalOrder());
  }

  /**
   * Returns a phrase such as "expires at …" if the expiry is near or has passed. The stage never
   * fails.
   */
  public CompletionStage<Optional<String>> warning() {
    SystemClock clock = SystemClock.of(system);
    CompletableFuture<Optional<Instant>> expiry = earliest();
    return (expiry.isDone() ? expiry : clock.orTimeout(expiry, READ_TIMEOUT))
        .exceptionally(_ -> Optional.empty())
        .thenApply(time ->
            time.flatMap(
                it -> warning(it, Instant.EPOCH.plus(clock.wallMicros(), ChronoUnit.MICROS))));
  }

  static Optional<String> warning(Instant expiry, Instant now) {
    return now.plus(WARNING_PERIOD).isAfter(expiry)
        ? Optional.of((now.isAfter(expiry) ? "expired at " : "expires at ") + expiry)
        : Optional.empty();
  }

  /** Returns the problem of a node that has reported the given {@link #warning()}. */
  public static Problem ofNode(String node, String warning) {
    return problem("A TLS certificate of " + node + " " + warning).withNodes(List.of(node));
  }

  /** Adds this node's {@link #warning()} to the explanations of the peers that run on it. */
  public CompletionStage<List<Explanation>> addTo(List<Explanation> explanations) {
    return warning()
        .thenApply(warning ->
            explanations.stream()
                .map(peer -> warning.map(it -> addIfLocal(peer, it)).orElse(peer))
                .toList());
  }

  private Explanation addIfLocal(Explanation peer, String warning) {
    if (PeerRegistry.get(system).find(peer.group(), peer.peer()).isEmpty()) {
      return peer;
    }
    Problem problem = problem("runs on a node whose TLS certificate " + warning);
    return new Explanation(
        peer.group(),
        peer.peer(),
        peer.status(),
        Stream.concat(peer.problems().stream(), Stream.of(problem)).toList());
  }

  private static Problem problem(String text) {
    return Problem.of(Problem.Kind.CERTIFICATE_EXPIRING, text).withAdvice(ADVICE);
  }
}
