package io.pekkoraft.internal.node.http;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import java.net.BindException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.ServerBuilder;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import scala.concurrent.duration.FiniteDuration;

/** Starts an HTTP server for a route. The server sends every error as an {@link HttpProblem}. */
public final class RaftHttp {
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(1);

  /**
   * Added to the timeout of a membership change to get the minimum idle timeout. It covers the
   * steps before the change, such as starting new peers.
   */
  private static final Duration CHANGE_MARGIN = Duration.ofSeconds(15);

  /**
   * The Pekko HTTP settings that the routes need.
   *
   * <ul>
   *   <li>The send buffer is small. Linux would otherwise buffer megabytes for a client that has
   *       stopped reading, and a stream of events would not notice that for minutes.
   *   <li>A chunk may be as large as a whole body; {@link RequestBodyLimit} limits the body.
   *   <li>Headers are not parsed, because Pekko HTTP would return a parsed header in another form
   *       than the client sent.
   *   <li>After a rejected body, Pekko HTTP would reset the connection within 100 ms. A cold or
   *       busy node takes longer to send the error.
   * </ul>
   */
  private static final String SETTINGS =
      String.format(
          Locale.ROOT,
          """
            pekko.http.server {
              transparent-head-requests = on
            remote-address-attribute = on
              stream-cancellation-delay = 3s
              socket-options.so-send-buffer-size = 64k
              parsing {
                error-handler = "%s"
                error-logging-verbosity = off
                max-chunk-size = 8m
                modeled-header-parsing = off
              }
            }
          """,
          ProblemParsingErrorHandler.class.getName());

  private RaftHttp() {}

  /** Signals that the server can't listen on {@code pekko-raft.http.probes-port}. */
  public static final class ProbesBindException extends BindException {
    private ProbesBindException(int port, String reason) {
      super(
          "pekko-raft.http.probes-port = "
              + port
              + " can't be used; choose another port: "
              + reason);
    }
  }

  /**
   * Starts a server with the settings of {@code pekko.http.server}, but overrides those that the
   * routes depend on. {@code pekko-raft.tls} configures TLS with client certificates; {@code
   * pekko-raft.http} configures the admin token and, without a token, the allowed host names. The
   * server also has the routes {@code /health} and {@code /metrics}. If {@code
   * pekko-raft.http.probes-port} is set, a second server on that port has only these routes,
   * without TLS.
   *
   * @param host the name or address on which the server listens
   * @param port 0 for any free port
   * @param maxBodyBytes the maximum size of a request body in bytes; a larger body gets status 413
   * @return the binding; fails when the server can't listen on one of its ports. The root cause
   *     tells why; for the probes port, it is a {@link ProbesBindException}
   * @throws IllegalArgumentException when a setting is invalid, or when other machines can reach
   *     {@code host} and there is no admin token
   */
  public static CompletionStage<ServerBinding> bind(
      ActorSystem<?> system, String host, int port, Route route, long maxBodyBytes) {
    var access = HttpSettings.of(system.settings().config()).requireTokenUnlessLoopback(host);
    var monitoring = new MonitoringRoute(system).route();
    var allRoutes = Directives.concat(route, monitoring);
    var guardedRoutes =
        new CrossOriginGuard().around(new AdminGuard(access.token()).around(allRoutes));
    var serverWithoutTls = server(system, host, port);
    var server =
        access
            .tls()
            .map(
                tls ->
                    serverWithoutTls.enableHttps(ConnectionContext.httpsServer(tls::serverEngine)))
            .orElse(serverWithoutTls);
    var mainBinding =
        server.bind(withErrorsAndBodyLimit(access.checkHost(host, guardedRoutes), maxBodyBytes));
    return access.probesPort() == 0
        ? mainBinding
        : mainBinding.thenCompose(
            binding ->
                bindProbes(system, host, access.probesPort(), access.checkHost(host, monitoring))
                    .thenApply(probes -> binding)
                    .exceptionallyCompose(failure -> unbindAndFail(binding, failure)));
  }

  private static CompletionStage<ServerBinding> unbindAndFail(
      ServerBinding binding, Throwable cause) {
    return binding.unbind().thenCompose(closed -> CompletableFuture.failedStage(cause));
  }

  private static CompletionStage<ServerBinding> bindProbes(
      ActorSystem<?> system, String host, int port, Route monitoring) {
    return server(system, host, port)
        .bind(withErrorsAndBodyLimit(monitoring, 0))
        .thenApply(probes -> probes.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedStage(
                    new ProbesBindException(port, ExceptionCauses.root(failure).getMessage())));
  }

  private static ServerBuilder server(ActorSystem<?> system, String host, int port) {
    return Http.get(system)
        .newServerAt(host, port)
        .withSettings(settings(system.settings().config()));
  }

  /**
   * The server settings. Pekko HTTP's idle timeout also closes connections that are waiting for a
   * response, so this method raises it, if necessary, above the timeout of a membership change. No
   * other request takes as long.
   */
  static ServerSettings settings(Config config) {
    var settings = ServerSettings.create(ConfigFactory.parseString(SETTINGS).withFallback(config));
    var timeouts = settings.getTimeouts();
    var changeTimeoutWithMargin = InternalLimits.CHANGE_TIMEOUT.plus(CHANGE_MARGIN);
    var minimum = FiniteDuration.create(changeTimeoutWithMargin.toMillis(), TimeUnit.MILLISECONDS);
    return timeouts.idleTimeout().compareTo(minimum) < 0
        ? settings.withTimeouts(timeouts.withIdleTimeout(minimum))
        : settings;
  }

  static Route withErrorsAndBodyLimit(Route route, long maxBodyBytes) {
    var bodyLimit = new RequestBodyLimit(maxBodyBytes, BODY_TIMEOUT);
    return new ProblemHandler().around(bodyLimit.aroundExcept(ArchiveRoute.UNDELETE_PATH, route));
  }

  /** {@code https} when {@link #bind} uses TLS, else {@code http}. */
  public static String scheme(ActorSystem<?> system) {
    return TlsSettings.of(system.settings().config()).filter(TlsSettings::http).isPresent()
        ? "https"
        : "http";
  }
}
