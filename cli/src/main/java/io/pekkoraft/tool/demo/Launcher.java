package io.pekkoraft.tool.demo;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Performs the startup steps that the {@code demo} and {@code node} commands have in common. It
 * starts the application, binds the HTTP server, and prints the banner, which is the introductory
 * text with the server's URLs.
 */
final class Launcher {
  static final String LINK_FILE = "open-demo.html";

  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(3);
  private static final int STOP_TIMEOUT_SECONDS = 120;

  private final ActorSystem<?> system;
  private final HostPort http;
  private final String httpOptions;
  private final RaftEventPrinter printer = new RaftEventPrinter(System.out::println);

  /**
   * An application that has started, with the HTTP route to serve for it.
   *
   * @param banner the introductory text that is printed once the server listens. The placeholder
   *     <code>{url}</code> is replaced with the URL of the HTTP server, and <code>{link}</code>
   *     with a link that opens the demo's page with the admin token
   */
  record Running(Route route, String banner) {}

  /**
   * Creates a launcher whose HTTP server will listen on the address {@code http}.
   *
   * @param httpOptions the names of the command-line options that set the address, for the error
   *     message if the server cannot listen on it
   */
  Launcher(ActorSystem<?> system, HostPort http, String httpOptions) {
    this.system = system;
    this.http = http;
    this.httpOptions = httpOptions;
  }

  /**
   * Creates the launcher for a demo, whose HTTP address is configured in {@code pekko-raft.demo}.
   */
  static Launcher ofDemo(ActorSystem<?> system) {
    var demo = system.settings().config().getConfig("pekko-raft.demo");
    var http = new HostPort(demo.getString("host"), demo.getInt("port"));
    return new Launcher(system, http, "--host or --port (PEKKO_RAFT_HOST, PEKKO_RAFT_PORT)");
  }

  /**
   * Subscribes to the Raft events of the peers, and prints them on the console. No event is printed
   * before the banner.
   *
   * @param toLine returns the line to print for an event, or empty to omit the event
   */
  void printEvents(Function<RaftEvent, Optional<String>> toLine) {
    printer.subscribe(system, toLine);
  }

  /**
   * Registers a task that runs during the coordinated shutdown, after the HTTP server has stopped.
   */
  void onStop(Supplier<CompletionStage<Done>> task) {
    CoordinatedShutdown.get(system)
        .addTask(CoordinatedShutdown.PhaseServiceStop(), "stop-application", task);
  }

  Path dataDirectory() {
    return Path.of(system.settings().config().getString("pekko-raft.data-dir"))
        .toAbsolutePath()
        .normalize();
  }

  /**
   * Starts the application, binds the HTTP server, and prints the banner. The server is bound after
   * the application has started, so that the application exists when the first request arrives. If
   * a step fails, the actor system is terminated and the exception is rethrown.
   *
   * @return the port on which the server listens
   */
  int start(Supplier<Running> application) {
    try {
      var running = application.get();
      var port = bind(running.route());
      // An IPv6 address needs brackets in a URL.
      var host = http.host().matches("[^\\[]*:.*") ? "[" + http.host() + "]" : http.host();
      var url = RaftHttp.scheme(system) + "://" + host + ":" + port;
      var banner = running.banner().replace("{url}", url);
      printer.begin(banner.contains("{link}") ? banner.replace("{link}", linkTo(url)) : banner);
      return port;
    } catch (RuntimeException e) {
      system.terminate();
      system
          .getWhenTerminated()
          .toCompletableFuture()
          .completeOnTimeout(Done.done(), STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .join();
      throw e;
    }
  }

  /**
   * Returns the URL of a private file that redirects a browser to the page, with the admin token. A
   * link that contained the token would put the token into terminals and logs.
   */
  private String linkTo(String url) {
    var file = dataDirectory().resolve(LINK_FILE);
    var fragment = RaftHttp.adminSecret(system).map("#token="::concat).orElse("");
    var page = "<!doctype html><meta http-equiv=\"refresh\" content=\"0; url=%s/%s\">\n";
    try {
      DataDirectory.create(dataDirectory());
      Files.deleteIfExists(file);
      try (var channel = DataDirectory.openPrivate(file, CREATE_NEW, WRITE)) {
        channel.write(
            StandardCharsets.UTF_8.encode(String.format(Locale.ROOT, page, url, fragment)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("it can't write " + file + ": " + e, e);
    }
    file.toFile().deleteOnExit();
    return file.toUri().toString();
  }

  private int bind(Route route) {
    try {
      return RaftHttp.bind(system, http.host(), http.port(), route, KeyValueRoute.MAX_VALUE_BYTES)
          .toCompletableFuture()
          .join()
          .addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system)
          .localAddress()
          .getPort();
    } catch (CompletionException e) {
      if (ExceptionCauses.root(e) instanceof RaftHttp.ProbesBindException probes) {
        throw new IllegalStateException(probes.getMessage() + ".", e);
      }
      throw new IllegalStateException(
          String.format(
              Locale.ROOT,
              "it can't listen on %s for clients (%s). Choose another address with %s, or stop the"
                  + " program that uses the port.",
              http,
              reason(e),
              httpOptions),
          e);
    }
  }

  /**
   * Returns the reason why a port cannot be bound: the message of the root cause, without the
   * bracketed address at its beginning.
   */
  static String reason(Throwable failure) {
    return ExceptionCauses.reasonOf(ExceptionCauses.root(failure)).replaceFirst("^\\[.*?\\] ", "");
  }
}
