package io.pekkoraft.internal.node.http;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.transport.tls.TlsSettings;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import java.net.BindException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.ServerBuilder;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import scala.concurrent.duration.FiniteDuration;

/**
 * Starts a Pekko HTTP server for a route, and adds what the library's routes rely on: the check of
 * the admin token (a shared secret that admin requests must present), protection against requests
 * from foreign web pages, a body size limit, and optional TLS. The server sends exceptions,
 * rejections and request timeouts as an {@link HttpProblem}.
 */
public final class RaftHttp {
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(1);

  /**
   * The margin that is added to the timeout of a Raft group's membership change to obtain the
   * server's minimum idle timeout. The margin covers the steps that precede the change, such as
   * starting new peers.
   */
  private static final Duration CHANGE_MARGIN = Duration.ofSeconds(15);

  /**
   * The Pekko HTTP settings that the routes depend on. They override the application's
   * configuration.
   *
   * <ul>
   *   <li>The send buffer is small. Linux would otherwise buffer megabytes for a client that has
   *       stopped reading, and a route that streams events would not notice the stalled client for
   *       minutes.
   *   <li>The maximum chunk size is large, because {@link RequestBodyLimit} limits the whole body.
   *   <li>Only the headers that Pekko HTTP itself needs are parsed into their model classes. The
   *       routes check the text of headers such as {@code Authorization}, and parsing could change
   *       the text that the client sent.
   *   <li>Stream cancellation is delayed by 3 seconds. After a body is rejected, Pekko HTTP would
   *       otherwise reset the connection within 100 ms. A node that is busy or has just started may
   *       need longer than that to send the error response.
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

  /**
   * Signals that the server cannot listen on {@code pekko-raft.http.probes-port}, the separate port
   * for health checks and metrics.
   */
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
   * Starts a server for the given route. The server uses the settings of {@code pekko.http.server},
   * except for a few that the routes depend on. {@code pekko-raft.tls} configures TLS with client
   * certificates. {@code pekko-raft.http} configures the admin token, and the allowed host names.
   *
   * <p>The server also serves {@code /metrics} and the health checks under {@code /health}. If
   * {@code pekko-raft.http.probes-port} is set, a second server on that port serves only the
   * metrics and the health checks, without TLS.
   *
   * @param host the name or address on which the server listens
   * @param port the port on which the server listens, or 0 for any free port
   * @param maxBodyBytes the maximum size of a request body in bytes. A larger body is rejected with
   *     status 413. The {@link NodePlugin#pathsWithOwnBodyLimit} are exempt
   * @return the binding of the main server. The stage fails if either server cannot listen on its
   *     port, and the root cause of the failure gives the reason. For the probes port, the cause is
   *     a {@link ProbesBindException}
   * @throws IllegalArgumentException if a setting is invalid, or if other machines may be able to
   *     reach {@code host} without TLS on a network that is not declared as trusted
   */
  public static CompletionStage<ServerBinding> bind(
      ActorSystem<?> system, String host, int port, Route route, long maxBodyBytes) {
    var access = HttpSettings.of(system.settings().config()).requireClosed(host);
    var monitoring = new MonitoringRoute(system).route();
    var allRoutes = Directives.concat(route, monitoring);
    var listenerToken = new ListenerToken();
    var guard = new AdminGuard(access.token().map(token -> token.or(listenerToken.secret())));
    var guardedRoutes = new CrossOriginGuard().around(guard.around(allRoutes));
    var serverWithoutTls = server(system, host, port);
    var server =
        access
            .tls()
            .map(tls ->
                serverWithoutTls.enableHttps(ConnectionContext.httpsServer(tls::serverEngine)))
            .orElse(serverWithoutTls);
    var mainBinding =
        server.bind(
            withErrorsAndBodyLimit(system, access.checkHost(host, guardedRoutes), maxBodyBytes));
    if (access.token().isPresent() && !access.hasConfiguredToken()) {
      mainBinding =
          mainBinding.thenApplyAsync(
              binding -> {
                var address = binding.localAddress();
                listenerToken.save(address);
                system.classicSystem().registerOnTermination(() -> listenerToken.delete(address));
                return binding;
              },
              system.dispatchers().lookup(DispatcherSelector.blocking()));
    }
    return access.probesPort() == 0
        ? mainBinding
        : mainBinding.thenCompose(binding ->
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
        .bind(withErrorsAndBodyLimit(system, monitoring, 0))
        .thenApply(probes -> probes.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                new ProbesBindException(port, ExceptionCauses.root(failure).getMessage())));
  }

  private static ServerBuilder server(ActorSystem<?> system, String host, int port) {
    return Http.get(system)
        .newServerAt(host, port)
        .withSettings(settings(system.settings().config()));
  }

  /**
   * Returns the Pekko HTTP settings for the server. Pekko HTTP's idle timeout also closes
   * connections that are waiting for a response, and a request for a membership change may wait for
   * a long time. If necessary, this method therefore raises the idle timeout above the timeout of
   * such a change.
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

  static Route withErrorsAndBodyLimit(ActorSystem<?> system, Route route, long maxBodyBytes) {
    var bodyLimit = new RequestBodyLimit(maxBodyBytes, BODY_TIMEOUT);
    var exempt = NodePlugin.of(system).pathsWithOwnBodyLimit();
    return new ProblemHandler().around(bodyLimit.aroundExcept(exempt, route));
  }

  /**
   * Returns {@code https} if {@link #bind} uses TLS in this actor system, and {@code http}
   * otherwise.
   */
  public static String scheme(ActorSystem<?> system) {
    return TlsSettings.of(system.settings().config()).filter(TlsSettings::http).isPresent()
        ? "https"
        : "http";
  }

  /**
   * Returns the admin token of this actor system's servers, or empty if it could not be created.
   */
  public static Optional<String> adminSecret(ActorSystem<?> system) {
    return HttpSettings.secretOf(system.settings().config());
  }
}
