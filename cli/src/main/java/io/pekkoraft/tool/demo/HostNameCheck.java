package io.pekkoraft.tool.demo;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Waits at startup, for a limited time, until the host name of a node can be resolved. On
 * Kubernetes, a pod may start before its name has been added to the DNS, and the node could then
 * not listen on that name.
 */
final class HostNameCheck {
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Resolver resolver;
  private final Sleeper sleeper;
  private final Consumer<String> log;

  interface Resolver {
    void resolve(String host) throws UnknownHostException;
  }

  interface Sleeper {
    void sleep(Duration duration) throws InterruptedException;
  }

  HostNameCheck(Resolver resolver, Sleeper sleeper, Consumer<String> log) {
    this.resolver = resolver;
    this.sleeper = sleeper;
    this.log = log;
  }

  static HostNameCheck create() {
    return new HostNameCheck(
        InetAddress::getByName, duration -> Thread.sleep(duration.toMillis()), System.err::println);
  }

  /**
   * Blocks until {@code host} can be resolved, retrying once per second.
   *
   * @throws IllegalStateException if {@code host} cannot be resolved within {@link #TIMEOUT}, or if
   *     the wait is interrupted
   */
  void await(String host) {
    for (var remaining = TIMEOUT; ; remaining = remaining.minus(RETRY_INTERVAL)) {
      try {
        resolver.resolve(host);
        return;
      } catch (UnknownHostException e) {
        if (remaining.isZero()) {
          throw new IllegalStateException(
              "the host name "
                  + host
                  + " for connections from other nodes has not resolved for "
                  + TIMEOUT.toSeconds()
                  + " s. Add it to the DNS or to /etc/hosts, or listen on an address of this"
                  + " machine with pekko.remote.artery.bind.hostname in the file of --config.",
              e);
        }
        if (remaining.equals(TIMEOUT)) {
          log.accept(
              "The host name "
                  + host
                  + " for connections from other nodes does not resolve yet. This node waits for"
                  + " it for up to "
                  + TIMEOUT.toSeconds()
                  + " s.");
        }
      }
      try {
        sleeper.sleep(RETRY_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(
            "it was interrupted while it waited for the host name " + host + " to resolve.", e);
      }
    }
  }
}
