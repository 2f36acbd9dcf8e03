package io.pekkoraft.tool.demo;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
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

/** The steps that start each demo and node: its application, its HTTP server, and its banner. */
final class Launcher {
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(3);
  private static final int STOP_TIMEOUT_SECONDS = 120;

  private final ActorSystem<?> system;
  private final HostPort http;
  private final String httpOptions;
  private final RaftEventPrinter printer = new RaftEventPrinter(System.out::println);

  /**
   * An application that has started.
   *
   * @param banner what the process prints first, in which <code>{url}</code> stands for its own
   */
  record Running(Route route, String banner) {}

  /**
   * @param httpOptions the options that set {@code http}, for an error message
   */
  Launcher(ActorSystem<?> system, HostPort http, String httpOptions) {
    this.system = system;
    this.http = http;
    this.httpOptions = httpOptions;
  }

  /** For a demo, whose address is in {@code pekko-raft.demo}. */
  static Launcher ofDemo(ActorSystem<?> system) {
    var demo = system.settings().config().getConfig("pekko-raft.demo");
    var http = new HostPort(demo.getString("host"), demo.getInt("port"));
    return new Launcher(system, http, "--host or --port (PEKKO_RAFT_HOST, PEKKO_RAFT_PORT)");
  }

  /** Prints these events of the peers after the banner. */
  void printEvents(Function<RaftEvent, Optional<String>> toLine) {
    printer.subscribe(system, toLine);
  }

  /** The task runs at shutdown, after the HTTP server has stopped. */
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
   * Starts the HTTP server last, so that the application exists when the first request arrives.
   * After a failure, the actor system is terminated.
   *
   * @return the port of the server
   */
  int start(Supplier<Running> application) {
    try {
      var running = application.get();
      var port = bind(running.route());
      // An IPv6 address needs brackets in a URL.
      var host = http.host().matches("[^\\[]*:.*") ? "[" + http.host() + "]" : http.host();
      var url = RaftHttp.scheme(system) + "://" + host + ":" + port;
      printer.begin(running.banner().replace("{url}", url));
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

  /** Why a port can't be used: the message of the root cause, without the address before it. */
  static String reason(Throwable failure) {
    return ExceptionCauses.reasonOf(ExceptionCauses.root(failure)).replaceFirst("^\\[.*?\\] ", "");
  }
}
